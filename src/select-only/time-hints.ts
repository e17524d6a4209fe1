import { encodeEpochTime } from '../tarantool/msgpack-extensions.js';
import type { StoredIndex } from './catalog.js';
import { compareEncodedFields, type IndexPart } from './order.js';
import type { IndexRange, IndexRanges, RangeBound } from './ranges.js';
import { AvoidableRefusalError, hasVersionAtLeast } from './session.js';
import type { TableReader } from './table-reader.js';

/*
 * Works around a defect of Tarantool. A tree index compares a hint (a short digest) of its first part before the values, and the
 * hint of a time overflows just before 1970. The times from 1969-12-31T23:59:59.000000256Z to the end of that second are misplaced:
 * they come last in the index. So an index that begins with a time is read in three spans, each of which is in order.
 * catalog/time_hints.lua does the same on the nodes.
 */

/** Creates an inclusive bound from a Unix time. */
const createTimeBound = (seconds: number, nanoseconds: number): RangeBound => ({
  value: encodeEpochTime(seconds, nanoseconds),
  isExclusive: false,
});

const lastNanosecond = 999_999_999;
/** The latest time that Tarantool supports, in the year 5,879,611. */
export const lastSecond = 185_480_451_417_600;

const earlierSpan = { low: undefined, high: createTimeBound(-1, 255) };
const misplacedSpan = { low: createTimeBound(-1, 256), high: createTimeBound(-1, lastNanosecond) };
const laterSpan = { low: createTimeBound(0, 0), high: createTimeBound(lastSecond, lastNanosecond) };

const isMisplaced = (value: Buffer | undefined, part: IndexPart): boolean =>
  compareEncodedFields(value, misplacedSpan.low.value, part) >= 0 &&
  compareEncodedFields(value, misplacedSpan.high.value, part) <= 0;

/** Returns the first part of an index if its field is a time, and undefined otherwise. */
function findLeadingTimePart({ table }: TableReader, index: StoredIndex): IndexPart | undefined {
  const [part] = index.parts;
  if (part === undefined) return undefined;
  return table.space.fields[part.field]?.type === 'datetime' ? part : undefined;
}

/** Resolves to true if an index has a misplaced time. Reads only the last row, where such a time would be. */
export async function hasMisplacedTime(reader: TableReader, index: StoredIndex): Promise<boolean> {
  const part = findLeadingTimePart(reader, index);
  if (part === undefined) return false;
  const { tuples } = await reader.select({ index: index.id, iterator: 'LE', key: [] }, 1);
  return tuples.some((lastTuple) => isMisplaced(lastTuple[part.field], part));
}

/**
 * Resolves to false if the misplaced span is empty and must be skipped. In the vinyl engine, a search with a misplaced key can crash
 * Tarantool 3.7 and later. So a vinyl index is searched there only if it has a misplaced time.
 * @throws CallRefusedError if a vinyl index has a misplaced time, and the node runs Tarantool 3.7 or later
 */
async function shouldSearchMisplacedSpan(reader: TableReader, index: StoredIndex): Promise<boolean> {
  const { engine, name } = reader.table.stored;
  if (engine !== 'vinyl') return true;

  const hasRows = await hasMisplacedTime(reader, index);
  if (hasRows && hasVersionAtLeast(reader.node, '3.7'))
    throw new AvoidableRefusalError(
      'Tarantool 3.7 and later cannot search a vinyl index with a time in the last second of 1969: filter and sort by other fields',
      { advice: `change that time in ${name}` },
    );
  return hasRows;
}

/** Splits a range into its intersections with the spans, in ascending order. Resolves to null if the range can be read as it is. */
export async function splitIntoTimeSpans(
  reader: TableReader,
  range: IndexRange,
): Promise<IndexRanges | null> {
  const { index, prefix } = range;
  const part = findLeadingTimePart(reader, index);
  if (part === undefined) return null;

  // With a prefix, all rows of the range have the same time, and so are in one span.
  if (prefix.length > 0) {
    if (!isMisplaced(prefix[0], part)) return null;
    const canHaveRows = await shouldSearchMisplacedSpan(reader, index);
    return canHaveRows ? null : [];
  }

  const includesMisplaced = await shouldSearchMisplacedSpan(reader, index);
  const spans = includesMisplaced ? [earlierSpan, misplacedSpan, laterSpan] : [earlierSpan, laterSpan];
  return spans
    .map((span) => intersect(range, { span, part }))
    .filter((intersection) => intersection !== null);
}

/** Narrows the bounds of a range to a span. Returns null if the two do not overlap. An undefined bound is open. */
function intersect(
  range: IndexRange,
  { span, part }: { span: { low: RangeBound | undefined; high: RangeBound }; part: IndexPart },
): IndexRange | null {
  const isEarlier = (a: RangeBound, b: RangeBound) => compareEncodedFields(a.value, b.value, part) < 0;

  let low = range.low ?? span.low;
  if (low !== undefined && span.low !== undefined && isEarlier(low, span.low)) low = span.low;

  let high = range.high ?? span.high;
  if (isEarlier(span.high, high)) high = span.high;

  if (low !== undefined && isEarlier(high, low)) return null;
  return { index: range.index, prefix: range.prefix, low, high };
}
