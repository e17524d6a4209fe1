/** About 5 ms of work with the writes to the sockets, which delays requests by as much. */
const entriesPerIteration = 200;

/** Spreads the work of many subscribers over event-loop iterations, first come, first served. */
export class Turns {
  readonly #waiting = new Set<{ readonly entries: number; readonly resolve: () => void }>();

  /** Resolves when a subscriber may handle this many entries. */
  take(entries: number): Promise<void> {
    if (this.#waiting.size === 0) setImmediate(() => this.#releaseSome());
    return new Promise((resolve) => this.#waiting.add({ entries, resolve }));
  }

  #releaseSome(): void {
    let released = 0;
    for (const turn of this.#waiting) {
      this.#waiting.delete(turn);
      turn.resolve();
      released += turn.entries;
      if (released >= entriesPerIteration) break;
    }
    if (this.#waiting.size > 0) setImmediate(() => this.#releaseSome());
  }
}
