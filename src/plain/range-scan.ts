/* Reads a range in batches. Each continues after the key of the last row, so concurrent writes neither skip nor repeat other rows. */
import { nil, type Tuple } from '../tarantool/msgpack.js';
import { comparatorOf, compareFields } from './order.js';
import { isUniqueKey, type Range } from './ranges.js';
import { isAtLeast, Refusal } from './session.js';
import type { Batch, Search, TableReader } from './table-reader.js';

export interface RangeScan extends Range {
  readonly descending: boolean;
  /** A position in the range: the fields of the index and of the primary key. */
  readonly after: Tuple | null;
  /** The size of the first batch. */
  readonly wanted: number;
}

/** Rejects like the reader. */
export async function* scanRange(reader: TableReader, first: RangeScan): AsyncGenerator<Tuple> {
  for (let scan = first; ;) {
    const { tuples, isLast } = await (scan.after === null
      ? reader.select(startOf(scan), scan.wanted)
      : selectAfter(reader, scan, scan.after));
    for (const tuple of tuples) {
      if (isBeyond(scan, tuple)) return;
      if (reader.covers(tuple)) yield tuple;
    }
    if (isLast) return;
    scan = { ...scan, after: tuples.at(-1) ?? scan.after, wanted: 4 * scan.wanted };
  }
}

function startOf({ index, prefix, low, high, descending }: RangeScan): Search {
  if (index.kind === 'hash')
    return { index: index.id, iterator: prefix.length > 0 ? 'EQ' : 'ALL', key: prefix };
  const bound = descending ? high : low;
  if (bound === undefined) return { index: index.id, iterator: descending ? 'REQ' : 'EQ', key: prefix };
  const iterator = `${descending ? 'L' : 'G'}${bound.isExclusive ? 'T' : 'E'}` as const;
  return { index: index.id, iterator, key: [...prefix, bound.value] };
}

function isBeyond({ index, prefix, low, high, descending }: RangeScan, tuple: Tuple): boolean {
  const end = descending ? low : high;
  return index.parts.some((part, at) => {
    if (at < prefix.length) return compareFields(tuple[part.field], prefix[at], part) !== 0;
    if (at > prefix.length || end === undefined) return false;
    const difference = compareFields(tuple[part.field], end.value, part);
    return difference === 0 ? end.isExclusive : difference < 0 === descending;
  });
}

async function selectAfter(reader: TableReader, scan: RangeScan, after: Tuple): Promise<Batch> {
  const { index, descending, wanted } = scan;
  const key = index.parts.map(({ field }) => after[field] ?? nil);
  const ties = { index: index.id, iterator: descending ? 'REQ' : 'EQ', key } as const;
  if (!isUniqueKey(index, key)) {
    if (isAtLeast(reader.node, '2.11'))
      return reader.select({ ...ties, iterator: descending ? 'LE' : 'GE', after }, wanted);
    const { tuples, isLast } = await selectTiesAfter(reader, { ...ties, after }, wanted);
    if (tuples.length > 0 || !isLast) return { tuples, isLast: false };
  }
  const batch = await reader.select({ ...ties, iterator: descending ? 'LT' : 'GT' }, wanted);
  // A hash index has nothing after a key that it lacks, which would look like the end of the list.
  if (index.kind === 'hash' && batch.tuples.length === 0 && (await reader.select(ties, 1)).isLast)
    throw new Refusal(
      `The hash index of ${reader.table.space.name} cannot continue after a removed row: start the list again`,
    );
  return batch;
}

/** This many rows before the position can be added or removed between two requests without a need to repeat them. */
const maxOverlap = 32;

/**
 * Before Tarantool 2.11, only an offset leads into rows with equal keys. Writes shift offsets, so the batch must begin with a row
 * that is not after the position. Otherwise it is returned empty, to be repeated.
 */
async function selectTiesAfter(
  reader: TableReader,
  { after, ...ties }: Search & { after: Tuple },
  wanted: number,
): Promise<Batch> {
  const compare = comparatorOf(reader.table.primary.parts, { descending: ties.iterator === 'REQ' });
  const isPassed = (tuple: Tuple): boolean => compare(tuple, after) <= 0;
  const passed = await reader.countWhile(ties, isPassed);
  const overlap = Math.min(maxOverlap, reader.batchRows >> 1);
  const offset = Math.max(0, passed - overlap);
  const { tuples, isLast } = await reader.select({ ...ties, offset }, wanted + overlap);
  if (offset > 0 && !tuples.some(isPassed)) return { tuples: [], isLast: false };
  return { tuples: tuples.filter((tuple) => !isPassed(tuple)), isLast };
}
