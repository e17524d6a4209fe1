/* What `import … from 'employee-gateway'` gives: docs/own-operations.md. It imports nothing, so its types need no other package. */

/** The declared spaces by name. The generated file operations/spaces.d.ts adds them. */
export interface Spaces {}

type SpaceName = keyof Spaces;
type Part<Name extends SpaceName, Key extends string> = Spaces[Name] extends Record<Key, infer T> ? T : never;

/** A row of a declared space, such as `Row<'employees'>`. */
export type Row<Name extends SpaceName> = Part<Name, 'row'>;

/** A number if the nodes generate the ids of the space, otherwise the text that GraphQL has. */
type Id<Name extends SpaceName> = Row<Name> extends { readonly id: infer T } ? T : never;

/** The GraphQL type of an argument or a result whose values are `T`. */
export interface Type<T> {
  readonly kind: string;
  /** Never set: it carries `T` for the compiler. */
  readonly values?: readonly T[];
}

type Types = Readonly<Record<string, Type<unknown>>>;
type Values<Of extends Types> = { readonly [Key in keyof Of]: Of[Key] extends Type<infer T> ? T : never };

const type = <T>(kind: string, parts: object): Type<T> => ({ kind, ...parts });

/** The types of arguments and results. Only `t.nullable` and `t.optional` allow null. */
export const t = {
  /** An id that the nodes generate. Use `t.string` for others. */
  id: type<number>('scalar', { name: 'ID' }),
  string: type<string>('scalar', { name: 'String' }),
  int: type<number>('scalar', { name: 'Int' }),
  float: type<number>('scalar', { name: 'Float' }),
  boolean: type<boolean>('scalar', { name: 'Boolean' }),
  bigInt: type<string>('scalar', { name: 'BigInt' }),
  decimal: type<string>('scalar', { name: 'Decimal' }),
  uuid: type<string>('scalar', { name: 'UUID' }),
  dateTime: type<string>('scalar', { name: 'DateTime' }),
  date: type<string>('scalar', { name: 'Date' }),
  json: type<unknown>('scalar', { name: 'JSON' }),
  base64: type<string>('scalar', { name: 'Base64' }),
  /** An argument that the client omits is null. */
  nullable: <T>(of: Type<T>): Type<T | null> => type('nullable', { of }),
  /** Like `t.nullable`, but an argument that the client omits is undefined, which an update leaves unchanged. */
  optional: <T>(of: Type<T>): Type<T | null | undefined> => type('nullable', { of, isOptional: true }),
  /** Up to `max` items; the default is 200. The cost of a result counts that many. */
  list: <T>(of: Type<T>, options?: { readonly max: number }): Type<readonly T[]> =>
    type('list', { of, ...options }),
  enum: <const Name extends string>(name: string, names: readonly Name[]): Type<Name> =>
    type('enum', { name, names }),
  /** For results: a row, with its relations and the permissions of its fields. */
  row: <Name extends SpaceName>(space: Name): Type<Row<Name>> => type('row', { space }),
  /** For results. */
  object: <Of extends Types>(name: string, fields: Of): Type<Values<Of>> => type('object', { name, fields }),
  /** For arguments. */
  input: <Of extends Types>(name: string, fields: Of): Type<Values<Of>> => type('input', { name, fields }),
} as const;

/** Each key can be omitted, or undefined. */
type Optional<T> = { readonly [Key in keyof T]?: T[Key] | undefined };

interface Reads<Name extends SpaceName> {
  /** Null if no row has this id. */
  get(id: Id<Name>): Promise<Row<Name> | null>;
  /** The matching rows. Without `first`, rejects if more than 200 match. `after` is the last row of the previous page. */
  find(
    options?: Optional<{
      /** Null or undefined in it throws. Leave out an optional condition: `{ ...(name !== null && { name: { eq: name } }) }`. */
      filter: Part<Name, 'filter'>;
      orderBy: Part<Name, 'order'>;
      descending: boolean;
      /** Orders the rows that have equal values, by up to three more fields. */
      thenBy: readonly { readonly field: Part<Name, 'order'>; readonly descending?: boolean | undefined }[];
      first: number;
      after: Row<Name>;
      /** The number of rows to skip, instead of `after`. */
      offset: number;
    }>,
  ): Promise<Row<Name>[]>;
  /** The filter is that of `find`. */
  count(filter?: Part<Name, 'filter'>): Promise<number>;
  /** The matching rows in groups, ordered by `by`; without it, in one. Sums are exact texts, or numbers for a `Float`. */
  groups<By extends keyof Row<Name> = never, Sum extends keyof Row<Name> = never>(
    options?: Optional<{ filter: Part<Name, 'filter'>; by: readonly By[]; sum: readonly Sum[] }>,
  ): Promise<{ by: Pick<Row<Name>, By>; count: number; sum: Record<Sum, string | number | null> }[]>;
}

/** Null for a field that is not nullable is an error of the client, so `t.optional` can be passed on. */
type Changes<Name extends SpaceName> = {
  readonly [Key in Exclude<keyof Row<Name>, 'id' | Part<Name, 'key'>>]?: Row<Name>[Key] | null | undefined;
};

/** By the names of their lists: the rows that refer to a row. Their spaces must be in `writes` too. */
type Children<Name extends SpaceName> = Spaces[Name] extends Record<'children', infer T> ? T : {};

type NewChild<Of> = Of extends readonly [infer Name extends SpaceName, infer Reference extends string]
  ? Omit<Part<Name, 'newRow'>, Reference> & NewChildren<Name>
  : never;

type NewChildren<Name extends SpaceName> = {
  readonly [List in keyof Children<Name>]?: readonly NewChild<Children<Name>[List]>[] | undefined;
};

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

/** Writes are applied in their order, in one transaction, after the function has returned. Its reads do not see them. */
interface Writes<Name extends SpaceName> {
  add(row: Part<Name, 'newRow'> & NewChildren<Name>): void;
  /** Adds the row, or updates the one with the same values in the unique key `by`: one field, or several. The default is the id. */
  upsert(
    row: Part<Name, 'newRow'>,
    options?: { readonly by: keyof Row<Name> | readonly (keyof Row<Name>)[] },
  ): void;
  /** The mutation changes nothing unless the row still has the `expected` values. `increment` adds to stored numbers. */
  update(
    id: Id<Name>,
    changes: Changes<Name> & ChildChanges<Name>,
    options?: { readonly expected?: Changes<Name>; readonly increment?: Changes<Name> },
  ): void;
  remove(id: Id<Name>): void;
  /** `expected` is compared as in `update`. */
  remove(id: Id<Name>, options?: { readonly expected: Changes<Name> }): void;
  /** A random id, for a new row that other rows of the same transaction refer to. Only for generated ids and UUIDs. */
  newId(): Id<Name>;
}

/** All spaces, on the leader, as the caller's rules by row show them. Those in `Written` can be changed. */
export type Database<Written extends SpaceName = never> = { readonly [Name in SpaceName]: Reads<Name> } & {
  readonly [Name in Written]: Writes<Name>;
};

type Permission =
  | Extract<Part<SpaceName, 'permission'>, string>
  | 'cluster:read'
  | 'cluster:manage'
  | 'subgraph:compose'
  | 'history:view';

/** The client of an operation. */
export interface Caller {
  /** The subject of the token; without one, it is made of the network of the client. */
  readonly subject: string;
  /** Those of the token; none without one. */
  readonly claims: Readonly<Record<string, unknown>>;
  has(permission: Permission): boolean;
}

/** The `contextValue` of a plugin of Apollo Server: docs/apollo.md. */
export interface PluginContext {
  readonly caller: Caller;
  /** Equal only for callers that get the same responses. A response cache must have it in its keys. */
  readonly cacheKey: string;
}

interface Declaration<Args extends Types, Result> {
  readonly description?: string;
  readonly args?: Args;
  readonly returns: Type<Result>;
  /** All are required. The default is to read every space and field, and to write the spaces in `writes`. */
  readonly permission?: Permission | readonly Permission[];
  /** With `all`, the function reads and writes without the caller's rules by row. Then `permission` is required. Default: `visible`. */
  readonly rows?: 'all' | 'visible';
  /** The limit for the reads of one call: `get` costs 1, `find` 10, `count` and `groups` 100; nested filters add to it. The default is 200. */
  readonly cost?: number;
}

/** Export it from a file in operations/: the name of the export is its name in GraphQL. */
export interface Operation {
  readonly root: 'Query' | 'Mutation' | 'Field';
}

function operation(root: Operation['root'], parts: object): Operation {
  // The stack has the line of the declaration, for messages.
  return Object.assign({ root }, parts, { origin: new Error() });
}

/** `run` reads, and returns the result. `Returned` keeps the value of an enum from widening to `string`. */
export function query<Result, const Returned extends Result, Args extends Types = {}>(
  declaration: Declaration<Args, Result>,
  run: (args: Values<Args>, db: Database, caller: Caller) => Returned | Promise<Returned>,
): Operation {
  return operation('Query', { declaration, run });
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
  return operation('Field', { space, declaration, run });
}

/**
 * `run` reads and writes. `result` gets the written rows of each space, as the leader has stored them. A retry with the same
 * idempotency key changes nothing, whatever `run` does then, and `result` gets the rows of the first attempt.
 */
export function mutation<
  Result,
  const Returned extends Result,
  Written extends SpaceName,
  Args extends Types = {},
>(
  declaration: Declaration<Args, Result> & {
    readonly writes: readonly Written[];
    /** With `serializable`, `run` is repeated if what it has read has changed. The default is in config.yaml. */
    readonly isolation?: 'serializable' | 'none';
  },
  run: (args: Values<Args>, db: Database<Written>, caller: Caller) => void | Promise<void>,
  result: (
    written: { readonly [Name in Written]: Row<Name>[] },
    call: {
      readonly args: Values<Args>;
      readonly bookmark: string;
      readonly db: Database;
      readonly caller: Caller;
    },
  ) => Returned | Promise<Returned> | undefined,
): Operation {
  return operation('Mutation', { declaration, run, result });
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
