import type {
  Database,
  DatabaseOf,
  DerivedName,
  OwnWritesOption,
  Row,
  SpaceFilter,
  SpaceName,
} from './database.js';
import { createOperation, type Operation } from './operations.js';
import type { TaskId, Types, Values } from './types.js';

declare global {
  // The library `dom` and Node's types fill this interface. A project that has neither, and no tasks, must still compile.
  interface AbortSignal {}
}

/** The options that all tasks and schedules have. */
export interface TaskOptions<
  Written extends SpaceName,
  ReadsOwnWrites extends boolean,
> extends OwnWritesOption<ReadsOwnWrites> {
  /** The spaces that the task can change. */
  readonly writes?: readonly Written[];
  /**
   * With `serializable`, the function runs again at once if what it has read has changed, and other writes to these rows wait meanwhile.
   * If a slow function loses even then, the task fails with CONFLICT. That is the default of a task that writes, unless config.yaml has
   * `isolation: none`.
   */
  readonly isolation?: 'serializable' | 'none';
  /** With `false`, updates leave the fields with `on_update` as they are, as a backfill should. */
  readonly touch?: boolean;
  /** The limit for the total cost of the reads in one attempt. By default, the rows that they examine and return are limited instead. */
  readonly cost?: number;
  /** The time limit of one attempt, or of one row with `each`: 30 seconds by default, and at most an hour. */
  readonly timeoutMs?: number;
  /**
   * How many of these tasks run at the same time on all gateways together: 10 by default, and at most 1,000. With shards,
   * the limit applies to each shard.
   */
  readonly concurrency?: number;
  /**
   * For how long after its first attempt a task is retried; three days by default. With 0, only a lost attempt is repeated.
   * With `each`, it applies to a row that has failed, and is 0 by default.
   */
  readonly retryForMs?: number;
  /** How many of these tasks can wait or run; a million by default. */
  readonly maxQueued?: number;
  /**
   * How many bytes these tasks can take; by default an eighth of `memtx.memory`. A task takes 200 bytes, plus its arguments
   * or rows. A kind gets less while other kinds have long queues: together they have twice this value or the default, whichever is more.
   */
  readonly maxQueuedBytes?: number;
}

/** The options of the tasks that code enqueues. */
export interface CallerOption<Tracked extends boolean> {
  /**
   * Required in a project with row-level rules. With `caller`, the task runs under the rules of the user who has enqueued it, for a day at
   * most. With `task`, no rules apply.
   */
  readonly as?: 'caller' | 'task';
  /**
   * With `as: 'caller'`: `enqueue` returns an id, by which the caller can follow and cancel the task, but not the tasks that it
   * enqueues. The `total` of the task counts the rows at its start, and can grow. The task keeps a hash of its caller for a day after
   * its end.
   */
  readonly tracked?: Tracked;
  /**
   * With `as: 'caller'`: bypasses the rules of some spaces. The code that enqueues the task must declare a `permission`. A task does
   * not inherit `rows` from that code. A rule of another space that inherits from a listed space still applies.
   */
  readonly rows?: {
    /** The spaces whose rules do not apply, and whose private fields the task can use for any caller. */
    readonly all: readonly SpaceName[];
  };
}

/** One attempt at a task. */
export interface TaskRun {
  /** The id of the task, or with `each` of one row's work. All attempts share it. Pass it to other services as an idempotency key. */
  readonly id: string;
  /** Counts from 1. */
  readonly attempt: number;
  /** Aborts at the time limit, when the gateway has lost the task, and when the gateway stops. Pass it to `fetch`. */
  readonly signal: AbortSignal;
}

/** One attempt at a change task. */
export interface ChangeTaskRun extends TaskRun {
  /** The author of the change, as `history` shows it. Null if the history has none, as for a Lua script, or after an erasure. */
  readonly subject: string | null;
  /** The name of the mutation or task that has made the change, as `history` shows it, or null. */
  readonly operation: string | null;
}

/** A task that code can ask for. */
export interface Task<Args, Id = void> extends Operation {
  /** Stores the task in the transaction of `db`. It runs after the commit, or at the time `at`. Returns the id of a `tracked` task. */
  enqueue(
    db: Database,
    args: Args,
    options?: {
      /** The earliest time at which the task runs. */
      readonly at?: Date | string | undefined;
    },
  ): Id;
}

type EnqueueResult<Tracked extends boolean> = Tracked extends true ? TaskId : void;

type ChangeKind = 'ADDED' | 'UPDATED' | 'REMOVED';

/** The change of one row, which a change task gets. */
export type Change<Name extends SpaceName, Kind extends ChangeKind = ChangeKind> = Kind extends ChangeKind
  ? {
      /** Whether the row was added, updated or removed. */
      readonly kind: Kind;
      /** The time of the change, in ISO 8601 format. */
      readonly at: string;
      /** The row before the change; null for an added row. */
      readonly before: Kind extends 'ADDED' ? null : Row<Name>;
      /** The row after the change; null for a removed row. */
      readonly after: Kind extends 'REMOVED' ? null : Row<Name>;
      /** Set if the command `erase` has erased the row. All fields outside its primary key are then null, whatever their types say. */
      readonly isErased?: true;
    }
  : never;

type TaskFunction<Input, Written extends SpaceName, ReadsOwnWrites extends boolean, Run = TaskRun> = (
  input: Input,
  db: DatabaseOf<Written, ReadsOwnWrites>,
  run: Run,
) => unknown;

// This overload must be the first. Trying another would widen an enum value in the result of `filter` to a string.
/**
 * Declares a task that calls its function for each matching row of a space. The writes for each row are applied exactly once. If a row
 * changes before its commit, a serializable task handles the row again, or skips it if it no longer matches. The function sees the
 * writes for earlier rows, but reading them is slow, so keep a total with `increment`.
 */
export function task<
  Name extends SpaceName,
  Args extends Types = {},
  Written extends SpaceName = never,
  ReadsOwnWrites extends boolean = true,
  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- `const` keeps the literal types of enum values.
  const Filter extends SpaceFilter<Name> = SpaceFilter<Name>,
  Derived extends DerivedName<Name> = never,
  Tracked extends boolean = false,
>(
  declaration: TaskOptions<Written, ReadsOwnWrites> &
    CallerOption<Tracked> & {
      /**
       * Runs once after the last row. Its writes are applied exactly once. It does not run if the task is canceled.
       */
      readonly onDone?: TaskFunction<
        {
          /** The arguments of the task. */
          readonly args: Values<Args>;
          /** The number of rows whose writes are applied. */
          readonly done: number;
          /** The number of rows that were refused, or have failed for good. */
          readonly failed: number;
          /** The number of rows that are being retried as tasks of their own. */
          readonly retried: number;
        },
        NoInfer<Written>,
        NoInfer<ReadsOwnWrites>
      >;
      /** The types of the arguments by name, such as `{ month: t.string }`. */
      readonly args?: Args;
      /** The rows, which are visited by primary key, up to the last key at the start of the task. */
      readonly each: {
        /** The space of the rows. */
        readonly space: Name;
        /** Returns a filter as for `find`; all rows by default. It is called repeatedly, and should depend only on the arguments. */
        readonly filter?: (args: Values<Args>) => Filter;
        /** The derived fields to compute for each row. */
        readonly derived?: readonly Derived[];
      };
    },
  run: TaskFunction<
    {
      /** The row of this call. */
      readonly row: Row<Name, NoInfer<Derived>>;
      /** The arguments of the task. */
      readonly args: Values<Args>;
    },
    Written,
    ReadsOwnWrites
  >,
): Task<Values<Args>, EnqueueResult<Tracked>>;
/**
 * Declares a task that runs once for each change of a space, in the order of the changes for each row. These changes get no task, and
 * are reported as CHANGES_MISSED: the oldest changes of a row that has a tenth of a full queue, if its task fails or the backlog is at
 * 50 %; writes in Lua, once the backlog takes an eighth of `memtx.memory` and twice `changes.max_bytes`, or less beside other backlogs;
 * `truncate()`; and changes
 * that `erase` has erased first.
 */
export function task<
  Name extends SpaceName,
  Kind extends ChangeKind = ChangeKind,
  Written extends SpaceName = never,
  ReadsOwnWrites extends boolean = true,
>(
  declaration: TaskOptions<Written, ReadsOwnWrites> & {
    /** The changes that trigger the task. */
    readonly on: {
      /** The space whose changes trigger the task. */
      readonly space: Name;
      /** The kinds of changes that trigger the task; all kinds by default. */
      readonly kinds?: readonly Kind[];
    };
  },
  run: TaskFunction<Change<Name, Kind>, Written, ReadsOwnWrites, ChangeTaskRun>,
): Operation;
/** Declares a task that runs after the commit that has enqueued it, until it succeeds. Its writes are applied exactly once. */
export function task<
  Args extends Types = {},
  Written extends SpaceName = never,
  ReadsOwnWrites extends boolean = true,
  Tracked extends boolean = false,
>(
  declaration: TaskOptions<Written, ReadsOwnWrites> &
    CallerOption<Tracked> & {
      /** The types of the arguments by name, such as `{ id: t.id }`. */
      readonly args?: Args;
    },
  run: TaskFunction<Values<Args>, Written, ReadsOwnWrites>,
): Task<Values<Args>, EnqueueResult<Tracked>>;
export function task(declaration: object, run: unknown): Task<unknown, unknown> {
  const operation = createOperation('Task', { declaration, run });
  const enqueue = (db: object, ...args: readonly unknown[]): unknown => {
    // database/database.ts adds this method to each `db`.
    const method: unknown = db && Reflect.get(db, Symbol.for('employee-gateway.enqueue'));
    if (typeof method !== 'function') throw new TypeError('The first argument of enqueue must be db');
    return method(operation, ...args);
  };
  return Object.assign(operation, { enqueue });
}

/**
 * Declares a task that runs once at each time of a cron expression. The default `timeZone` is UTC. A new or changed schedule waits for
 * its next time.
 */
export function schedule<Written extends SpaceName = never, ReadsOwnWrites extends boolean = true>(
  declaration: TaskOptions<Written, ReadsOwnWrites> & {
    /**
     * A cron expression, such as `0 3 * * *` for every day at 3:00. With six fields, the seconds come first.
     */
    readonly cron: string;
    /** The time zone of `cron`, such as `Europe/Berlin`; UTC by default. */
    readonly timeZone?: string;
  },
  run: TaskFunction<
    {
      /** The scheduled time of this run, in ISO 8601 format. */
      readonly at: string;
    },
    Written,
    ReadsOwnWrites
  >,
): Operation {
  return createOperation('Schedule', { declaration, run });
}
