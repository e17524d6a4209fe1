import { setImmediate, setTimeout as delay } from 'node:timers/promises';
import type { Clock } from '../../../base/clock.js';

export interface Job {
  /** Those of one owner wait for each other, and owners take turns. */
  readonly owner: string;
  /** 1 for a small result. */
  readonly weight: number;
  /** Never rejects. */
  readonly run: () => Promise<void>;
}

interface PacerOptions {
  readonly clock: Clock;
  /** Grows with each ordinary operation. */
  readonly countOthers: () => number;
  /** Of the jobs of a round. */
  readonly maxWeight: number;
  /** Jobs that wait for a leader outlast their round; at most so many do. */
  readonly maxRunning: number;
}

const patienceMs = 50;
/** A longer round has waited rather than worked. */
const maxRestMs = 2_000;

/**
 * Runs refreshes in rounds, whose reads share their calls. If ordinary operations have arrived during a round, it then rests for twice
 * as long: they keep over half of the gateway and of the leader, also beside the work of following the logs.
 */
export class Pacer {
  readonly #options: PacerOptions;
  readonly #queues = new Map<string, Job[]>();
  readonly #running = new Set<Promise<unknown>>();
  #isActive = false;

  constructor(options: PacerOptions) {
    this.#options = options;
  }

  add(job: Job): void {
    const queue = this.#queues.get(job.owner) ?? [];
    this.#queues.set(job.owner, queue);
    queue.push(job);
    if (!this.#isActive) void this.#work();
  }

  async #work(): Promise<void> {
    const { clock, countOthers, maxRunning } = this.#options;
    this.#isActive = true;
    // The other changes of the same reply come first.
    await setImmediate();
    while (this.#queues.size > 0) {
      const [startedAt, others] = [clock.now(), countOthers()];
      await this.#round();
      while (this.#running.size >= maxRunning) await Promise.race(this.#running);
      await setImmediate();
      if (countOthers() > others) await delay(Math.min(2 * (clock.now() - startedAt), maxRestMs));
    }
    this.#isActive = false;
  }

  #round(): Promise<void> {
    const runs: Promise<unknown>[] = [];
    let weight = 0;
    // An owner that has more jobs moves to the end, where the loop finds it again.
    for (const [owner, queue] of this.#queues) {
      const job = queue.shift();
      this.#queues.delete(owner);
      if (queue.length > 0) this.#queues.set(owner, queue);
      if (job === undefined) continue;
      const run: Promise<unknown> = job.run().then(() => this.#running.delete(run));
      this.#running.add(run);
      runs.push(run);
      if ((weight += job.weight) >= this.#options.maxWeight) break;
    }
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, patienceMs);
      void Promise.all(runs).then(() => resolve(clearTimeout(timer)));
    });
  }
}
