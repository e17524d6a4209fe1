export interface TaskFailureDefinition {
  readonly cause: string;
  /** What the operator should do. Absent if the message or the cause says that. */
  readonly remedy?: string;
}

/** The codes that the gateway or a node stores with a failed task. docs/errors.md is generated from this table. */
export const taskFailureCodes = {
  TIMEOUT: {
    cause: 'The attempt did not finish within `timeoutMs`.',
  },
  CONFLICT: {
    cause:
      'Other writes have changed what a serializable task has read, [in spite of its turn](busy-rows.md#tasks).',
    remedy: 'Move slow work into a task of its own, or write with `increment`.',
  },
  GATEWAY_STOPPED: {
    cause: 'The gateway was stopped, and the attempt did not finish within `STOP_TIMEOUT_MS`.',
    remedy: 'The task runs again.',
  },
  NO_INPUT: {
    cause: 'A task that has no input, such as a report of missed changes, was retried.',
  },
  NO_CALLER: {
    cause: "The task was stored before its kind had `as: 'caller'`.",
  },
  CALLER_EXPIRED: {
    cause: "A task with `as: 'caller'` has not finished within a day of its caller's request.",
  },
  SELECTION_LOST: {
    cause:
      "A task with `each` and `as: 'caller'` can no longer tell from the change log which rows are newer than its request.",
  },
  CALLER_OUTDATED: {
    cause:
      "Since a task with `as: 'caller'` was enqueued, a release has begun to use a claim or a permission that the task has not kept.",
  },
  TOO_MANY_FAILED_ROWS: {
    cause: 'The rows that a task with `each` has set aside exceed the limit of failed tasks.',
  },

  // The nodes set the following codes, in tasks/leases.lua, tasks/change_tasks.lua and tasks/losses.lua.
  LEASE_LOST: {
    cause: 'The gateway died or froze while it ran the task.',
    remedy: 'The task runs again. If the error persists, look for code that blocks or crashes the gateway.',
  },
  EACH_MISSING: {
    cause: 'The task was stored with `each`, but a gateway declares it without.',
    remedy: 'Finish the release, or cancel the task.',
  },
  CHANGES_MISSED: {
    cause: 'Some changes [got no task](tasks.md#a-task-that-falls-behind).',
    remedy: 'Bring the receiver up to date from a list of the rows, and cancel this task.',
  },
  CHAIN_TOO_LONG: {
    cause: 'More than 32 change tasks have triggered each other.',
  },
  ROW_TOO_LARGE: {
    cause: '`before` and `after` together exceed `memtx.max_tuple_size`.',
  },
  FAILED_TASKS_DROPPED: {
    cause:
      'The failed tasks of this kind exceeded `maxQueued` or `maxQueuedBytes`, so the oldest were removed.',
  },
} satisfies Record<string, TaskFailureDefinition>;

export type TaskFailureCode = keyof typeof taskFailureCodes;
