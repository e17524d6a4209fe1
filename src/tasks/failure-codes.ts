/** The codes that the gateway or a node stores with a failed task. docs/errors.md is generated from this table. */
export const taskFailureCodes = {
  TIMEOUT: {
    cause: 'The attempt did not finish within `timeoutMs`.',
    remedy: 'If retries fail too, raise `timeoutMs` or split the work.',
  },
  CONFLICT: {
    cause:
      'Other writes have changed what a serializable task has read, [in spite of its turn](busy-rows.md#tasks).',
    remedy:
      'A quick task is retried, and a slow one has failed. Move the slow work into a task of its own, or write with `increment`.',
  },
  GATEWAY_STOPPED: {
    cause: 'The gateway was stopped, and the attempt did not finish within `STOP_TIMEOUT_MS`.',
    remedy: 'Nothing: the task runs again.',
  },
  NO_INPUT: {
    cause: 'A task that has no input, such as a report of missed changes, was retried.',
    remedy: 'Cancel the task.',
  },
  NO_CALLER: {
    cause: "The task was stored before its kind had `as: 'caller'`.",
    remedy: 'Cancel the task, and let the user start it again.',
  },
  CALLER_EXPIRED: {
    cause: "A task with `as: 'caller'` has not finished within a day of its caller's request.",
    remedy: 'Cancel the task, and let the user start it again.',
  },
  SELECTION_LOST: {
    cause:
      "A task with `each` and `as: 'caller'` cannot tell which rows are newer than its request: it has waited longer than the change log reaches, or the log of its space was reset.",
    remedy: 'Cancel the task, and let the user start it again.',
  },
  CALLER_OUTDATED: {
    cause:
      "Since a task with `as: 'caller'` was enqueued, a release has begun to use a claim or a permission that the task has not kept.",
    remedy: 'Cancel the task, and let the user start it again.',
  },
  TOO_MANY_FAILED_ROWS: {
    cause: 'The rows that a task with `each` has set aside exceed the limit of failed tasks.',
    remedy: 'Retry or cancel the tasks of these rows. Then retry this task, which continues.',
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
    remedy: 'Compare `before` and `after`, so that a task does not react to its own write.',
  },
  ROW_TOO_LARGE: {
    cause: '`before` and `after` together exceed `memtx.max_tuple_size`.',
    remedy: 'Handle this change yourself, and cancel the task. Raise the limit for later changes.',
  },
  FAILED_TASKS_DROPPED: {
    cause:
      'The failed tasks of this kind exceeded `maxQueued` or `maxQueuedBytes`, so the oldest were removed.',
    remedy: 'Correct the cause of the failures, and cancel this task.',
  },
};

export type TaskFailureCode = keyof typeof taskFailureCodes;
