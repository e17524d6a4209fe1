import { setTimeout as delay } from 'node:timers/promises';
import { runWithTimeout, type Clock } from '../base/clock.js';
import { ConflictError, UnconfirmedWriteError } from '../records/model/errors.js';
import {
  toReadRowsKey,
  ReadsChangedError,
  type Read,
  type ReadLog,
  type SeenRead,
} from '../records/query/read.js';
import type { QueuedTurn, TurnQueue } from './turns.js';

/*
 * Optimistic concurrency for serializable mutations. An attempt logs its reads, and sends them with its writes to the leader. If a read
 * now has another result, the leader refuses the attempt, and the mutation runs again. Before it runs again, the call waits for its
 * "turn": a lock on the reads that have changed. Only the calls of this gateway respect that lock.
 */

/**
 * The number of conflicts after which a call gives up. The limit is rarely reached, because a call that holds its turn
 * conflicts only with writers that do not wait for the turn, such as other gateways.
 */
const maxConflicts = 100;
/** The limit for the random pause between two attempts, which grows by 1 ms with each attempt. */
const maxPauseMs = 20;
/** No repetition starts this close to the deadline, so that the client gets an error about the conflict, not a timeout. */
const deadlineReserveMs = 50;
/** If no call has committed or seen another write for this long, a timeout is blamed on the cluster, and not on contention. */
const stallMs = 1_000;

interface SerializableOptions {
  /** The name of the mutation, for errors. */
  readonly name: string;
  readonly turns: TurnQueue;
  readonly clock: Clock;
  readonly deadlineAt: number;
  /** Called each time the mutation must run again. */
  readonly onRepetition: () => void;
}

/**
 * Calls `attempt` until the leader finds its reads unchanged. Rejects with any other error of `attempt`, with
 * ConflictError, or with UnconfirmedWriteError.
 */
export function runSerializable<T>(
  attempt: (log: ReadLog) => Promise<T>,
  options: SerializableOptions,
): Promise<T> {
  return new SerializableCall(options).run(attempt);
}

/** The state of one call of a mutation, across its attempts. */
class SerializableCall {
  readonly #options: SerializableOptions;
  /** The turn that this call holds or waits for. Undefined until the call meets contention. */
  #turn: QueuedTurn | undefined;
  /** Resolves when the turn begins, or rejects when the time is up. Undefined without a turn. */
  #turnBegun: Promise<unknown> | undefined;
  #conflictCount = 0;
  #previousReads: readonly SeenRead[] = [];

  constructor(options: SerializableOptions) {
    this.#options = options;
  }

  async run<T>(attempt: (log: ReadLog) => Promise<T>): Promise<T> {
    const { name, turns, clock, onRepetition } = this.#options;
    try {
      for (let attemptIndex = 0; ; attemptIndex++) {
        const reads: SeenRead[] = [];
        let changedRead: Read;
        try {
          const result = await attempt({ reads, before: (read) => this.#queueIfContended(read) });
          turns.noteProgress(clock.now());
          return result;
        } catch (error) {
          if (!(error instanceof ReadsChangedError)) throw error;
          changedRead = error.read;
        }

        this.#recordRefusal(reads);
        if (this.#conflictCount > maxConflicts) throw new ConflictError(name);
        if (this.#getTimeLeftMs() <= 0) throw this.#createDeadlineError();
        onRepetition();

        const changedKey = toReadRowsKey(changedRead);
        const heldKeys = this.#turn?.keys ?? [];
        if (heldKeys.includes(changedKey)) {
          // This call held the turn for the changed read, so the writer does not use this queue, and queuing again would
          // not help. A pause gives the other write time to be confirmed.
          await delay(Math.random() * Math.min(attemptIndex, maxPauseMs));
        } else {
          this.#replaceTurn([...heldKeys, changedKey]);
        }
        await this.#turnBegun;
      }
    } finally {
      this.#turn?.end();
    }
  }

  /**
   * Runs before each read. If other calls already queue for this read, a new call joins the queue instead of racing them.
   * Returns the promise that the read must wait for, if any.
   */
  #queueIfContended(read: Read): Promise<unknown> | undefined {
    const { turns } = this.#options;
    if (this.#turn === undefined && !turns.isEmpty) {
      const key = toReadRowsKey(read);
      if (turns.has(key)) this.#replaceTurn([key]);
    }
    return this.#turnBegun;
  }

  /** Gives up the current turn, and queues for the reads with these keys. */
  #replaceTurn(keys: readonly string[]): void {
    this.#turn?.end();
    const turn = this.#options.turns.enqueue(keys);
    this.#turn = turn;
    this.#turnBegun = runWithTimeout(
      () => turn.begun,
      this.#getTimeLeftMs(),
      () => this.#createDeadlineError(),
    );
  }

  /**
   * Counts a refused attempt as a conflict, unless it has read the same results as the previous attempt.
   *
   * Equal results mean that the leader has refused the attempt because of a write that no majority of nodes has confirmed
   * yet, which reads do not show. That is no conflict: the call is only waiting for a slow leader, or for its successor.
   */
  #recordRefusal(reads: readonly SeenRead[]): void {
    const { turns, clock } = this.#options;
    if (!haveSameResults(reads, this.#previousReads)) {
      this.#conflictCount += 1;
      turns.noteProgress(clock.now());
    }
    this.#previousReads = reads;
  }

  #getTimeLeftMs(): number {
    const { clock, deadlineAt } = this.#options;
    return deadlineAt - deadlineReserveMs - clock.now();
  }

  #createDeadlineError(): Error {
    const { name, turns, clock } = this.#options;
    const hasRecentProgress = clock.now() - turns.progressAt < stallMs;
    return hasRecentProgress ? new ConflictError(name) : new UnconfirmedWriteError(name);
  }
}

const haveSameResults = (reads: readonly SeenRead[], others: readonly SeenRead[]): boolean =>
  reads.length === others.length && reads.every(({ result }, index) => result === others[index]?.result);
