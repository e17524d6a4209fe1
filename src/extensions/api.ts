/*
 * The public module `employee-gateway`, with which a project declares custom queries, mutations and computed fields
 * (docs/own-operations.md), and tasks (docs/tasks.md). A space is a table that config.yaml declares. The functions here only build descriptions, which
 * the gateway checks when it loads the project. This file imports nothing, so that its types need no other package.
 */

/** The declared spaces by name. The generated file operations/spaces.d.ts adds them. */
export interface Spaces {}

/** The custom permissions that `access` of config.yaml grants, as keys. The generated file operations/spaces.d.ts adds them. */
export interface CustomPermissions {}

type SpaceName = keyof Spaces;

/** Looks up one of the types that spaces.d.ts has for a space, such as its `row`, `newRow` or `filter`. */
type SpaceType<Name extends SpaceName, Key extends string> =
  Spaces[Name] extends Record<Key, infer T> ? T : never;

/** A row of a declared space, such as `Row<'employees'>`. */
export type Row<Name extends SpaceName> = SpaceType<Name, 'row'>;

/** The id of a row: a number if the database generates the ids of the space, otherwise the same string as in GraphQL. */
type Id<Name extends SpaceName> = Row<Name> extends { readonly id: infer T } ? T : never;

/** The GraphQL type of an argument or a result whose values are `T`. */
export interface Type<T> {
  readonly kind: string;
  /** Never set at run time. This property only lets the compiler infer `T`. */
  readonly values?: readonly T[];
}

type Types = Readonly<Record<string, Type<unknown>>>;

/** Maps GraphQL types to their values: `{ age: Type<number> }` becomes `{ age: number }`. */
type Values<Fields extends Types> = {
  readonly [Key in keyof Fields]: Fields[Key] extends Type<infer T> ? T : never;
};

const createType = <T>(kind: string, properties: object): Type<T> => ({ kind, ...properties });

/** The types of arguments and results. Only `t.nullable` and `t.optional` allow null. */
export const t = {
  /** An id that the database generates. Use `t.string` for other ids. */
  id: createType<number>('scalar', { name: 'ID' }),
  string: createType<string>('scalar', { name: 'String' }),
  int: createType<number>('scalar', { name: 'Int' }),
  float: createType<number>('scalar', { name: 'Float' }),
  boolean: createType<boolean>('scalar', { name: 'Boolean' }),
  bigInt: createType<string>('scalar', { name: 'BigInt' }),
  decimal: createType<string>('scalar', { name: 'Decimal' }),
  uuid: createType<string>('scalar', { name: 'UUID' }),
  dateTime: createType<string>('scalar', { name: 'DateTime' }),
  date: createType<string>('scalar', { name: 'Date' }),
  json: createType<unknown>('scalar', { name: 'JSON' }),
  base64: createType<string>('scalar', { name: 'Base64' }),
  /** Allows null. An argument that the client omits is null. */
  nullable: <T>(of: Type<T>): Type<T | null> => createType('nullable', { of }),
  /** Like `t.nullable`, but an argument that the client omits is undefined, which an update leaves unchanged. */
  optional: <T>(of: Type<T>): Type<T | null | undefined> => createType('nullable', { of, isOptional: true }),
  /** A list of up to `max` items, 200 by default. The cost of a query assumes that a result has `max` items. */
  list: <T>(of: Type<T>, options?: { readonly max: number }): Type<readonly T[]> =>
    createType('list', { of, ...options }),
  /** A GraphQL enum, whose values are `names`. */
  enum: <const Name extends string>(name: string, names: readonly Name[]): Type<Name> =>
    createType('enum', { name, names }),
  /** A row, with its relations and the permissions of its fields. Only for results. */
  row: <Name extends SpaceName>(space: Name): Type<Row<Name>> => createType('row', { space }),
  /** A GraphQL object type. Only for results. */
  object: <Fields extends Types>(name: string, fields: Fields): Type<Values<Fields>> =>
    createType('object', { name, fields }),
  /** A GraphQL input type. Only for arguments. */
  input: <Fields extends Types>(name: string, fields: Fields): Type<Values<Fields>> =>
    createType('input', { name, fields }),
} as const;

/** Like `Partial`, but each property can also be set to undefined. */
type Optional<T> = { readonly [Key in keyof T]?: T[Key] | undefined };

/** The methods of `db` that read one space. */
interface Reads<Name extends SpaceName> {
  /** Resolves to the row with this id, or to null if no such row exists. */
  get(id: Id<Name>): Promise<Row<Name> | null>;
  /** Resolves to the matching rows. Without `first`, rejects if more than 200 rows match. */
  find(
    options?: Optional<{
      /**
       * The conditions that rows must match. Null or undefined in a condition throws, so leave out an optional
       * condition: `{ ...(name !== null && { name: { eq: name } }) }`.
       */
      filter: SpaceType<Name, 'filter'>;
      orderBy: SpaceType<Name, 'order'>;
      descending: boolean;
      /** Orders the rows that have equal values, by up to three more fields. */
      thenBy: readonly {
        readonly field: SpaceType<Name, 'order'>;
        readonly descending?: boolean | undefined;
      }[];
      /** The maximum number of rows. */
      first: number;
      /** The last row of the previous page. */
      after: Row<Name>;
      /** The number of rows to skip, instead of `after`. */
      offset: number;
    }>,
  ): Promise<Row<Name>[]>;
  /** Resolves to the number of matching rows. The filter works as in `find`. */
  count(filter?: SpaceType<Name, 'filter'>): Promise<number>;
  /**
   * Groups the matching rows by the fields in `by`, and sorts the groups by these fields. Without `by`, all rows form one
   * group. Sums are exact strings, or numbers for a `Float`.
   */
  groups<By extends keyof Row<Name> = never, Sum extends keyof Row<Name> = never>(
    options?: Optional<{ filter: SpaceType<Name, 'filter'>; by: readonly By[]; sum: readonly Sum[] }>,
  ): Promise<{ by: Pick<Row<Name>, By>; count: number; sum: Record<Sum, string | number | null> }[]>;
}

/**
 * Values for the fields of a row, except for its primary key. Every field accepts null here, so that a `t.optional`
 * argument can be passed on. If the field is not nullable, the client then gets an input error.
 */
type Changes<Name extends SpaceName> = {
  readonly [Key in Exclude<keyof Row<Name>, 'id' | SpaceType<Name, 'key'>>]?:
    Row<Name>[Key] | null | undefined;
};

/**
 * The children of a row are the rows that refer to it. This type maps the name of each list of children to
 * `[child space, foreign key]`. To write children, a mutation must have their space in `writes` too.
 */
type Children<Name extends SpaceName> = Spaces[Name] extends Record<'children', infer T> ? T : {};

/** A new child row. It has no foreign key, because the gateway fills in the id of the parent. */
type NewChild<Relation> = Relation extends readonly [
  infer Name extends SpaceName,
  infer ForeignKey extends string,
]
  ? Omit<SpaceType<Name, 'newRow'>, ForeignKey> & NewChildren<Name>
  : never;

/** The lists of children to add together with a new row. */
type NewChildren<Name extends SpaceName> = {
  readonly [List in keyof Children<Name>]?: readonly NewChild<Children<Name>[List]>[] | undefined;
};

/** For each list of children: the rows to add, update and remove together with an update of their parent. */
type ChildChanges<Name extends SpaceName> = {
  readonly [List in keyof Children<Name>]?: Children<Name>[List] extends readonly [
    infer Child extends SpaceName,
    string,
  ]
    ? Optional<{
        add: readonly NewChild<Children<Name>[List]>[];
        update: readonly ({ readonly id: Id<Child> } & Changes<Child> & ChildChanges<Child>)[];
        remove: readonly { readonly id: Id<Child> }[];
      }>
    : never;
};

/**
 * The methods of `db` that write one space. Writes are applied in their order, in one transaction, after the mutation's
 * `run` has returned. Reads in `run` therefore do not see them.
 */
interface Writes<Name extends SpaceName> {
  add(row: SpaceType<Name, 'newRow'> & NewChildren<Name>): void;
  /** Adds the row, or updates the stored row with the same unique key. `by` names the fields of that key; the default is the id. */
  upsert(
    row: SpaceType<Name, 'newRow'>,
    options?: { readonly by: keyof Row<Name> | readonly (keyof Row<Name>)[] },
  ): void;
  /** Updates a row. The mutation changes nothing unless the row still has the `expected` values. `increment` adds to stored numbers. */
  update(
    id: Id<Name>,
    changes: Changes<Name> & ChildChanges<Name>,
    options?: { readonly expected?: Changes<Name>; readonly increment?: Changes<Name> },
  ): void;
  remove(id: Id<Name>): void;
  /** Removes a row. The mutation changes nothing unless the row still has the `expected` values. */
  remove(id: Id<Name>, options?: { readonly expected: Changes<Name> }): void;
  /** Returns a random id, for a new row that other rows of the same transaction refer to. Only for generated ids and UUIDs. */
  newId(): Id<Name>;
}

/** Reads all spaces from the leader, under the caller's row-level rules. The spaces in `Written` can also be changed. */
export type Database<Written extends SpaceName = never> = { readonly [Name in SpaceName]: Reads<Name> } & {
  readonly [Name in Written]: Writes<Name>;
};

type Permission =
  | Extract<SpaceType<SpaceName, 'permission'>, string>
  // oxlint-disable-next-line typescript/no-redundant-type-constituents -- Only a project fills this interface.
  | keyof CustomPermissions
  | 'cluster:read'
  | 'cluster:manage'
  | 'subgraph:compose'
  | 'history:view';

/** The client of an operation. */
export interface Caller {
  /** The subject of the token. For a client without a token, the subject is derived from its network address. */
  readonly subject: string;
  /** The claims of the token. Empty for a client without a token. */
  readonly claims: Readonly<Record<string, unknown>>;
  has(permission: Permission): boolean;
}

/** The `contextValue` of a plugin of Apollo Server: docs/apollo.md. */
export interface PluginContext {
  readonly caller: Caller;
  /** A string that callers share only if they get the same responses. A response cache must include it in its keys. */
  readonly cacheKey: string;
}

interface Declaration<Args extends Types, Result> {
  readonly description?: string;
  readonly args?: Args;
  readonly returns: Type<Result>;
  /**
   * The permissions that the client needs, all of them. By default, it needs the permissions to read every space and
   * field, and to write the spaces in `writes`.
   */
  readonly permission?: Permission | readonly Permission[];
  /** With `all`, the function bypasses the caller's row-level rules, and `permission` is required. Default: `visible`. */
  readonly rows?: 'all' | 'visible';
  /**
   * The limit for the total cost of the reads in one call; 200 by default. `get` costs 1, `find` 10, and `count` and
   * `groups` 100 each. A read with nested filters costs more.
   */
  readonly cost?: number;
}

/** A query, mutation, computed field or task. Export it from a file in operations/. The name of the export becomes its name. */
export interface Operation {
  readonly root: 'Query' | 'Mutation' | 'Field' | 'Task' | 'Schedule';
}

function createOperation(root: Operation['root'], properties: object): Operation {
  // This error is never thrown. Its stack records the file and line of the declaration, for messages.
  return Object.assign({ root }, properties, { origin: new Error() });
}

/** Declares a query, whose result `run` returns. The type parameter `Returned` keeps an enum value from widening to `string`. */
export function query<Result, const Returned extends Result, Args extends Types = {}>(
  declaration: Declaration<Args, Result>,
  run: (args: Values<Args>, db: Database, caller: Caller) => Returned | Promise<Returned>,
): Operation {
  return createOperation('Query', { declaration, run });
}

/** Adds a field to the type of a space. `run` gets up to 200 rows at once, and returns a value for each, in their order. */
export function field<Name extends SpaceName, Result, const Returned extends Result, Args extends Types = {}>(
  space: Name,
  declaration: Declaration<Args, Result>,
  run: (
    rows: readonly Row<Name>[],
    args: Values<Args>,
    db: Database,
    caller: Caller,
  ) => readonly Returned[] | Promise<readonly Returned[]>,
): Operation {
  return createOperation('Field', { space, declaration, run });
}

/**
 * Declares a mutation. `run` reads and writes. After the commit, `result` builds the result from the written rows of each
 * space, as the leader has stored them.
 *
 * In a retry with the same idempotency key, `run` is called again, but its writes are not applied. `result` then gets
 * the rows of the first attempt.
 */
export function mutation<
  Result,
  const Returned extends Result,
  Written extends SpaceName,
  Args extends Types = {},
>(
  declaration: Declaration<Args, Result> & {
    /** The spaces that the mutation can change. */
    readonly writes: readonly Written[];
    /** With `serializable`, `run` is repeated if what it has read has changed. The default is in config.yaml. */
    readonly isolation?: 'serializable' | 'none';
  },
  run: (args: Values<Args>, db: Database<Written>, caller: Caller) => void | Promise<void>,
  result: (
    written: { readonly [Name in Written]: Row<Name>[] },
    call: {
      readonly args: Values<Args>;
      /** A token by which a later read can demand to include this write. */
      readonly bookmark: string;
      readonly db: Database;
      readonly caller: Caller;
    },
  ) => Returned | Promise<Returned> | undefined,
): Operation {
  return createOperation('Mutation', { declaration, run, result });
}

/** The options that all tasks and schedules have. */
interface TaskOptions<Written extends SpaceName> {
  /** The spaces that the task can change. */
  readonly writes?: readonly Written[];
  /** With `serializable`, an attempt fails if what it has read has changed. The default is in config.yaml. */
  readonly isolation?: 'serializable' | 'none';
  /** The limit for the total cost of the reads in one attempt; 2,000 by default. */
  readonly cost?: number;
  /** The time limit of one attempt; 30 seconds by default. */
  readonly timeoutMs?: number;
  /** How many of these tasks run at the same time, on all gateways together; 10 by default. With shards, this applies to each. */
  readonly concurrency?: number;
  /** For how long a failing task is retried; three days by default. With 0, it is tried once. */
  readonly retryForMs?: number;
  /** How many of these tasks can be stored; a million by default. */
  readonly maxQueued?: number;
  /** How many bytes these tasks can take; by default an eighth of the memory of a node. */
  readonly maxQueuedBytes?: number;
}

/** One attempt at a task. */
export interface TaskRun {
  /** The same in each attempt. Pass it to other services as an idempotency key. */
  readonly id: string;
  /** Counts from 1. */
  readonly attempt: number;
  /** Aborts at the time limit, when the gateway has lost the task, and when the gateway stops. Pass it to `fetch`. */
  readonly signal: AbortSignal;
}

/** A task that code can ask for. */
export interface Task<Args> extends Operation {
  /** Stores the task in the transaction of `db`. It runs after the commit, or at the time `at`. */
  enqueue(db: Database, args: Args, options?: { readonly at?: Date | string | undefined }): void;
}

type ChangeKind = 'ADDED' | 'UPDATED' | 'REMOVED';

/** The change of one row, which a task with `on` gets. */
export type Change<Name extends SpaceName, Kind extends ChangeKind = ChangeKind> = Kind extends ChangeKind
  ? {
      readonly kind: Kind;
      readonly at: string;
      readonly before: Kind extends 'ADDED' ? null : Row<Name>;
      readonly after: Kind extends 'REMOVED' ? null : Row<Name>;
      /** Set if the command `erase` has erased the row. All fields outside its primary key are then null, whatever their types say. */
      readonly isErased?: true;
    }
  : never;

type TaskFunction<Input, Written extends SpaceName> = (
  input: Input,
  db: Database<Written>,
  run: TaskRun,
) => unknown;

/** Declares a task that runs once for each change of a space, in the order of the changes for each row. */
export function task<
  Name extends SpaceName,
  Kind extends ChangeKind = ChangeKind,
  Written extends SpaceName = never,
>(
  declaration: TaskOptions<Written> & {
    readonly on: { readonly space: Name; readonly kinds?: readonly Kind[] };
  },
  run: TaskFunction<Change<Name, Kind>, Written>,
): Operation;
/** Declares a task that runs after the commit that has enqueued it, until it succeeds. Its writes are applied exactly once. */
export function task<Args extends Types = {}, Written extends SpaceName = never>(
  declaration: TaskOptions<Written> & { readonly args?: Args },
  run: TaskFunction<Values<Args>, Written>,
): Task<Values<Args>>;
export function task(declaration: object, run: unknown): Task<unknown> {
  const operation = createOperation('Task', { declaration, run });
  const enqueue = (db: object, ...args: readonly unknown[]): void => {
    // database/database.ts adds this method to each `db`.
    const method: unknown = db && Reflect.get(db, Symbol.for('employee-gateway.enqueue'));
    if (typeof method !== 'function') throw new TypeError('The first argument of enqueue must be db');
    method(operation, ...args);
  };
  return Object.assign(operation, { enqueue });
}

/** Declares a task that runs once at each time of a cron expression. The default `timeZone` is UTC. */
export function schedule<Written extends SpaceName = never>(
  declaration: TaskOptions<Written> & { readonly cron: string; readonly timeZone?: string },
  run: TaskFunction<{ readonly at: string }, Written>,
): Operation {
  return createOperation('Schedule', { declaration, run });
}

/** An error for the client, with `code` and `details` in its `extensions`. Other errors of a function are logged and masked. */
export class OperationError extends Error {
  override readonly name = 'OperationError';
  readonly code: string;
  readonly details: Readonly<Record<string, string | number | boolean | null>>;

  constructor(code: string, message: string, details: OperationError['details'] = {}) {
    super(message);
    this.code = code;
    this.details = details;
  }
}
