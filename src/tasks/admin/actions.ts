import { setTimeout as delay } from 'node:timers/promises';
import type {
  AdminArguments,
  StoredTaskState,
  TaskAction,
  TaskPosition,
} from '../../records/protocol/task-admin-calls.js';
import type { QueueReply } from '../../records/protocol/task-calls.js';
import type { Shard } from '../../shards/shards.js';
import type { TaskQueue } from '../queue.js';
import { askAllShards, hasEachBucketOnce } from './all-shards.js';
import { listStoredStates } from './listing.js';
import type { BulkResult, TaskSelection } from './model.js';

/* What operators do with tasks, by the command or in the console. All functions reject like a call of the queue, and can be repeated. */

export const noInputAdvice =
  'it only reports changes that got no task, and has no input to run with. Compare the rows by other means, and then cancel it';

const refusals = {
  missing: 'no task has this id. It can have succeeded, or been canceled',
  running: 'it is running now',
  blocked: 'it waits for an earlier task about the same row. Retry or cancel that task',
  no_input: noInputAdvice,
};

/** Pauses or resumes tasks, schedules and expiry on all shards. */
export async function setPause(queue: TaskQueue, wanted: 'paused' | 'resumed'): Promise<void> {
  const request = { is_paused: wanted === 'paused' };
  await Promise.all(queue.shards.all.map((shard) => queue.callShard({ shard }, 'set_pause', request)));
}

/** Only after the removal of its task may a record go: without the record, the task would apply its writes again. */
export async function forgetForwardedWrites(
  queue: TaskQueue,
  { forwarded }: QueueReply<'change_one' | 'change_batch' | 'cancel_tracked'>,
): Promise<void> {
  for (const { tracked_bucket: trackedBucket, ...record } of forwarded) {
    const { id, bucket } = record;
    if (trackedBucket !== undefined) {
      // The caller of a tracked task is told of these writes, if they were applied.
      const { is_applied: isApplied, refused } = await queue.callBucket({ bucket }, 'resolve', record);
      if (isApplied) await queue.callBucket({ bucket: trackedBucket }, 'confirm_canceled', { id, refused });
    }
    await queue.callBucket({ bucket }, 'forget', record);
  }
}

/** Makes a task due now, or removes it. Resolves to null, or to the reason why the task was left as it is. */
export async function changeTask(queue: TaskQueue, action: TaskAction, id: string): Promise<string | null> {
  const replies = await askAllShards(queue.shards, (shard) => queue.callShard({ shard }, 'find', { id }));
  const [task] = replies.flatMap(({ tasks }) => tasks);
  if (task === undefined) return refusals.missing;

  const reply = await queue.callBucket({ bucket: task.bucket }, 'change_one', { action, id });
  await forgetForwardedWrites(queue, reply);

  // A call that is repeated after a failover finds the effect of its first attempt.
  const isGone = reply.outcome === 'missing';
  const hasStarted = reply.outcome !== 'no_input' && task.state !== 'running' && task.state !== 'blocked';
  if (reply.outcome === 'changed' || (action === 'cancel' ? isGone : hasStarted)) return null;
  return refusals[reply.outcome];
}

const movePauseMs = 200;
/** With `movePauseMs`, a wait of at least 30 s for buckets that move. */
const maxIdlePasses = 150;

function listStatesToChange(action: TaskAction, { state }: TaskSelection): readonly StoredTaskState[] {
  if (action === 'retry') return state === 'waiting' ? ['waiting'] : ['failed'];
  // Blocked tasks come first, because one of them begins to run when the task before it is canceled.
  return listStoredStates(state).toReversed();
}

/**
 * Retries or cancels all selected tasks that exist at its beginning, in batches. A retry concerns the failed tasks, or with the state
 * `waiting` those that wait after a failed attempt.
 */
export class BulkChange {
  /** The tasks that were retried or canceled so far. */
  changed = 0;
  readonly #queue: TaskQueue;
  readonly #request: AdminArguments['change_batch'];
  /** By the clock of each shard. */
  readonly #beganAt = new Map<Shard, number>();

  constructor(queue: TaskQueue, action: TaskAction, selection: TaskSelection) {
    const { kind } = selection;
    this.#queue = queue;
    this.#request = {
      action,
      states: listStatesToChange(action, selection),
      ...(kind !== undefined && { kind }),
    };
  }

  /** A task can escape a pass by changing its state or its shard. So passes are repeated until one has seen all, and changed nothing. */
  async run(signal: AbortSignal): Promise<BulkResult> {
    const { shards } = this.#queue;
    for (let idlePasses = 0; ;) {
      const changedBefore = this.changed;
      const passes = await Promise.all(shards.all.map((shard) => this.#passOver(shard, signal)));
      const isIdle = this.changed === changedBefore;
      const hasSeenAll = passes.every(({ isWhole }) => isWhole) && hasEachBucketOnce(passes, shards);
      const isComplete = isIdle && hasSeenAll;

      idlePasses = isIdle ? idlePasses + 1 : 0;
      if (isComplete || signal.aborted || idlePasses === maxIdlePasses) {
        const withoutInput = passes.reduce((sum, pass) => sum + pass.withoutInput, 0);
        return { changed: this.changed, withoutInput, isComplete };
      }
      if (isIdle) await delay(movePauseMs);
    }
  }

  /** `isWhole` is true if the pass has examined all tasks of `buckets`, and could change them. */
  async #passOver(shard: Shard, signal: AbortSignal) {
    let reply = await this.#changeBatch(shard, undefined);
    const { buckets } = reply;
    let withoutInput = 0;
    let isWhole = true;
    for (;;) {
      withoutInput += reply.without_input;
      if (reply.moving > 0 || reply.buckets !== buckets) isWhole = false;
      if (reply.after === undefined) return { buckets, withoutInput, isWhole };
      if (signal.aborted) return { buckets, withoutInput, isWhole: false };
      reply = await this.#changeBatch(shard, reply.after);
    }
  }

  async #changeBatch(shard: Shard, after: TaskPosition | undefined): Promise<QueueReply<'change_batch'>> {
    const beganAt = this.#beganAt.get(shard);
    const reply = await this.#queue.callShard({ shard }, 'change_batch', {
      ...this.#request,
      ...(after !== undefined && { after }),
      ...(beganAt !== undefined && { began_at: beganAt }),
    });
    this.#beganAt.set(shard, reply.began_at);
    this.changed += reply.changed;
    await forgetForwardedWrites(this.#queue, reply);
    return reply;
  }
}
