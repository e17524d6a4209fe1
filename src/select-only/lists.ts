import { getRowClass } from '../records/model/row.js';
import type { Space } from '../records/model/space.js';
import type { ScanRequest } from '../records/protocol/reads.js';
import { createRowMatcher, type RowFilter } from '../records/query/filter.js';
import { encodeValue, type EncodedTuple } from '../tarantool/msgpack.js';
import { readBucketId } from './buckets.js';
import { findNarrowestRanges } from './index-choice.js';
import { readAllIfFew, scanDistinctTuples, scanRangesInSequence } from './many-ranges.js';
import { createTupleComparator } from './order.js';
import { scanRange, type RangeScan } from './range-scan.js';
import { createFullRange, estimateNarrowness, type IndexRange, type IndexRanges } from './ranges.js';
import {
  findOrderedRanges,
  listNamedOrderFields,
  listSortKeyFields,
  needsSorting,
  prefixToTuple,
  sortKeyToTuple,
} from './scan-order.js';
import { AvoidableRefusalError, CallRefusedError } from './session.js';
import { readSortedPage } from './sorted-list.js';
import { expandSpellings } from './spellings.js';
import type { TableReader } from './table-reader.js';
import { formatCreateIndex, listOrderingParts } from './table.js';
import { toWireRow } from './wire.js';

/*
 * Reads pages and counts with SELECT requests alone. Ranges of an index supply candidate rows, and the gateway tests each candidate
 * against the filter. For a scan (a request for a page), two sets of ranges compete: the narrowest ranges have the fewest candidates, and
 * the ordered ranges yield their candidates in the requested order. All functions reject if the reader fails or reaches a limit.
 *
 * From Tarantool 3.3 on, a count without a filter has no limit in a tree index of memtx.
 *
 * A collation matches fewer spellings here than on a node with the Lua role. A filter on an indexed field tells ’ from ', and a claim
 * ignores case and accents only in Latin, Greek and Cyrillic letters.
 */

/**
 * The gateway reads and sorts all rows of the narrowest ranges if they are at most this many rows, or fill at most this many pages. With
 * more rows, the ordered ranges are likely to fill a page sooner.
 */
const sortLimits = { rows: 2_000, pages: 3 };

export async function readPageTuples(
  reader: TableReader,
  scan: ScanRequest,
): Promise<readonly EncodedTuple[]> {
  const matches = createTupleMatcher(reader.table.space, scan.filter);
  reader.setLimitFor(scan.filter);

  const page: EncodedTuple[] = [];
  for await (const tuple of scanCandidates(reader, scan, matches)) {
    if (!matches(tuple)) continue;
    page.push(tuple);
    if (page.length === scan.limit) break;
  }
  return page;
}

/** Yields all rows that match a filter, in no particular order. */
export async function* scanMatchingTuples(
  reader: TableReader,
  filter: RowFilter,
): AsyncGenerator<EncodedTuple> {
  const matches = createTupleMatcher(reader.table.space, filter);
  reader.setLimitFor(filter);

  const ranges = findNarrowestRanges(reader.table, await expandSpellings(reader, filter));
  for await (const tuple of scanDistinctTuples(reader, ranges)) {
    if (matches(tuple)) yield tuple;
  }
}

export async function countMatchingTuples(reader: TableReader, filter: RowFilter): Promise<number> {
  if (isEmptyFilter(filter)) return countAllTuples(reader);
  let count = 0;
  for await (const _ of scanMatchingTuples(reader, filter)) count += 1;
  return count;
}

/** Counts by probing offsets, without fetching all rows. */
async function countAllTuples(reader: TableReader): Promise<number> {
  const { space, indexes } = reader.table;
  if (reader.buckets === null || space.bucketField === null)
    return reader.countWhile({ index: 0, iterator: 'ALL', key: [] }, () => true);

  const bucketField = space.bucketField.index;
  const bucketIndex = indexes.find(({ kind, parts }) => kind === 'tree' && parts[0]?.field === bucketField);
  if (bucketIndex === undefined)
    throw new CallRefusedError(
      `A count needs a tree index: run ${formatCreateIndex(space, [space.bucketField])}`,
    );

  // On a shard, each range of buckets is counted separately, so that the rows of buckets that arrive or leave do not shift the offsets.
  let count = 0;
  for (const { first, last } of reader.buckets.ranges) {
    const search = { index: bucketIndex.id, iterator: 'GE', key: [encodeValue(first)] } as const;
    count += await reader.countWhile(search, (tuple) => readBucketId(tuple, bucketField) <= last);
  }
  return count;
}

function createTupleMatcher(space: Space, filter: RowFilter): (tuple: EncodedTuple) => boolean {
  if (isEmptyFilter(filter)) return () => true;
  const matches = createRowMatcher(space, filter);
  const Row = getRowClass(space);
  return (tuple) => matches(new Row(toWireRow(space, tuple)));
}

/** True if the filter has no condition. An empty `$or` or `$not` is a condition, which no row meets. */
function isEmptyFilter(filter: RowFilter): boolean {
  return Object.entries(filter).every(([key, conditions]) => {
    const isField = !key.startsWith('$');
    return (isField || key === '$and') && Object.keys(conditions).length === 0;
  });
}

/** Yields the rows between the cursors that can match, in the order of the scan. */
async function* scanCandidates(
  reader: TableReader,
  requestedScan: ScanRequest,
  matches: (tuple: EncodedTuple) => boolean,
): AsyncGenerator<EncodedTuple> {
  const { table } = reader;
  const scan = { ...requestedScan, filter: await expandSpellings(reader, requestedScan.filter) };
  const narrowestRanges = findNarrowestRanges(table, scan.filter);
  if (narrowestRanges.length === 0) return;

  const orderedRanges = findOrderedRanges(table, scan);
  // With a collation, one string of the filter can match several spellings, such as "I" and "ı", which an index keeps apart. An index
  // that has the right order for the requested filter then has that order only within each spelling, so the gateway must sort.
  const isSplitBySpellings =
    orderedRanges === undefined && findOrderedRanges(table, requestedScan) !== undefined;

  if (isSplitBySpellings || needsSorting(table, scan, orderedRanges)) {
    const fields = listNamedOrderFields(table.space, scan);
    const cursors = cursorsToTuples(scan, { space: table.space, range: createFullRange(table.primary) });
    yield* await readSortedPage(reader, { scan, fields, ...cursors, narrowestRanges, matches });
  } else if (orderedRanges !== undefined || estimateNarrowness(narrowestRanges) > 0) {
    yield* scanInIndexOrder(reader, scan, { orderedRanges, narrowestRanges });
  } else {
    // The scan is ordered by a primary key whose index is a hash, and no index narrows the filter.
    yield* scanPrimaryHash(reader, scan);
  }
}

/** Scans a primary index that is a hash. Its order is arbitrary, so it cannot be reversed, bounded by `before`, or merged across shards. */
function scanPrimaryHash(reader: TableReader, scan: ScanRequest): AsyncGenerator<EncodedTuple> {
  const { space, primary } = reader.table;
  if (scan.descending || scan.before !== null || reader.buckets !== null) throw createNeedsTreeError(space);

  const range = createFullRange(primary);
  const after = scan.after && sortKeyToTuple(scan.after, { fields: space.key, range });
  return scanRange(reader, { ...range, descending: false, after, batchSize: scan.limit });
}

/**
 * Sorts the rows of the narrowest ranges if they are few, and scans the ordered ranges otherwise. `orderedRanges` is undefined if
 * the scan is ordered by a primary key whose index is a hash.
 */
async function* scanInIndexOrder(
  reader: TableReader,
  scan: ScanRequest,
  {
    orderedRanges,
    narrowestRanges,
  }: { orderedRanges: IndexRanges | undefined; narrowestRanges: IndexRanges },
): AsyncGenerator<EncodedTuple> {
  const { table } = reader;
  const range = orderedRanges?.[0] ?? createFullRange(table.primary);
  const { after, before } = cursorsToTuples(scan, { space: table.space, range });
  const compare = createTupleComparator(listOrderingParts(table, range.index), scan);

  const isWorthSorting =
    orderedRanges === undefined || estimateNarrowness(orderedRanges) < estimateNarrowness(narrowestRanges);
  const maxRows = Math.max(sortLimits.rows, sortLimits.pages * scan.limit);
  const fewTuples = isWorthSorting ? await readAllIfFew(reader, narrowestRanges, maxRows) : null;

  let tuples: Iterable<EncodedTuple> | AsyncIterable<EncodedTuple>;
  if (fewTuples !== null) {
    tuples = fewTuples.toSorted(compare).filter((tuple) => after === null || compare(tuple, after) > 0);
  } else if (orderedRanges !== undefined) {
    tuples = scanOrderedRanges(reader, orderedRanges, { ...scan, after });
  } else {
    throw createNeedsTreeError(table.space);
  }

  for await (const tuple of tuples) {
    if (before !== null && compare(tuple, before) >= 0) return;
    yield tuple;
  }
}

/** Scans ranges in the direction of the scan. Skips the ranges before the cursor `after`, and starts inside the range that has it. */
function scanOrderedRanges(
  reader: TableReader,
  ranges: IndexRanges,
  { descending, limit, after }: Pick<ScanRequest, 'descending' | 'limit'> & { after: EncodedTuple | null },
): AsyncGenerator<EncodedTuple> {
  const rangesInScanOrder = descending ? ranges.toReversed() : ranges;
  const scans = rangesInScanOrder.flatMap((range): RangeScan[] => {
    const wholeRange = { ...range, descending, after: null, batchSize: limit };
    if (after === null) return [wholeRange];

    const prefixParts = range.index.parts.slice(0, range.prefix.length);
    const comparePrefixes = createTupleComparator(prefixParts, { descending });
    // The prefix of a range has the values of the first index parts, which all its rows share.
    const comparison = comparePrefixes(prefixToTuple(range), after);
    if (comparison < 0) return [];
    return comparison === 0 ? [{ ...wholeRange, after }] : [wholeRange];
  });
  return scanRangesInSequence(reader, scans);
}

/** Converts the cursors of a scan to tuples that can be compared with the rows of a range. An absent cursor stays null. */
function cursorsToTuples(
  scan: ScanRequest,
  { space, range }: { space: Space; range: IndexRange },
): { after: EncodedTuple | null; before: EncodedTuple | null } {
  const fields = listSortKeyFields(space, scan);
  return {
    after: scan.after ? sortKeyToTuple(scan.after, { fields, range }) : null,
    before: scan.before ? sortKeyToTuple(scan.before, { fields, range }) : null,
  };
}

const createNeedsTreeError = (space: Space): CallRefusedError =>
  new AvoidableRefusalError(`This order of ${space.name} needs a tree index: choose another order`, {
    advice: `run ${formatCreateIndex(space, space.key)}`,
  });
