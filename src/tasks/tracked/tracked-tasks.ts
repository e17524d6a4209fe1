import { setTimeout as delay } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../../base/clock.js';
import { isTaskOwner } from '../../extensions/tasks/task-owner.js';
import type { QueueReply, TrackedTask } from '../../records/protocol/task-calls.js';
import type { StoreCaller } from '../../records/store/access.js';
import type { Shard } from '../../shards/shards.js';
import { forgetForwardedWrites } from '../admin/actions.js';
import { hasEachBucketOnce } from '../admin/all-shards.js';
import type { TaskQueue } from '../queue.js';

/* Reads, follows and cancels the tasks with `tracked: true`, for their callers. The nodes keep their records: records/tasks/tracking.lua. */

type FindReply = QueueReply<'find_tracked'>;

interface Watch {
  readonly seen: TrackedTask;
  readonly onChange: () => void;
}

/** A bucket is between two shards for some milliseconds. */
const movePauseMs = 50;
/** Often enough for a progress bar. A task commits far more often. */
const pollIntervalMs = 250;
/** An ended task changes only if an operator retries it, or the nodes forget it. So only each eighth poll asks for it. */
const pollsPerFullPoll = 8;
/** A few milliseconds of a node's time. */
const maxIdsPerCall = 200;
/** Longer than a failover. */
const pollTimeoutMs = 5_000;

const uuidPattern = /^[0-9a-f-]{36}$/;

const hasEnded = ({ state }: TrackedTask): boolean => state !== 'waiting' && state !== 'running';

export class TrackedTasks {
  readonly #queue: TaskQueue;
  readonly #clock: Clock;
  /** Each belongs to a live query, so the limits of live queries bound their number. */
  readonly #watches = new Set<Watch>();
  #isPolling = false;

  constructor(queue: TaskQueue, clock: Clock) {
    this.#queue = queue;
    this.#clock = clock;
  }

  /** Resolves to null if the task is unknown, or belongs to another caller. Rejects like a call of the queue. */
  async find(id: string, caller: StoreCaller, deadlineAt: number): Promise<TrackedTask | null> {
    if (!uuidPattern.test(id)) return null;
    const { shards } = this.#queue;
    for (;;) {
      const calls = shards.all.map((shard) => this.#askShard(shard, [id], deadlineAt));
      // The owner need not wait for a shard that is down. Any other caller does, as for an unknown id.
      const own = await waitForOwnTask(calls, caller);
      if (own !== null) return own;
      // After the deadline, the calls reject.
      if (hasEachBucketOnce(await Promise.all(calls), shards)) return null;
      await delay(movePauseMs);
    }
  }

  /** Cancels a task, unless it has ended. Can be repeated. Rejects like a call of the queue. */
  async cancel({ id, bucket }: TrackedTask, deadlineAt: number): Promise<void> {
    const timeoutMs = deadlineAt - this.#clock.now();
    const reply = await this.#queue.callBucket({ bucket, timeoutMs }, 'cancel_tracked', { id });
    await forgetForwardedWrites(this.#queue, reply);
  }

  /** Calls `onChange` once, when the task is no longer as it was seen. Returns a function that ends the watch. */
  watch(seen: TrackedTask, onChange: () => void): () => void {
    const watch = { seen, onChange };
    this.#watches.add(watch);
    if (!this.#isPolling) void this.#pollWhileWatched();
    return () => void this.#watches.delete(watch);
  }

  /** All watches of a gateway share the calls, and only a change runs a live query. Never rejects. */
  async #pollWhileWatched(): Promise<void> {
    this.#isPolling = true;
    for (let count = 1; this.#watches.size > 0; count += 1) {
      await delay(pollIntervalMs, undefined, { ref: false });
      const isFullPoll = count % pollsPerFullPoll === 0;
      const watches = [...this.#watches].filter(({ seen }) => isFullPoll || !hasEnded(seen));
      for (let start = 0; start < watches.length; start += maxIdsPerCall)
        await this.#poll(watches.slice(start, start + maxIdsPerCall));
    }
    this.#isPolling = false;
  }

  async #poll(watches: readonly Watch[]): Promise<void> {
    const ids = watches.map(({ seen }) => seen.id);
    const deadlineAt = this.#clock.now() + pollTimeoutMs;
    const calls = this.#queue.shards.all.map((shard) => this.#askShard(shard, ids, deadlineAt));
    const results = await Promise.allSettled(calls);
    const replies = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
    const tasksById = new Map(replies.flatMap(({ tasks }) => tasks).map((task) => [task.id, task]));
    const isComplete = replies.length === results.length;

    for (const watch of watches) {
      const task = tasksById.get(watch.seen.id);
      // A task can be on a shard that has not replied. The next poll asks again.
      const hasChanged = task === undefined ? isComplete : !isDeepStrictEqual(task, watch.seen);
      if (hasChanged && this.#watches.delete(watch)) watch.onChange();
    }
  }

  #askShard(shard: Shard, ids: readonly string[], deadlineAt: number): Promise<FindReply> {
    const timeoutMs = deadlineAt - this.#clock.now();
    return this.#queue.callShard({ shard, timeoutMs }, 'find_tracked', { ids });
  }
}

/** Resolves as soon as a reply has a task of the caller, or to null when all calls have settled. */
function waitForOwnTask(
  calls: readonly Promise<FindReply>[],
  caller: StoreCaller,
): Promise<TrackedTask | null> {
  return new Promise((resolve) => {
    const checks = calls.map(async (call) => {
      const { tasks } = await call;
      const own = tasks.find(({ owner }) => isTaskOwner(caller, owner));
      if (own !== undefined) resolve(own);
    });
    void Promise.allSettled(checks).then(() => resolve(null));
  });
}
