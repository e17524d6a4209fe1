import { setImmediate, setTimeout as delay } from 'node:timers/promises';
import type { Clock } from '../../../base/clock.js';
import { noteWait } from '../../../base/queues.js';

/** One run of a live query. */
interface PacedJob {
  /** Each owner has a queue of jobs, and the queues are served round-robin. */
  readonly owner: string;
  /** The estimated cost: 1 for a small result. */
  readonly weight: number;
  /** Never rejects. */
  readonly run: () => Promise<void>;
}

interface QueuedJob {
  readonly job: PacedJob;
  readonly noteEndOfWait: () => void;
}

interface PacerOptions {
  readonly clock: Clock;
  /** Returns the number of ordinary operations (all but the runs of live queries) that have begun so far. */
  readonly countOrdinaryOperations: () => number;
  /** A round takes no further jobs once their total weight has reached this. */
  readonly maxRoundWeight: number;
  /** No round starts while this many jobs still run. A job outlasts its round when it waits for a leader, for example. */
  readonly maxRunningJobs: number;
}

/** A round ends after this time even if some of its jobs still run. */
const roundTimeoutMs = 50;
/** More than an operation takes, so a client that sends one after another gets the longest rest. A single mutation delays little. */
const restPerOperationMs = 10;
/** The longest rest after a round, as a multiple of the round's duration. */
const restFactor = 2;
/** The rest is limited, because a very long round has spent its time waiting rather than working. */
const maxRestMs = 2_000;

/**
 * Runs live queries in rounds. The jobs of a round start together, so that their reads share calls to the nodes. If ordinary
 * operations have arrived during a round, the pacer then rests. So ordinary operations keep more than half of the time of the gateway
 * and of the leader, although following the change logs takes some time too.
 */
export class Pacer {
  readonly #options: PacerOptions;
  readonly #queuesByOwner = new Map<string, Set<QueuedJob>>();
  readonly #runningJobs = new Set<Promise<unknown>>();
  #isDraining = false;

  constructor(options: PacerOptions) {
    this.#options = options;
  }

  /** Queues a job. Returns a function that removes the job, unless it has started. */
  add(job: PacedJob): () => void {
    const queue = this.#queuesByOwner.getOrInsertComputed(job.owner, () => new Set());
    const queued = { job, noteEndOfWait: noteWait('live') };
    queue.add(queued);
    if (!this.#isDraining) void this.#drainQueues();

    return () => {
      if (!queue.delete(queued)) return;
      queued.noteEndOfWait();
      if (queue.size === 0) this.#queuesByOwner.delete(job.owner);
    };
  }

  async #drainQueues(): Promise<void> {
    const { clock, countOrdinaryOperations, maxRunningJobs } = this.#options;
    this.#isDraining = true;
    // Changes arrive in batches. Waiting lets the other changes of this batch add their jobs to the same round.
    await setImmediate();

    while (this.#queuesByOwner.size > 0) {
      const startedAt = clock.now();
      const operationsBefore = countOrdinaryOperations();

      await waitForRound(this.#startRound());
      while (this.#runningJobs.size >= maxRunningJobs) await Promise.race(this.#runningJobs);
      await setImmediate();

      const roundMs = clock.now() - startedAt;
      await this.#rest(Math.min(restFactor * roundMs, maxRestMs), operationsBefore);
    }
    this.#isDraining = false;
  }

  /** Waits for a time in proportion to the ordinary operations since the start of the round, but at most `limitMs`. */
  async #rest(limitMs: number, operationsBefore: number): Promise<void> {
    const { clock, countOrdinaryOperations } = this.#options;
    const startedAt = clock.now();
    for (;;) {
      const earnedMs = restPerOperationMs * (countOrdinaryOperations() - operationsBefore);
      const leftMs = startedAt + Math.min(earnedMs, limitMs) - clock.now();
      if (leftMs < 1) return;
      await delay(leftMs);
    }
  }

  /** Starts one job of each owner, round-robin, until the round is full, and returns the promises of these jobs. */
  #startRound(): readonly Promise<unknown>[] {
    const runs: Promise<unknown>[] = [];
    let weight = 0;
    for (const [owner, queue] of this.#queuesByOwner) {
      const [next] = queue;
      if (next !== undefined) queue.delete(next);
      // An owner that has more jobs moves to the end of the map, where this loop finds it again.
      this.#queuesByOwner.delete(owner);
      if (queue.size > 0) this.#queuesByOwner.set(owner, queue);
      if (next === undefined) continue;

      const { job, noteEndOfWait } = next;
      noteEndOfWait();
      const run: Promise<unknown> = job.run().then(() => this.#runningJobs.delete(run));
      this.#runningJobs.add(run);
      runs.push(run);

      weight += job.weight;
      if (weight >= this.#options.maxRoundWeight) break;
    }
    return runs;
  }
}

/** Resolves when all runs have finished, or after the timeout of a round. */
function waitForRound(runs: readonly Promise<unknown>[]): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, roundTimeoutMs);
    const finish = (): void => {
      clearTimeout(timer);
      resolve();
    };
    void Promise.all(runs).then(finish);
  });
}
