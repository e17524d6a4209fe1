import { noteWait } from '../../../base/queues.js';

/** Sending this many log entries to subscribers takes about 5 ms, and delays other requests by as much. */
const entriesPerIteration = 200;

/** Spreads the work of many subscribers of a change log over event-loop iterations, first come, first served. */
export class SubscriberQueue {
  readonly #queue = new Set<{
    readonly entryCount: number;
    readonly hasLeft: () => boolean;
    readonly resolve: () => void;
    readonly noteEndOfWait: () => void;
  }>();

  /** Resolves when a subscriber may handle this many entries. A subscriber that has left by then holds up no other. */
  wait(entryCount: number, hasLeft: () => boolean): Promise<void> {
    if (this.#queue.size === 0) setImmediate(() => this.#releaseBatch());
    return new Promise((resolve) =>
      this.#queue.add({ entryCount, hasLeft, resolve, noteEndOfWait: noteWait('changes') }),
    );
  }

  /** Lets subscribers proceed until this iteration has enough work, and leaves the rest for the next iteration. */
  #releaseBatch(): void {
    let releasedEntries = 0;
    for (const waiter of this.#queue) {
      this.#queue.delete(waiter);
      waiter.noteEndOfWait();
      waiter.resolve();
      if (!waiter.hasLeft()) releasedEntries += waiter.entryCount;
      if (releasedEntries >= entriesPerIteration) break;
    }
    if (this.#queue.size > 0) setImmediate(() => this.#releaseBatch());
  }
}
