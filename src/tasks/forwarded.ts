import type { ClaimedTask, Forwarding } from '../records/protocol/task-calls.js';
import { LeaseLostError } from '../records/query/tasks.js';
import type { TaskQueue } from './queue.js';

/* The steps for a task whose writes are on another shard than the task. records/tasks/forwarding.lua explains them. */

/** Stores in the task where an attempt has written. Rejects with LeaseLostError, or like a call. */
export async function noteForwarding(
  queue: TaskQueue,
  task: ClaimedTask,
  forwarded: Forwarding,
): Promise<void> {
  const { id, attempt, bucket } = task;
  const reply = await queue.callBucket({ bucket }, 'note_forwarding', { id, attempt, forwarded });
  if (!reply.has_lease) throw new LeaseLostError();
}

/** Resolves to true if the writes of a forwarded attempt are applied. Otherwise they never will be. */
export async function resolveForwarding(
  queue: TaskQueue,
  { id }: ClaimedTask,
  forwarded: Forwarding,
): Promise<boolean> {
  if (forwarded.is_applied) return true;
  const { attempt, bucket } = forwarded;
  const reply = await queue.callBucket({ bucket }, 'resolve', { id, attempt, bucket });
  return reply.is_applied;
}

/** Removes a task whose forwarded writes are applied, and the record of these writes. */
export async function finishForwarded(
  queue: TaskQueue,
  task: ClaimedTask,
  forwarded: Forwarding,
): Promise<void> {
  const { id } = task;
  const { attempt, bucket } = forwarded;
  await noteForwarding(queue, task, { attempt, bucket, is_applied: true });
  await queue.callBucket({ bucket }, 'forget', { id, attempt, bucket });
  await queue.callBucket({ bucket: task.bucket }, 'finish', { id });
}
