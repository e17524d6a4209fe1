import { nil, type EncodedTuple } from '../tarantool/msgpack.js';
import { compareEncodedFields, createTupleComparator } from './order.js';
import { isUniqueKey, type IndexRange } from './ranges.js';
import { AvoidableRefusalError, hasVersionAtLeast } from './session.js';
import type { IndexSearch, TableReader, TupleBatch } from './table-reader.js';
import { chooseEqualityIterator } from './table.js';
import { hasMisplacedTime, splitIntoTimeSpans } from './time-hints.js';

/*
 * Reads an index range: the rows whose first index parts equal `prefix`, and whose next part is between `low` and `high`. Each batch
 * continues after the last row of the previous batch, so concurrent writes neither skip nor repeat other rows. A SELECT has a start
 * key but no end key, so the gateway detects the end of the range. The iterators EQ, GE and GT go forwards; REQ, LE and LT go backwards.
 */

export interface RangeScan extends IndexRange {
  readonly descending: boolean;
  /** The row after which the scan starts, with at least the fields of the index and of the primary key. Null scans the whole range. */
  readonly after: EncodedTuple | null;
  /** The number of rows to request next. */
  readonly batchSize: number;
  /** True if the range is one of the spans into which a range of times was split: see `scanRange`. */
  readonly isTimeSpan?: boolean;
}

/** Batches grow, so that a long scan needs few requests. */
const batchGrowthFactor = 4;

/** Yields the rows of a range. Rejects if the reader fails or reaches a limit. */
export async function* scanRange(reader: TableReader, scan: RangeScan): AsyncGenerator<EncodedTuple> {
  // Tarantool keeps some times out of order, so an index of times is read in spans, each of which is in order (time-hints.ts).
  const spans = await splitIntoTimeSpans(reader, scan);
  if (spans === null) {
    yield* scanBatches(reader, scan);
    return;
  }

  const { descending, after } = scan;
  for (const span of descending ? spans.toReversed() : spans) {
    const spanScan = { ...scan, ...span, isTimeSpan: true };
    const cursorLocation = after === null ? 'before' : locateTuple(spanScan, after);
    if (cursorLocation === 'before') yield* scanBatches(reader, { ...spanScan, after: null });
    else if (cursorLocation === 'inside') yield* scanBatches(reader, spanScan);
  }
}

async function* scanBatches(reader: TableReader, initialScan: RangeScan): AsyncGenerator<EncodedTuple> {
  let scan = initialScan;
  for (;;) {
    const { tuples, isLast } =
      scan.after === null
        ? await selectFirstBatch(reader, scan)
        : await selectBatchAfter(reader, scan, scan.after);

    for (const [index, tuple] of tuples.entries()) {
      if (isPastEnd(scan, tuple)) {
        const unusedRows = tuples.length - index - 1;
        reader.refundRows(unusedRows);
        return;
      }
      if (reader.isInBuckets(tuple)) yield tuple;
    }

    if (isLast) return;
    scan = { ...scan, after: tuples.at(-1) ?? scan.after, batchSize: batchGrowthFactor * scan.batchSize };
  }
}

async function selectFirstBatch(reader: TableReader, scan: RangeScan): Promise<TupleBatch> {
  const search = buildFirstSearch(scan);
  const isEqualitySearch = search.iterator === 'EQ' && search.key.length > 0;
  const canMissRows = isEqualitySearch && chooseEqualityIterator(reader.table, scan.index) !== 'EQ';
  if (!canMissRows) return reader.select(search, scan.batchSize);

  // EQ can miss rows in this index, because of vinyl's bloom filters. REQ finds all of them, but backwards, so its result can be used
  // only if it is complete. Otherwise GE reads forwards, at the price of also reading rows after the range.
  const { tuples, isLast } = await reader.select({ ...search, iterator: 'REQ' }, scan.batchSize);
  if (isLast) return { tuples: tuples.toReversed(), isLast };
  return reader.select({ ...search, iterator: 'GE' }, scan.batchSize);
}

function buildFirstSearch({ index, prefix, low, high, descending }: RangeScan): IndexSearch {
  if (index.kind === 'hash')
    return { index: index.id, iterator: prefix.length > 0 ? 'EQ' : 'ALL', key: prefix };

  const startBound = descending ? high : low;
  if (startBound === undefined) return { index: index.id, iterator: descending ? 'REQ' : 'EQ', key: prefix };

  const key = [...prefix, startBound.value];
  if (startBound.isExclusive) return { index: index.id, iterator: descending ? 'LT' : 'GT', key };
  return { index: index.id, iterator: descending ? 'LE' : 'GE', key };
}

/** Tells where a tuple is relative to the bounds of a range, in the direction of the scan. Ignores the prefix. */
function locateTuple(
  { index, prefix, low, high, descending }: RangeScan,
  tuple: EncodedTuple,
): 'before' | 'inside' | 'after' {
  const part = index.parts[prefix.length];
  // A prefix with all parts of the index leaves no part for bounds.
  if (part === undefined) return 'inside';

  if (low !== undefined) {
    const comparison = compareEncodedFields(tuple[part.field], low.value, part);
    const isBelow = low.isExclusive ? comparison <= 0 : comparison < 0;
    if (isBelow) return descending ? 'after' : 'before';
  }
  if (high !== undefined) {
    const comparison = compareEncodedFields(tuple[part.field], high.value, part);
    const isAbove = high.isExclusive ? comparison >= 0 : comparison > 0;
    if (isAbove) return descending ? 'before' : 'after';
  }
  return 'inside';
}

function isPastEnd(scan: RangeScan, tuple: EncodedTuple): boolean {
  const { index, prefix } = scan;
  const hasPrefix = index.parts.every(
    (part, partNumber) =>
      partNumber >= prefix.length || compareEncodedFields(tuple[part.field], prefix[partNumber], part) === 0,
  );
  if (!hasPrefix) return true;

  // Time spans are stored out of order, so the row that follows a span can have a value on either side of it.
  const location = locateTuple(scan, tuple);
  return scan.isTimeSpan ? location !== 'inside' : location === 'after';
}

async function selectBatchAfter(
  reader: TableReader,
  scan: RangeScan,
  after: EncodedTuple,
): Promise<TupleBatch> {
  const { index, descending, batchSize } = scan;
  const key = index.parts.map(({ field }) => after[field] ?? nil);
  const search = { index: index.id, iterator: descending ? 'LE' : 'GE', key } as const;

  if (!isUniqueKey(index, key)) {
    // The batch must start among rows with equal keys, for which Tarantool 2.11 has the option `after`. In the memtx engine, that
    // option assumes that all times are in order, and so goes wrong if the index has a misplaced time (time-hints.ts).
    const isOptionUnreliable =
      reader.table.stored.engine === 'memtx' && (await hasMisplacedTime(reader, index));
    if (hasVersionAtLeast(reader.node, '2.11') && !isOptionUnreliable)
      return reader.select({ ...search, after }, batchSize);
    return selectByOffset(reader, scan, { search, after });
  }

  const batch = await reader.select({ ...search, iterator: descending ? 'LT' : 'GT' }, batchSize);
  if (index.kind === 'hash' && batch.tuples.length === 0) {
    // A hash index returns nothing after a key that it lacks, which would look like the end of the list.
    const lookup = await reader.select({ ...search, iterator: 'EQ' }, 1);
    if (lookup.tuples.length === 0)
      throw new AvoidableRefusalError(
        `The hash index of ${reader.table.space.name} cannot continue after a removed row: start the list again`,
      );
  }
  return batch;
}

/** A batch that is selected by offset starts up to this many rows early, to tolerate rows that are removed between two requests. */
const maxOverlap = 32;

/**
 * Selects the batch that follows the row `after`, among rows with equal index keys. Counts the rows with that key that the scan has
 * passed, and skips them with an offset. Concurrent writes can shift the rows between the count and the SELECT, so the batch starts a
 * little early: if it includes a passed row, no new row was skipped. Otherwise the result is an empty batch, and the caller tries again.
 */
async function selectByOffset(
  reader: TableReader,
  scan: RangeScan,
  { search, after }: { search: IndexSearch; after: EncodedTuple },
): Promise<TupleBatch> {
  const compareIndexKeys = createTupleComparator(scan.index.parts, scan);
  const comparePrimaryKeys = createTupleComparator(reader.table.primary.parts, scan);
  const isPassed = (tuple: EncodedTuple): boolean =>
    compareIndexKeys(tuple, after) === 0 && comparePrimaryKeys(tuple, after) <= 0;

  const passedCount = await reader.countWhile(search, isPassed);
  const overlap = Math.min(maxOverlap, Math.floor(reader.rowsPerBatch / 2));
  const offset = Math.max(0, passedCount - overlap);
  const { tuples, isLast } = await reader.select({ ...search, offset }, scan.batchSize + overlap);

  const canHaveSkippedRows = offset > 0 && !tuples.some(isPassed);
  if (canHaveSkippedRows) return { tuples: [], isLast: false };
  return { tuples: tuples.filter((tuple) => !isPassed(tuple)), isLast };
}
