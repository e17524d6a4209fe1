/* What operators see of tasks. The console shares this file, so it imports nothing. */

/** The stored tasks of one name. */
export interface KindSummary {
  readonly name: string;
  /** Includes the tasks whose time has not come. */
  readonly waiting: number;
  readonly running: number;
  readonly failed: number;
  /** For how long the oldest due task has been waiting; 0 if no task is due. */
  readonly oldestDueSeconds: number;
  /** True if the kind has reached a limit of rows or bytes. */
  readonly isFull: boolean;
  /** For a kind with `on`, the entries of the change log that it has not read. Otherwise null. */
  readonly backlog: number | null;
  /** The share of its limits that the backlog takes. From 1 on, writes to the space are refused. */
  readonly backlogShare: number;
  /** False if no running gateway has a task of this name. */
  readonly isKnown: boolean;
  /** The space of `on`, if its changes are not recorded and therefore make no tasks. Otherwise null. */
  readonly unrecordedSpace: string | null;
}

export interface TaskSummary {
  /** True if any shard is paused. */
  readonly isPaused: boolean;
  /** Sorted by name. */
  readonly kinds: readonly KindSummary[];
}

/** The states of records/tasks/queue.lua. Operators see a blocked task as waiting. */
export const taskStates = ['waiting', 'running', 'failed'] as const;
export type TaskState = (typeof taskStates)[number];

/** Which tasks an operator means. An undefined property matches all tasks. */
export interface TaskSelection {
  readonly kind?: string | undefined;
  readonly state?: TaskState | undefined;
}

/** The rows of a task with `each`: `RowCounts` in src/records/query/tasks.ts. */
export interface RowProgress {
  readonly done: number;
  readonly failed: number;
  readonly retried: number;
  readonly total?: number | undefined;
}

const formatCount = (count: number): string => count.toLocaleString('en-US');

/** Returns a text such as `1,200 of 20,000 rows done, 3 failed`. */
export function describeProgress({ done, failed, retried, total }: RowProgress): string {
  // Rows can have begun to match since they were counted.
  const shown = total === undefined ? [done] : [done, Math.max(total, done + failed + retried)];
  const parts = [`${shown.map(formatCount).join(' of ')} ${shown.at(-1) === 1 ? 'row' : 'rows'} done`];
  if (failed > 0) parts.push(`${formatCount(failed)} failed`);
  if (retried > 0) parts.push(`${formatCount(retried)} left to retries`);
  return parts.join(', ');
}

export interface ListedTask {
  readonly id: string;
  readonly kind: string;
  readonly state: TaskState;
  /** The number of attempts that have begun. */
  readonly attempts: number;
  /** This time and the next two are in ISO 8601. */
  readonly createdAt: string;
  /** When a waiting task runs. Null in other states, and while the task waits for an earlier task about the same row. */
  readonly dueAt: string | null;
  /** When a failed task is removed. Null in other states. */
  readonly keptUntil: string | null;
  /** Why the last attempt has failed. The message can quote arguments and rows. */
  readonly error: { readonly code: string; readonly message: string } | null;
  /** Set for a task with `each` that has begun. */
  readonly progress?: RowProgress;
  /** Set for a row that a task with `each` has set aside. */
  readonly rowId?: string;
}

export interface TaskPage {
  readonly tasks: readonly ListedTask[];
  /** The cursor of the next page; null on the last page. */
  readonly next: string | null;
}

export interface BulkResult {
  /** The tasks that were retried or canceled. A failover can lose the count of one batch. */
  readonly changed: number;
  /** The failed tasks that cannot be retried: each only reports changes that got no task. */
  readonly withoutInput: number;
  /** False if tasks can remain, because the time is over, or because buckets keep moving. */
  readonly isComplete: boolean;
}

/** A task without the id of its row, and without the message of its error, which can quote arguments and rows. */
export interface ConsoleTask extends Omit<ListedTask, 'error' | 'rowId'> {
  readonly errorCode: string | null;
  readonly isForOneRow?: boolean;
}

export interface TasksOverview extends TaskSummary {
  readonly tasks: readonly ConsoleTask[];
  readonly next: string | null;
}

/** What the console can ask for. */
export type TaskCommand =
  | { readonly action: 'resume' }
  | { readonly action: 'retry' | 'cancel'; readonly id: string }
  | ({ readonly action: 'retry' | 'cancel' } & TaskSelection);
