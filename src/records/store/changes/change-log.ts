import { setTimeout as delay } from 'node:timers/promises';
import { LRUCache } from 'lru-cache';
import type { ChangeLogEntry, ChangeLogSegment, SegmentRequest } from '../../protocol/changes.js';
import {
  logBeginning,
  CursorExpiredError,
  isSamePosition,
  type ChangeLogPosition,
} from '../../query/position.js';
import { countSegmentBytes, getBatchAfter, getSegmentEnd, joinSegments } from './segment.js';

/** The memory for the newest entries: about 3,000 changes of small rows. */
const maxRecentBytes = 2 * 2 ** 20;
/** The memory for the cache of older segments. */
const maxOlderBytes = 16 * 2 ** 20;
/** The size with which a small or empty segment counts in the cache. */
const minSegmentBytes = 1000;
/** The limits of one reply of a node (read/changes.lua). */
export const replyLimits = { entries: 500, bytes: 2 ** 20 };
/** How long a node holds a call while it has no new entry. The shutdown of a node can be delayed by as much. */
export const longPollSeconds = 1;
/** The pause between two calls is 1 ms per change, up to this limit. Under load, one call then fetches many commits. */
const maxPauseMs = 25;
/** Cursors from this number on are refused. No log gets this long, and a node would decode the number as cdata and fail to look it up. */
const maxEntryNumber = 1e14;

/**
 * This gateway's copy of the change log of one space, shared by all its subscribers. The copy consists of segments: contiguous runs
 * of numbered entries. One call at a time follows the end of the log. Subscribers that are further behind share cached segments, so
 * the load on the leader does not grow with their number.
 */
export class ChangeLog {
  readonly #read: (request: SegmentRequest) => Promise<ChangeLogSegment>;
  /** The segment that ends at the newest entry that this gateway knows. */
  #recent: ChangeLogSegment;
  /** The cached older segments, by the entry number from which they were read. */
  readonly #olderSegments = new LRUCache<number, ChangeLogSegment>({
    maxSize: maxOlderBytes,
    sizeCalculation: (segment) => Math.max(minSegmentBytes, countSegmentBytes(segment)),
  });
  /**
   * The node's counter of erasures, by which an operator deletes rows from the log. A segment that was read with another value of
   * the counter can still contain such rows, and is not cached.
   */
  #erasures: number | undefined;
  /** The reads of older segments in flight, by the entry number from which they read. */
  readonly #readsInFlight = new Map<number, Promise<ChangeLogSegment>>();

  constructor(newest: ChangeLogSegment, read: (request: SegmentRequest) => Promise<ChangeLogSegment>) {
    this.#recent = newest;
    this.#erasures = newest.erasures;
    this.#read = read;
  }

  get end(): ChangeLogPosition {
    return getSegmentEnd(this.#recent);
  }

  /** Polls for new entries, and calls back whenever `end` has changed. Runs until a read rejects. */
  async follow(onChange: () => void): Promise<never> {
    for (;;) {
      const next = await this.#read({ from: this.end.number, wait: longPollSeconds });
      const continuesCopy = isSamePosition(next.start, this.end) && next.erasures === this.#erasures;

      if (!continuesCopy) {
        // The log was truncated beyond this copy or restored from a backup, or rows were erased. The copy starts over at the end of
        // the log, and each subscriber finds out with its next read whether it can go on.
        this.#erasures = next.erasures;
        this.#olderSegments.clear();
        // A request without `from` reads at the end of the log.
        this.#recent = await this.#read({});
        onChange();
      } else if (next.entries.length > 0) {
        this.#recent = joinSegments(this.#recent, next, maxRecentBytes);
        onChange();
        const isReplyFull = next.entries.length >= replyLimits.entries;
        if (!isReplyFull) await delay(Math.min(next.entries.length, maxPauseMs));
      }
    }
  }

  /** Resolves to the next batch of entries, which is empty at the end of the log. Rejects with CursorExpiredError, and if a read fails. */
  async readEntriesAfter(position: ChangeLogPosition): Promise<readonly ChangeLogEntry[]> {
    if (position === logBeginning) return this.readEntriesAfter(await this.#readFirstPosition());
    const { number } = position;
    if (number >= maxEntryNumber) throw new CursorExpiredError();

    const isRecent = number >= this.#recent.start.number && number <= this.end.number;
    const segment = isRecent ? this.#recent : await this.#loadSegmentContaining(number);
    return getBatchAfter(segment, position);
  }

  /** Reads the position of entry 1. Rejects with CursorExpiredError if the log no longer has it. */
  async #readFirstPosition(): Promise<ChangeLogPosition> {
    // The cache can be stale: a shard withdraws its first entry when its last bucket leaves.
    this.#olderSegments.delete(0);
    const { start } = await this.#loadSegment({ from: 0, neededAfter: 0 });
    if (start.number !== 1) throw new CursorExpiredError();
    return start;
  }

  async #loadSegmentContaining(number: number): Promise<ChangeLogSegment> {
    if (number <= this.end.number) {
      // Subscribers at nearby positions share a segment that starts at a round number. With large rows, that segment can end before
      // `number`, because a reply has a limit of bytes.
      const alignedNumber = number - (number % replyLimits.entries);
      const alignedSegment = await this.#loadSegment({ from: alignedNumber, neededAfter: number });
      if (number < getSegmentEnd(alignedSegment).number) return alignedSegment;
    }
    return this.#loadSegment({ from: number, neededAfter: number });
  }

  /**
   * Returns the segment that starts at `from`. The cached segment is used if it has an entry after `neededAfter`, or if it already
   * fills a reply, so that another read would return no more entries.
   */
  async #loadSegment({
    from,
    neededAfter,
  }: {
    from: number;
    neededAfter: number;
  }): Promise<ChangeLogSegment> {
    const cachedSegment = this.#olderSegments.get(from);
    if (cachedSegment !== undefined) {
      if (neededAfter < getSegmentEnd(cachedSegment).number) return cachedSegment;
      const fillsReply = countSegmentBytes(cachedSegment) > replyLimits.bytes;
      if (fillsReply) return cachedSegment;
    }

    const reading = this.#readsInFlight.getOrInsertComputed(from, () =>
      this.#read({ from }).finally(() => this.#readsInFlight.delete(from)),
    );
    const segment = await reading;
    if (segment.erasures === this.#erasures) this.#olderSegments.set(from, segment);
    return segment;
  }
}
