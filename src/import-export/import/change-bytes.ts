import { Row } from '../../records/model/row.js';
import type { FileRow } from '../read/row-file.js';
import type { ImportPlan } from './plan.js';

/** The size of the fixed parts of an entry in the change log (changes/log.lua): position, kind, transaction and author. */
const entryOverheadBytes = 45;

/** Estimates the size of a value in MessagePack. A missing value, which the database may generate, counts like a number. */
function estimateValueBytes(value: unknown): number {
  const stringHeaderBytes = 2;
  const typicalNumberBytes = 4;
  if (typeof value === 'string') return Buffer.byteLength(value) + stringHeaderBytes;
  return typeof value === 'boolean' ? 1 : typicalNumberBytes;
}

/**
 * Estimates how many bytes an imported row adds to the database's change log. `stored` is the row that it updates, or null for a new
 * row. The entry of an update has both the old and the new values.
 */
export function estimateChangeBytes({ space }: ImportPlan, { values }: FileRow, stored: Row | null): number {
  let bytes = entryOverheadBytes + space.name.length;
  for (const field of space.fields) {
    const oldValue = stored === null ? undefined : Row.raw(stored, field);
    const newValue = values[field.index] ?? oldValue ?? field.default;
    bytes += estimateValueBytes(newValue);
    if (stored !== null) bytes += estimateValueBytes(oldValue);
  }
  return bytes;
}
