/** Sending this many log entries to subscribers takes about 5 ms, and delays other requests by as much. */
const entriesPerIteration = 200;

/** Spreads the work of many subscribers of a change log over event-loop iterations, first come, first served. */
export class SubscriberTurns {
  readonly #queue = new Set<{ readonly entryCount: number; readonly resolve: () => void }>();

  /** Resolves when a subscriber may handle this many entries. */
  waitForTurn(entryCount: number): Promise<void> {
    if (this.#queue.size === 0) setImmediate(() => this.#releaseBatch());
    return new Promise((resolve) => this.#queue.add({ entryCount, resolve }));
  }

  /** Lets subscribers proceed until this iteration has enough work, and leaves the rest for the next iteration. */
  #releaseBatch(): void {
    let releasedEntries = 0;
    for (const turn of this.#queue) {
      this.#queue.delete(turn);
      turn.resolve();
      releasedEntries += turn.entryCount;
      if (releasedEntries >= entriesPerIteration) break;
    }
    if (this.#queue.size > 0) setImmediate(() => this.#releaseBatch());
  }
}
