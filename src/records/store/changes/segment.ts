import type { Entry, Segment } from '../../protocol/changes.js';
import { CursorExpiredError, isSamePosition, type Position } from '../../query/position.js';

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
