import type { CustomPermissions, Database, Row, SpaceName, SpaceType, Transaction } from './database.js';
import type { TaskId, Type, Types, Values } from './types.js';

export type Permission =
  | Extract<SpaceType<SpaceName, 'permission'>, string>
  // oxlint-disable-next-line typescript/no-redundant-type-constituents -- Only a project fills this interface.
  | keyof CustomPermissions
  | 'cluster:read'
  | 'cluster:manage'
  | 'subgraph:compose'
  | 'history:view';

export type Rows =
  | 'all'
  | 'visible'
  | {
      /** The spaces whose rules do not apply, and whose private fields the function can use for any caller. */
      readonly all: readonly SpaceName[];
    };

/** The client of an operation. */
export interface Caller {
  /** The subject of the token. For a client without a token, the subject is derived from its network address. */
  readonly subject: string;
  /** The claims of the token. Empty for a client without a token. */
  readonly claims: Readonly<Record<string, unknown>>;
  /** True if the client has this permission, such as `salaries:read`. */
  has(permission: Permission): boolean;
}

/** The `contextValue` of a plugin of Apollo Server: docs/apollo.md. */
export interface PluginContext {
  /** The client of the operation. */
  readonly caller: Caller;
  /** A string that callers share only if they get the same responses. A response cache must include it in its keys. */
  readonly cacheKey: string;
}

export interface Declaration<Args extends Types, Result> {
  /** The documentation in the GraphQL schema. */
  readonly description?: string;
  /** The types of the arguments by name, such as `{ id: t.id }`. */
  readonly args?: Args;
  /** The type of the result, such as `t.row('employees')`. */
  readonly returns: Type<Result>;
  /**
   * The permissions that the client needs, all of them. By default, it needs the permissions to read every space and
   * field, and to write the spaces in `writes`.
   */
  readonly permission?: Permission | readonly Permission[];
  /** With `all`, the function bypasses row-level rules and the permissions of private fields, or only those of the listed spaces. It then needs `permission`. Default: `visible`. */
  readonly rows?: Rows;
  /**
   * The limit for the total cost of the reads in one call. By default, the rows that they examine and return are limited instead.
   * `get` costs 1, `find` 10, and `count` and `groups` 100 each. A read with nested filters costs more.
   */
  readonly cost?: number;
}

/** A query, mutation, computed field, task or route. Export it from a file in operations/. The name of the export becomes its name. */
export interface Operation {
  /** The kind of the operation. */
  readonly root: 'Query' | 'Mutation' | 'Field' | 'Task' | 'Schedule' | 'Route';
}

export function createOperation(root: Operation['root'], properties: object): Operation {
  // This error is never thrown. Its stack records the file and line of the declaration, for messages.
  return Object.assign({ root }, properties, { origin: new Error() });
}

export interface QueryOptions {
  /** With either value, all reads of a query see one moment. Select-only mode cannot ensure that, and refuses `serializable`. */
  readonly isolation?: 'serializable' | 'none';
}

/** Declares a query, whose result `run` returns. The type parameter `Returned` keeps an enum value from widening to `string`. */
export function query<Result, const Returned extends Result, Args extends Types = {}>(
  declaration: Declaration<Args, Result> & QueryOptions,
  run: (args: Values<Args>, db: Database, caller: Caller) => Returned | Promise<Returned>,
): Operation {
  return createOperation('Query', { declaration, run });
}

/**
 * Adds a field to the type of a space. `run` gets up to 200 rows at once, and returns a value for each, in their order. If `run`
 * fails, the field is null with an error. A change of the rows that `run` reads causes no event in a subscription.
 */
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

export interface MutationOptions<Written extends SpaceName> {
  /** The spaces that the mutation can change. */
  readonly writes: readonly Written[];
  /**
   * With `serializable`, `run` is repeated if what it has read has changed. Default: `serializable`, unless config.yaml has
   * `isolation: none`. `run` is also repeated if a failover undoes a row that it has read, or if a write in flight from which it has
   * got a number is refused. A read whose error `run` catches is not checked again. After about three lost runs, the leader holds the
   * first 1,000 rows that `get` and `find` have returned: other writes to their used fields wait, for less than a second. Nothing
   * holds the rows behind a count, a group or a relation. Expiry, `undo` and other programs never wait.
   */
  readonly isolation?: 'serializable' | 'none';
}

type WrittenRows<Written extends SpaceName> = { readonly [Name in Written]: Row<Name>[] };

/**
 * The compiler compares overloads with `any` for their type parameters. That must stand for all spaces, or `Parameters<typeof mutation>`
 * would be `never`. For names of spaces, this type adds nothing to an intersection.
 */
type IfAny<Written, Then> = string extends Written ? Then : unknown;

/** Lets the compiler infer the name of the result's type, which only `t.id` declares. */
export interface NamedResult<TypeName> {
  readonly returns: { readonly kind: string; readonly name?: TypeName };
}

/** With `returns: t.id`, a mutation can return what `enqueue` returns for a tracked task. */
type IfId<TypeName> = TypeName extends 'ID' ? TaskId : never;

/**
 * Declares a mutation. `run` reads and writes in one transaction, sees its own writes, and returns the result.
 *
 * In a retry with the same idempotency key, `run` is called again, but its writes are not applied, and the client gets the first result.
 */
export function mutation<
  Result,
  const Returned extends Result,
  Written extends SpaceName,
  Args extends Types = {},
  TypeName = unknown,
>(
  declaration: Declaration<Args, Result> & MutationOptions<Written> & NamedResult<TypeName>,
  run: (
    args: Values<Args>,
    db: Transaction<Written>,
    caller: Caller,
  ) => Returned | IfId<TypeName> | Promise<Returned | IfId<TypeName>>,
): Operation;
/**
 * Declares a mutation whose writes return nothing. After the commit, `result` builds the result from the written rows of each space, as
 * the leader has stored them. `run` cannot read what it has written, so read before you write.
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
  declaration: Declaration<Args, Result> & MutationOptions<Written>,
  run: (
    args: Values<Args>,
    db: Database<Written> & IfAny<Written, Database<SpaceName>>,
    caller: Caller,
  ) => void | Promise<void>,
  result: (
    written: WrittenRows<Written> & IfAny<Written, WrittenRows<SpaceName>>,
    call: {
      /** The arguments of the mutation. */
      readonly args: Values<Args>;
      /** A token by which a later read can demand to include this write. */
      readonly bookmark: string;
      /** Reads further rows for the result. */
      readonly db: Database;
      /** The client of the mutation. */
      readonly caller: Caller;
    },
  ) => Returned | Promise<Returned> | undefined,
): Operation;
export function mutation(declaration: object, run: unknown, result?: unknown): Operation {
  return createOperation('Mutation', { declaration, run, result });
}
