import type { CronTimes } from '../extensions/tasks/cron.js';
import type { TaskKind } from '../extensions/tasks/task-kind.js';
import { encodeQueueLimits } from '../records/protocol/task-calls.js';
import { homeBucket } from '../shards/bucket-router.js';
import type { TaskQueue } from './queue.js';

/** A gateway asks at least this often, in case a clock has been set. */
const maxPauseMs = 30_000;
/** The pause while the node takes no task, because tasks are paused or the queue is full. */
const refusedPauseMs = 1_000;

/** Has the home shard make the tasks of one schedule. All gateways do so, and the node takes each time once. */
export class Scheduler {
  readonly #kind: TaskKind;
  readonly #times: CronTimes;
  readonly #queue: TaskQueue;
  #isFirst = true;

  constructor(kind: TaskKind, times: CronTimes, queue: TaskQueue) {
    this.#kind = kind;
    this.#times = times;
    this.#queue = queue;
  }

  /** Makes the task of the latest time that is due by the clock of the node. Resolves to the milliseconds until the next call. */
  async advance(signal: AbortSignal | null): Promise<number> {
    let state = await this.#call({}, signal);
    const at = this.#times.findDue(state.last_at, state.now);
    if (at !== undefined) state = await this.#call({ at }, signal);

    const isRefused = at !== undefined && state.last_at < at;
    if (isRefused) return refusedPauseMs;
    return Math.min(this.#times.findNext(state.last_at) - state.now, maxPauseMs);
  }

  async #call(due: { at?: number }, signal: AbortSignal | null) {
    const request = {
      kind: this.#kind.name,
      cron: this.#times.text,
      is_first: this.#isFirst,
      ...encodeQueueLimits(this.#kind),
      ...due,
    };
    const state = await this.#queue.callBucket({ bucket: homeBucket, signal }, 'schedule', request);
    this.#isFirst = false;
    return state;
  }
}
