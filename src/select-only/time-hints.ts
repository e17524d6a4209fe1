/* An index that begins with a time is in order only within each of three spans: catalog/time_hints.lua has the reasons. */
import { timeBytes } from '../tarantool/extensions.js';
import type { StoredIndex } from './catalog.js';
import { compareFields, type Part } from './order.js';
import type { Bound, Range } from './ranges.js';
import { isAtLeast, Refusal } from './session.js';
import type { TableReader } from './table-reader.js';

const at = (seconds: number, nanoseconds: number): Bound => ({
  value: timeBytes(seconds, nanoseconds),
  isExclusive: false,
});

const lastNanosecond = 999_999_999;
/** Of the year 5,879,611. */
const lastSecond = 185_480_451_417_600;

const earlier = { low: undefined, high: at(-1, 255) };
const misplaced = { low: at(-1, 256), high: at(-1, lastNanosecond) };
const later = { low: at(0, 0), high: at(lastSecond, lastNanosecond) };

const isMisplaced = (value: Buffer | undefined, part: Part): boolean =>
  compareFields(value, misplaced.low.value, part) >= 0 &&
  compareFields(value, misplaced.high.value, part) <= 0;

/** The first part of an index, if it is a time. */
const timePartOf = ({ table }: TableReader, { parts: [part] }: StoredIndex): Part | undefined =>
  part && table.space.fields[part.field]?.type === 'datetime' ? part : undefined;

/** Rejects like the reader. */
export async function hasMisplacedRow(reader: TableReader, index: StoredIndex): Promise<boolean> {
  const part = timePartOf(reader, index);
  if (part === undefined) return false;
  const { tuples } = await reader.select({ index: index.id, iterator: 'LE', key: [] }, 1);
  return tuples.some((last) => isMisplaced(last[part.field], part));
}

/** Vinyl gets a misplaced key only if it has such rows. */
async function canSeekMisplaced(reader: TableReader, index: StoredIndex): Promise<boolean> {
  const { engine, name } = reader.table.stored;
  if (engine !== 'vinyl') return true;
  const hasRows = await hasMisplacedRow(reader, index);
  if (hasRows && isAtLeast(reader.node, '3.7'))
    throw new Refusal(
      `Tarantool 3.7 and later cannot search a vinyl index with a time in the last second of 1969: change it in ${name}`,
    );
  return hasRows;
}

/** Cuts a range at the spans of its index. Null if it is in order as it is. Rejects like the reader. */
export async function inSpans(reader: TableReader, range: Range): Promise<readonly Range[] | null> {
  const { index, prefix } = range;
  const part = timePartOf(reader, index);
  if (part === undefined) return null;
  if (prefix.length > 0)
    return isMisplaced(prefix[0], part) && !(await canSeekMisplaced(reader, index)) ? [] : null;
  const inner = (sign: number, own?: Bound, other?: Bound) =>
    own && (!other || sign * compareFields(own.value, other.value, part) >= 0) ? own : other;
  return ((await canSeekMisplaced(reader, index)) ? [earlier, misplaced, later] : [earlier, later])
    .map(({ low, high }) => ({
      index,
      prefix,
      low: inner(1, range.low, low),
      high: inner(-1, range.high, high),
    }))
    .filter(({ low, high }) => !low || !high || compareFields(low.value, high.value, part) <= 0);
}
