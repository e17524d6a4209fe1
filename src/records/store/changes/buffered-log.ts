import type { ClosableGenerator } from '../../../base/closable-generator.js';
import type { Space } from '../../model/space.js';
import type { ChangeLogEntry } from '../../protocol/changes.js';
import { CursorExpiredError, type ChangeLogPosition } from '../../query/position.js';
import type { ChangeFeed } from './feed.js';
import type { PrepareRow } from './row-matcher.js';

interface BufferedLogOptions {
  /** Called when a further entry or an error has arrived. */
  readonly onArrival: () => void;
  /** Awaited for the rows of each entry before the entry arrives. */
  readonly prepare?: PrepareRow;
}

/** Reads the change log of one space into a buffer on demand. One entry is always prefetched, to notice when the log has more. */
export class BufferedLog {
  readonly space: Space;
  /** The buffer: the entries that were read and not taken yet, oldest first. */
  readonly entries: ChangeLogEntry[] = [];
  /** The position of the last entry that was read into the buffer. */
  position: ChangeLogPosition = { number: 0, at: 0 };
  readonly #feed: ChangeFeed;
  readonly #options: BufferedLogOptions;
  /** Null before `open`, and after `pause`. */
  #subscription: ClosableGenerator<ChangeLogEntry> | null = null;
  #prefetch: Promise<IteratorResult<ChangeLogEntry>> | undefined;
  #isPrefetchSettled = false;
  #isClosed = false;

  constructor(feed: ChangeFeed, space: Space, options: BufferedLogOptions) {
    this.#feed = feed;
    this.space = space;
    this.#options = options;
  }

  /** True if an entry or an error waits to be handled. */
  get hasPending(): boolean {
    return this.#isPrefetchSettled || this.entries.length > 0;
  }

  /** Subscribes after a position, or at the end of the log if `after` is undefined. Resolves to the start position. */
  async open(after: ChangeLogPosition | undefined): Promise<ChangeLogPosition> {
    this.position = after ?? (await this.#feed.readLogEnd(this.space));
    if (this.#isClosed) throw new CursorExpiredError();
    this.#subscription = this.#feed.subscribe(this.space, this.position, (entry) => entry, {
      prepare: this.#options.prepare,
    });
    this.#startPrefetch();
    return this.position;
  }

  /** Fills the buffer up to the current end of the log. Resolves to false if the buffer has `maxEntries` before that end is reached. */
  async readToEnd(maxEntries: number): Promise<boolean> {
    const end = await this.#feed.readLogEnd(this.space);
    // A settled prefetch is consumed even beyond `end`, because it can be an error.
    while (this.position.number < end.number || this.#isPrefetchSettled) {
      if (this.entries.length >= maxEntries) return false;
      const next = await this.#prefetch;
      if (next === undefined || next.done === true) throw new CursorExpiredError();

      this.position = next.value;
      this.entries.push(next.value);
      this.#startPrefetch();
    }
    return true;
  }

  /** Removes the oldest entries from the buffer and returns them, by default all. */
  take(count = this.entries.length): readonly ChangeLogEntry[] {
    return this.entries.splice(0, count);
  }

  /** Stops reading until the next `open`. The buffer must be empty. */
  pause(): void {
    void this.#subscription?.return(undefined);
    this.#subscription = null;
    this.#prefetch = undefined;
    this.#isPrefetchSettled = false;
  }

  close(): void {
    this.#isClosed = true;
    void this.#subscription?.return(undefined);
  }

  #startPrefetch(): void {
    const prefetch = this.#subscription?.next();
    this.#prefetch = prefetch;
    this.#isPrefetchSettled = false;

    const onSettled = (): void => {
      if (this.#prefetch !== prefetch) return;
      this.#isPrefetchSettled = true;
      this.#options.onArrival();
    };
    prefetch?.then(onSettled, onSettled);
  }
}
