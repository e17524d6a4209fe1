import { StoreError } from '../model/errors.js';
import type { Space } from '../model/space.js';

/* The tasks that a write enqueues or completes. records/tasks/queue.lua explains their states. */

/** The limits for the stored tasks of one kind, on each shard. */
export interface QueueLimits {
  readonly maxQueued: number;
  /** Undefined for a share of the memory of the node. */
  readonly maxQueuedBytes: number | undefined;
}

/** The number and the time of the last entry in a change log, by the name of its shard. */
export type LogPositions = Readonly<Record<string, readonly [number, number]>>;

/** Identifies the caller of a tracked task: extensions/tasks/task-owner.ts. */
export interface TaskOwner {
  readonly digest: string;
  /** The names of the claims in the digest. */
  readonly claims: readonly string[];
}

export interface NewTracking {
  /** The id of the task. */
  readonly id: string;
  readonly owner: TaskOwner;
  /** How long the rights of the caller still last. */
  readonly lifetimeMs: number;
}

export interface NewTask extends QueueLimits {
  /** The name under which the project exports the task. */
  readonly kind: string;
  readonly argsJson: string;
  readonly hasEach: boolean;
  /** Milliseconds since 1970. Undefined for a task that is due at once. */
  readonly dueAtMs: number | undefined;
  /** Set if the task visits only the rows that this space has at the commit. Only a sharded cluster needs `positions`. */
  readonly start?: { readonly space: Space; readonly positions?: LogPositions } | undefined;
  /** Set for a task with `tracked: true`. */
  readonly tracking?: NewTracking | undefined;
}

/** The rows of a task with `each`. `failed` and `retried` rows have become tasks of their own. */
export interface RowCounts {
  readonly done: number;
  readonly failed: number;
  readonly retried: number;
  /** The matching rows at the start, unless counting them was too expensive. */
  readonly total?: number | undefined;
}

/** How far a task with `each` has come: src/tasks/each/position.ts. */
export interface TaskProgress {
  /** Counts from 1. A node accepts only the next version. */
  readonly version: number;
  readonly position: string;
  readonly counts: RowCounts;
}

/** How many of the steps and of the enqueued tasks of a write belong to one row of a task with `each`. */
export interface BatchRow {
  readonly steps: number;
  readonly tasks: number;
}

export interface TaskCompletion {
  readonly id: string;
  readonly attempt: number;
  /** How many changes have each triggered a task on the way to this task. */
  readonly depth: number;
  /** The bucket to which the write goes: that of the task, or the one to which the task has been forwarded. */
  readonly bucket: number;
  readonly isForwarded: boolean;
  /** Set if the write completes only some rows of a task with `each`. Counts the writes of the attempt. */
  readonly batch?: number;
  readonly progress?: TaskProgress;
  /** If set, the leader leaves out each row that a rule refuses, and counts it as failed. */
  readonly batchRows?: readonly BatchRow[] | undefined;
  /** True if the task of one row of a tracked task has had nothing to do, so that the row does not count as done. */
  readonly isSkipped?: boolean;
  /** The task with `each` that must not visit the rows which this write adds. */
  readonly traversalId?: string | undefined;
}

/** A kind of task has reached its limit. Nothing was applied, and the request can be repeated. */
export class TaskQueueFullError extends StoreError {
  /** The full kind, and the kinds that it waits for: records/tasks/waits.lua. */
  readonly awaited: readonly string[];

  constructor(task: string, awaited: readonly string[] = [], remedy = 'Try again later') {
    const message = `Too many tasks of ${task} are waiting; this attempt was not applied. ${remedy}`;
    super('TASK_QUEUE_FULL', message, { task });
    this.awaited = awaited;
  }
}

/** A change task is so far behind that the leader refuses further changes of its space. */
export class TaskBacklogError extends TaskQueueFullError {
  /** Changes as long as the task makes progress. */
  readonly position: number;
  readonly clientMessage: string;

  constructor(task: string, position: number, awaited: readonly string[] = []) {
    super(
      task,
      awaited,
      `Try again when a gateway has run them. employee-gateway tasks shows if they are paused or failing. As a last resort, an operator can give up the waiting changes: employee-gateway tasks skip --kind ${task}`,
    );
    this.position = position;
    this.clientMessage = new TaskQueueFullError(task).message;
  }
}

/** The attempt no longer has its task: another attempt has begun, or an operator has canceled the task. */
export class LeaseLostError extends Error {
  constructor() {
    super('The task was canceled, or given to another gateway');
  }
}

/** The rows that a task writes are on another shard than the task. Nothing was applied. */
export class TaskForwardedError extends Error {
  readonly bucket: number;

  constructor(bucket: number) {
    super(`The rows of the task are in bucket ${bucket}`);
    this.bucket = bucket;
  }
}
