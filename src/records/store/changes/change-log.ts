import { setTimeout as delay } from 'node:timers/promises';
import { LRUCache } from 'lru-cache';
import type { Entry, Segment, SegmentRequest } from '../../protocol/changes.js';
import { beginning, CursorExpiredError, isSamePosition, type Position } from '../../query/position.js';
import { bytesOf, endOf, entriesAfter, join } from './segment.js';

/** About 3,000 changes of small rows. */
const maxRecentBytes = 2 * 2 ** 20;
const maxOlderBytes = 16 * 2 ** 20;
/** Limits of one reply: read/changes.lua. */
const blockSize = 500;
const maxReplyBytes = 2 ** 20;
/** A node that stops can wait this long for the call. */
const waitSeconds = 1;
/** The pause between two calls is 1 ms per change, up to this. Under load, one call then fetches many commits. */
const maxPauseMs = 25;
/** No log gets this long, and a node cannot look it up: from here on, Lua has integers as cdata. */
const maxNumber = 1e14;

/**
 * This gateway's copy of the change log of one space, shared by all its subscribers. One call at a time follows the end of the
 * log. Subscribers that are further behind share older segments, so the load on the leader does not grow with their number.
 */
export class ChangeLog {
  readonly #read: (request: SegmentRequest) => Promise<Segment>;
  /** Ends at the newest entry that this gateway knows. */
  #recent: Segment;
  /** By the number that they were read from. */
  readonly #older = new LRUCache<number, Segment>({
    maxSize: maxOlderBytes,
    sizeCalculation: (segment) => Math.max(1000, bytesOf(segment)),
  });
  /** A segment with another number can have rows that were erased since. */
  #erasures: number | undefined;
  readonly #reading = new Map<number, Promise<Segment>>();

  constructor(newest: Segment, read: (request: SegmentRequest) => Promise<Segment>) {
    this.#recent = newest;
    this.#erasures = newest.erasures;
    this.#read = read;
  }

  get end(): Position {
    return endOf(this.#recent);
  }

  /** Calls back whenever `end` has changed. Runs until a read rejects. */
  async follow(onChange: () => void): Promise<never> {
    for (;;) {
      const next = await this.#read({ from: this.end.number, wait: waitSeconds });
      if (!isSamePosition(next.start, this.end) || next.erasures !== this.#erasures) {
        // The log was truncated beyond this copy, restored from a backup, or erased from. Each subscriber finds out whether it can go on.
        this.#erasures = next.erasures;
        this.#older.clear();
        this.#recent = await this.#read({});
        onChange();
      } else if (next.entries.length > 0) {
        this.#recent = join(this.#recent, next, maxRecentBytes);
        onChange();
        if (next.entries.length < blockSize) await delay(Math.min(next.entries.length, maxPauseMs));
      }
    }
  }

  /** The next entries; none if there are none yet. Rejects with CursorExpiredError, and like a read. */
  async entriesAfter(position: Position): Promise<readonly Entry[]> {
    if (position === beginning) return this.entriesAfter(await this.#first());
    const { number } = position;
    if (number >= maxNumber) throw new CursorExpiredError();
    const isRecent = number >= this.#recent.start.number && number <= this.end.number;
    return entriesAfter(isRecent ? this.#recent : await this.#segmentAt(number), position);
  }

  /** Never from the cache: a shard withdraws its first entry when its last bucket leaves. */
  async #first(): Promise<Position> {
    this.#older.delete(0);
    const { start } = await this.#segmentFrom(0, 0);
    if (start.number !== 1) throw new CursorExpiredError();
    return start;
  }

  /** Tries the block of the number first, which other positions share. With large rows, that ends too soon. */
  async #segmentAt(number: number): Promise<Segment> {
    if (number <= this.end.number) {
      const block = await this.#segmentFrom(number - (number % blockSize), number);
      if (number < endOf(block).number) return block;
    }
    return this.#segmentFrom(number, number);
  }

  /** Reads a segment again if it ends too soon because the log was shorter then. */
  async #segmentFrom(from: number, needed: number): Promise<Segment> {
    const known = this.#older.get(from);
    if (known !== undefined && (needed < endOf(known).number || bytesOf(known) > maxReplyBytes)) return known;
    const reading = this.#reading.get(from) ?? this.#read({ from }).finally(() => this.#reading.delete(from));
    this.#reading.set(from, reading);
    const segment = await reading;
    if (segment.erasures === this.#erasures) this.#older.set(from, segment);
    return segment;
  }
}
