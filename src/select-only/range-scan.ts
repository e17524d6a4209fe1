/* Reads a range in batches. Each continues after the key of the last row, so concurrent writes neither skip nor repeat other rows. */
import { nil, type Tuple } from '../tarantool/msgpack.js';
import { comparatorOf, compareFields } from './order.js';
import { isUniqueKey, type Bound, type Range } from './ranges.js';
import { isAtLeast, Refusal } from './session.js';
import type { Batch, Search, TableReader } from './table-reader.js';
import { equalIteratorOf } from './table.js';
import { hasMisplacedRow, inSpans } from './time-hints.js';

export interface RangeScan extends Range {
  readonly descending: boolean;
  /** A position in the range: the fields of the index and of the primary key. */
  readonly after: Tuple | null;
  /** The size of the first batch. */
  readonly wanted: number;
  readonly isSpan?: boolean;
}

/** Rejects like the reader. */
export async function* scanRange(reader: TableReader, scan: RangeScan): AsyncGenerator<Tuple> {
  const { descending, after } = scan;
  const spans = await inSpans(reader, scan);
  if (spans === null) {
    yield* scanBatches(reader, scan);
    return;
  }
  for (const span of descending ? spans.toReversed() : spans) {
    const distance = after === null ? -1 : (descending ? -1 : 1) * placeOf(span, after);
    if (distance <= 0)
      yield* scanBatches(reader, { ...scan, ...span, isSpan: true, after: distance < 0 ? null : after });
  }
}

async function* scanBatches(reader: TableReader, first: RangeScan): AsyncGenerator<Tuple> {
  for (let scan = first; ;) {
    const { tuples, isLast } = await (scan.after === null
      ? selectFirst(reader, scan)
      : selectAfter(reader, scan, scan.after));
    for (const [at, tuple] of tuples.entries()) {
      if (isBeyond(scan, tuple)) {
        reader.discard(tuples.length - at - 1);
        return;
      }
      if (reader.covers(tuple)) yield tuple;
    }
    if (isLast) return;
    scan = { ...scan, after: tuples.at(-1) ?? scan.after, wanted: 4 * scan.wanted };
  }
}

/** Where EQ misses rows, REQ has them all if they are few. GE also reads rows after the range. */
async function selectFirst(reader: TableReader, scan: RangeScan): Promise<Batch> {
  const start = startOf(scan);
  if (start.iterator !== 'EQ' || start.key.length === 0 || equalIteratorOf(reader.table, scan.index) === 'EQ')
    return reader.select(start, scan.wanted);
  const { tuples, isLast } = await reader.select({ ...start, iterator: 'REQ' }, scan.wanted);
  if (isLast) return { tuples: tuples.toReversed(), isLast };
  return reader.select({ ...start, iterator: 'GE' }, scan.wanted);
}

function startOf({ index, prefix, low, high, descending }: RangeScan): Search {
  if (index.kind === 'hash')
    return { index: index.id, iterator: prefix.length > 0 ? 'EQ' : 'ALL', key: prefix };
  const bound = descending ? high : low;
  if (bound === undefined) return { index: index.id, iterator: descending ? 'REQ' : 'EQ', key: prefix };
  const iterator = `${descending ? 'L' : 'G'}${bound.isExclusive ? 'T' : 'E'}` as const;
  return { index: index.id, iterator, key: [...prefix, bound.value] };
}

/** Negative below the bounds of a range, positive above them. */
function placeOf({ index, prefix, low, high }: Range, tuple: Tuple): number {
  const part = index.parts[prefix.length];
  const isOutside = (bound: Bound | undefined, sign: number): boolean => {
    if (part === undefined || bound === undefined) return false;
    const difference = compareFields(tuple[part.field], bound.value, part);
    return difference === 0 ? bound.isExclusive : sign * difference > 0;
  };
  return isOutside(low, -1) ? -1 : Number(isOutside(high, 1));
}

/** The row that follows a span of time-hints.ts can be on either side of it. */
function isBeyond(scan: RangeScan, tuple: Tuple): boolean {
  const { index, prefix, descending } = scan;
  const hasPrefix = index.parts.every(
    (part, at) => at >= prefix.length || compareFields(tuple[part.field], prefix[at], part) === 0,
  );
  const place = placeOf(scan, tuple);
  return !hasPrefix || (scan.isSpan ? place !== 0 : place === (descending ? -1 : 1));
}

async function selectAfter(reader: TableReader, scan: RangeScan, after: Tuple): Promise<Batch> {
  const { index, descending, wanted } = scan;
  const key = index.parts.map(({ field }) => after[field] ?? nil);
  const from = { index: index.id, iterator: descending ? 'LE' : 'GE', key } as const;
  if (!isUniqueKey(index, key)) {
    // In memtx, `after` searches without hints.
    const isMisled = reader.table.stored.engine === 'memtx' && (await hasMisplacedRow(reader, index));
    if (isAtLeast(reader.node, '2.11') && !isMisled) return reader.select({ ...from, after }, wanted);
    return selectByOffset(reader, scan, { ...from, after });
  }
  const batch = await reader.select({ ...from, iterator: descending ? 'LT' : 'GT' }, wanted);
  // A hash index has nothing after a key that it lacks, which would look like the end of the list.
  if (
    index.kind === 'hash' &&
    batch.tuples.length === 0 &&
    (await reader.select({ ...from, iterator: 'EQ' }, 1)).isLast
  )
    throw new Refusal(
      `The hash index of ${reader.table.space.name} cannot continue after a removed row: start the list again`,
    );
  return batch;
}

/** This many rows before the position can be added or removed between two requests without a need to repeat them. */
const maxOverlap = 32;

/**
 * Without the option `after` of Tarantool 2.11, only an offset leads into rows with equal keys. Writes shift offsets, so the batch must begin with a row
 * that is not after the position. Otherwise it is returned empty, to be repeated.
 */
async function selectByOffset(
  reader: TableReader,
  scan: RangeScan,
  { after, ...from }: Search & { after: Tuple },
): Promise<Batch> {
  const [byIndex, byKey] = [
    comparatorOf(scan.index.parts, scan),
    comparatorOf(reader.table.primary.parts, scan),
  ];
  const isPassed = (tuple: Tuple): boolean => byIndex(tuple, after) === 0 && byKey(tuple, after) <= 0;
  const passed = await reader.countWhile(from, isPassed);
  const overlap = Math.min(maxOverlap, reader.batchRows >> 1);
  const offset = Math.max(0, passed - overlap);
  const { tuples, isLast } = await reader.select({ ...from, offset }, scan.wanted + overlap);
  if (offset > 0 && !tuples.some(isPassed)) return { tuples: [], isLast: false };
  return { tuples: tuples.filter((tuple) => !isPassed(tuple)), isLast };
}
