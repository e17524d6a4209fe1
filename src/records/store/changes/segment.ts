import type { Row } from '../../model/row.js';
import { CursorExpiredError, isSamePosition, type Position } from '../../query/position.js';

/** An entry of the change log. Without a row or a link, it is a reset: the space has changed in a way that is not recorded. */
export interface Entry extends Position {
  readonly previous: Row | null;
  readonly row: Row | null;
  /** A bucket has moved: the later entries come after this number in the log of that shard. */
  readonly link?: { readonly shard: string; readonly number: number };
  /** An estimate of its memory. */
  readonly bytes: number;
}

/** A part of a change log: all entries from after `start` up to the last one. */
export interface Segment {
  readonly start: Position;
  readonly entries: readonly Entry[];
}

export const endOf = ({ start, entries }: Segment): Position => entries.at(-1) ?? start;

export const bytesOf = ({ entries }: Segment): number => entries.reduce((sum, { bytes }) => sum + bytes, 0);

/** What a subscriber holds while its client reads slowly. */
const batchLimits = { entries: 50, bytes: 256 * 2 ** 10 };

/** The next batch of entries; empty at the end. @throws CursorExpiredError if the segment does not have the position */
export function entriesAfter({ start, entries }: Segment, position: Position): readonly Entry[] {
  // Most subscribers are near the end.
  const index = entries.findLastIndex(({ number }) => number <= position.number);
  if (!isSamePosition(entries[index] ?? start, position)) throw new CursorExpiredError();
  let bytes = 0;
  return entries.slice(index + 1, index + 1 + batchLimits.entries).filter((entry) => {
    bytes += entry.bytes;
    return bytes - entry.bytes < batchLimits.bytes;
  });
}

/** Joins two adjacent segments, and drops the oldest entries of the first that exceed `maxBytes`. */
export function join(first: Segment, second: Segment, maxBytes: number): Segment {
  let bytes = bytesOf(second);
  const dropped = first.entries.findLastIndex((entry) => (bytes += entry.bytes) > maxBytes);
  return {
    start: first.entries[dropped] ?? first.start,
    entries: first.entries.slice(dropped + 1).concat(second.entries),
  };
}
