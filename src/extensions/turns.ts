/** A position in a `TurnQueue`. From the beginning of a turn to its end, no other turn with any of its keys runs. */
export interface QueuedTurn {
  readonly keys: readonly string[];
  /** Resolves when all earlier turns with any of the keys have ended. */
  readonly begun: Promise<unknown>;
  /** Releases the keys. Must always be called, also by a caller that gives up before `begun` resolves. */
  readonly end: () => void;
}

/**
 * First-in, first-out locks by key, within this process. A key identifies a database read. Mutations that conflict over
 * the same reads queue here, so that they run one after the other instead of invalidating each other's reads.
 */
export class TurnQueue {
  /** For each key in use: a promise that resolves when the last turn in its queue has ended. */
  readonly #queueEnds = new Map<string, Promise<unknown>>();
  #progressAt = -Infinity;

  /**
   * The monotonic time at which a mutation last committed, or saw another write. A mutation that times out uses this to
   * tell contention from a stalled database.
   */
  get progressAt(): number {
    return this.#progressAt;
  }

  noteProgress(now: number): void {
    this.#progressAt = now;
  }

  get isEmpty(): boolean {
    return this.#queueEnds.size === 0;
  }

  /** True if a turn holds this key, or waits for it. */
  has(key: string): boolean {
    return this.#queueEnds.has(key);
  }

  /** Queues a turn for all keys at once, which rules out deadlocks. */
  enqueue(keys: readonly string[]): QueuedTurn {
    const predecessors = keys.flatMap((key) => this.#queueEnds.get(key) ?? []);
    const begun = Promise.all(predecessors);

    let end!: () => void;
    const endCalled = new Promise<void>((resolve) => {
      end = resolve;
    });

    // A turn that is given up early still waits for `begun`, so that its successors do not overtake its predecessors.
    const ended: Promise<void> = Promise.all([begun, endCalled]).then(() =>
      this.#removeEmptyQueues(keys, ended),
    );
    for (const key of keys) this.#queueEnds.set(key, ended);
    return { keys, begun, end };
  }

  /** Forgets each key for which no other turn has queued after the turn that has ended. */
  #removeEmptyQueues(keys: readonly string[], ended: Promise<void>): void {
    for (const key of keys) {
      if (this.#queueEnds.get(key) === ended) this.#queueEnds.delete(key);
    }
  }
}
