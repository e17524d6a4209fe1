import type { ChangeLogEntry, ChangeLogSegment } from '../../protocol/changes.js';
import { CursorExpiredError, isSamePosition, type ChangeLogPosition } from '../../query/position.js';

/* A segment is a contiguous part of a change log: the `entries` that follow the position `start`, oldest first. */

export const getSegmentEnd = ({ start, entries }: ChangeLogSegment): ChangeLogPosition =>
  entries.at(-1) ?? start;

export const countSegmentBytes = ({ entries }: ChangeLogSegment): number =>
  entries.reduce((sum, { bytes }) => sum + bytes, 0);

/** Limits on the batch that a subscriber holds in memory while its client reads slowly. The last entry may exceed the bytes. */
const batchLimits = { entries: 50, bytes: 256 * 2 ** 10 };

/**
 * Returns the batch of entries that follows a position. The batch is empty at the end of the segment.
 * @throws CursorExpiredError if the segment does not have the position
 */
export function getBatchAfter(
  { start, entries }: ChangeLogSegment,
  position: ChangeLogPosition,
): readonly ChangeLogEntry[] {
  // Searches backwards, because most subscribers are near the end.
  const index = entries.findLastIndex(({ number }) => number <= position.number);
  if (!isSamePosition(entries[index] ?? start, position)) throw new CursorExpiredError();

  const candidates = entries.slice(index + 1, index + 1 + batchLimits.entries);
  const batch: ChangeLogEntry[] = [];
  let bytes = 0;
  for (const entry of candidates) {
    batch.push(entry);
    bytes += entry.bytes;
    if (bytes >= batchLimits.bytes) break;
  }
  return batch;
}

/** Joins two adjacent segments. Keeps all of `newer`, and as many of the last entries of `older` as then fit into `maxBytes`. */
export function joinSegments(
  older: ChangeLogSegment,
  newer: ChangeLogSegment,
  maxBytes: number,
): ChangeLogSegment {
  let bytes = countSegmentBytes(newer);
  // -1 if all entries fit.
  const lastDroppedIndex = older.entries.findLastIndex((entry) => {
    bytes += entry.bytes;
    return bytes > maxBytes;
  });
  return {
    start: older.entries[lastDroppedIndex] ?? older.start,
    entries: older.entries.slice(lastDroppedIndex + 1).concat(newer.entries),
  };
}
