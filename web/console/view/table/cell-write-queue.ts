import { onTokenChange } from '../../../token-store.js';
import { createRetryableError } from '../../graphql/response.js';

/** Runs the writes of table cells one after another, so that the user can go on typing without waiting for them. */
export class CellWriteQueue {
  /** Resolves when all queued writes have ended. */
  #lastWrite = Promise.resolve();
  /** The newest unfinished write of each cell, by cell key. */
  readonly #lastWriteByCell = new Map<string, Promise<void>>();
  /** Aborts the writes that are queued or in flight. */
  #stopController = new AbortController();
  readonly #onWriteEnded: () => void;

  constructor(onWriteEnded: () => void) {
    this.#onWriteEnded = onWriteEnded;
  }

  /** True if no write is queued or in flight. */
  get isIdle(): boolean {
    return this.#lastWriteByCell.size === 0;
  }

  /** True if a write of the cell is queued or in flight. */
  isPending(cellKey: string): boolean {
    return this.#lastWriteByCell.has(cellKey);
  }

  /** Aborts all unfinished writes, with an ApiError as the reason. Only the write in flight can still be applied. */
  stop(): void {
    this.#stopController.abort(
      createRetryableError('STOPPED', 'Stopped waiting. The change may still be saved'),
    );
    this.#stopController = new AbortController();
  }

  /**
   * Runs `write` after all earlier writes. Its signal aborts when the user may have changed, so that nothing is sent
   * in the name of the next user, and after `stop`.
   */
  add(cellKey: string, write: (signal: AbortSignal) => Promise<void>): void {
    const controller = new AbortController();
    const signal = AbortSignal.any([controller.signal, this.#stopController.signal]);
    const stopWatchingToken = onTokenChange(() => controller.abort());
    warnBeforeUnloadUntil(signal);

    const thisWrite = this.#lastWrite
      .then(() => write(signal))
      .catch((error: unknown) => {
        if (!signal.aborted) reportError(error);
      })
      .finally(() => {
        const isLastForCell = this.#lastWriteByCell.get(cellKey) === thisWrite;
        if (isLastForCell) this.#lastWriteByCell.delete(cellKey);
        // The write has ended, so this abort only removes its warning about leaving the page.
        controller.abort();
        stopWatchingToken();
        this.#onWriteEnded();
      });

    this.#lastWrite = thisWrite;
    this.#lastWriteByCell.set(cellKey, thisWrite);
  }
}

/** Makes the browser ask for confirmation before it leaves the page, until the signal aborts. */
function warnBeforeUnloadUntil(signal: AbortSignal): void {
  addEventListener('beforeunload', (event) => event.preventDefault(), { signal });
}
