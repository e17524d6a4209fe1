import { Row } from '../../records/model/row.js';
import type { FileRow } from '../read/row-file.js';
import type { Plan } from './plan.js';

/** An entry of changes/log.lua without its rows and the name of its space: position, kind, transaction and author. */
const entryOverheadBytes = 45;

/** Roughly as MessagePack has it. A generated value counts like a number. */
function estimateValueBytes(value: unknown): number {
  if (typeof value === 'string') return Buffer.byteLength(value) + 2;
  return typeof value === 'boolean' ? 1 : 4;
}

/** Estimates the entry that a row gets in the change log. That of an update has the row twice. */
export function estimateChangeBytes({ space }: Plan, { values }: FileRow, stored: Row | null): number {
  let bytes = entryOverheadBytes + space.name.length;
  for (const field of space.fields) {
    const previous = stored === null ? undefined : Row.raw(stored, field);
    bytes += estimateValueBytes(values[field.index] ?? previous ?? field.default);
    if (stored !== null) bytes += estimateValueBytes(previous);
  }
  return bytes;
}
