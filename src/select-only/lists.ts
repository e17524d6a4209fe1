/* Pages and counts. An index selects the candidates, and the gateway tests each against the filter. */
import { rowClassOf } from '../records/model/row.js';
import type { Space, SpaceField } from '../records/model/space.js';
import type { Scan } from '../records/protocol/reads.js';
import { matcherOf, type RowFilter } from '../records/query/filter.js';
import type { Key } from '../records/query/order.js';
import { encodeValue, type Tuple } from '../tarantool/msgpack.js';
import { bucketIn } from './buckets.js';
import { choicesOf, narrowestOf, type Ranges } from './choices.js';
import { readFew, scanAll, scanEach } from './many-ranges.js';
import { comparatorOf } from './order.js';
import { scanRange } from './range-scan.js';
import { narrownessOf, type Range } from './ranges.js';
import { Refusal } from './session.js';
import { readSorted } from './sorted-list.js';
import { withSpellings } from './spellings.js';
import type { TableReader } from './table-reader.js';
import { createIndex, orderOf, type Table } from './table.js';
import { canUseIndex } from './then-by.js';
import { toKeyPart, toRow } from './wire.js';

/** Up to this many rows of another index are read and sorted. With more, the index of the order is likely to fill a page sooner. */
const maxSorted = 2_000;

/** Rejects like the reader. */
export async function readList(reader: TableReader, scan: Scan): Promise<readonly Tuple[]> {
  const matches = tupleMatcherOf(reader.table.space, scan.filter);
  const found: Tuple[] = [];
  reader.limitFor(scan.filter);
  for await (const tuple of candidatesOf(reader, scan, matches)) {
    if (matches(tuple) && found.push(tuple) === scan.limit) break;
  }
  return found;
}

/** In no order. Rejects like the reader. */
export async function* matchesOf(reader: TableReader, filter: RowFilter): AsyncGenerator<Tuple> {
  const matches = tupleMatcherOf(reader.table.space, filter);
  reader.limitFor(filter);
  const ranges = narrowestOf(reader.table, await withSpellings(reader, filter));
  for await (const tuple of scanAll(reader, ranges)) if (matches(tuple)) yield tuple;
}

/** Rejects like the reader. */
export async function countRows(reader: TableReader, filter: RowFilter): Promise<number> {
  if (isEmpty(filter)) return countAll(reader);
  let count = 0;
  for await (const _ of matchesOf(reader, filter)) count += 1;
  return count;
}

/** Ranges of buckets are counted apart, so rows that arrive or leave do not shift the offsets. */
async function countAll(reader: TableReader): Promise<number> {
  const { space, indexes } = reader.table;
  if (reader.buckets === null || space.bucketField === null)
    return reader.countWhile({ index: 0, iterator: 'ALL', key: [] }, () => true);
  const field = space.bucketField.index;
  const index = indexes.find(({ kind, parts }) => kind === 'tree' && parts[0]?.field === field);
  if (index === undefined)
    throw new Refusal(`A count needs a tree index: run ${createIndex(space, [space.bucketField])}`);
  let count = 0;
  for (const { first, last } of reader.buckets.ranges) {
    const search = { index: index.id, iterator: 'GE', key: [encodeValue(first)] } as const;
    count += await reader.countWhile(search, (tuple) => bucketIn(tuple, field) <= last);
  }
  return count;
}

function tupleMatcherOf(space: Space, filter: RowFilter): (tuple: Tuple) => boolean {
  if (isEmpty(filter)) return () => true;
  const [matches, Row] = [matcherOf(space, filter), rowClassOf(space)];
  return (tuple) => matches(new Row(toRow(space, tuple)));
}

const isEmpty = (filter: RowFilter): boolean =>
  Object.entries(filter).every(
    ([key, conditions]) => (key === '$and' || !key.startsWith('$')) && Object.keys(conditions).length === 0,
  );

/** The rows between the cursors that can match, in the order of the scan. */
async function* candidatesOf(
  reader: TableReader,
  given: Scan,
  matches: (tuple: Tuple) => boolean,
): AsyncGenerator<Tuple> {
  const { table } = reader;
  const scan = { ...given, filter: await withSpellings(reader, given.filter) };
  const narrowest = narrowestOf(table, scan.filter);
  if (narrowest.length === 0) return;
  const ordered = orderedRangesOf(table, scan);
  // An index has the order only within each spelling.
  const isSplit = ordered === undefined && orderedRangesOf(table, given) !== undefined;
  if (isSplit || needsSorting(table, scan, ordered))
    yield* await readSorted(reader, { ...sortedListOf(table, scan), narrowest, matches });
  else if (ordered !== undefined || narrownessOf(narrowest) > 0)
    yield* readInOrder(reader, { ordered, narrowest }, scan);
  else yield* scanHash(reader, scan);
}

/** The primary index is a hash, which has an order of its own, and another on each shard. */
function scanHash(reader: TableReader, scan: Scan): AsyncGenerator<Tuple> {
  const { space, primary } = reader.table;
  if (scan.descending || scan.before !== null || reader.buckets !== null) throw needsTree(space);
  const range = { index: primary, prefix: [] };
  const after = scan.after && positionOf(scan.after, { fields: space.key, range });
  return scanRange(reader, { ...range, descending: false, after, wanted: scan.limit });
}

/** Sorts the rows of the narrowest ranges if they are few, and scans the ordered ones otherwise. */
async function* readInOrder(
  reader: TableReader,
  { ordered, narrowest }: { ordered: Ranges | undefined; narrowest: Ranges },
  scan: Scan,
): AsyncGenerator<Tuple> {
  const { table } = reader;
  const [range = { index: table.primary, prefix: [] }] = ordered ?? [];
  const [after = null, before = null] = [scan.after, scan.before].map(
    (key) => key && positionOf(key, { fields: orderFieldsOf(table.space, scan), range }),
  );
  const compare = comparatorOf(orderOf(table, range.index), scan);
  const isWider = ordered === undefined || narrownessOf(ordered) < narrownessOf(narrowest);
  const few = isWider ? await readFew(reader, narrowest, Math.max(maxSorted, 3 * scan.limit)) : null;
  const rows = few?.toSorted(compare) ?? (ordered && scanInOrder(reader, ordered, { ...scan, after }));
  if (rows === undefined) throw needsTree(table.space);
  for await (const tuple of rows) {
    if (before !== null && compare(tuple, before) >= 0) return;
    if (after === null || few === null || compare(tuple, after) > 0) yield tuple;
  }
}

function scanInOrder(
  reader: TableReader,
  ranges: Ranges,
  { descending, limit, after }: Pick<Scan, 'descending' | 'limit'> & { after: Tuple | null },
): AsyncGenerator<Tuple> {
  const scans = (descending ? ranges.toReversed() : ranges).flatMap((range) => {
    const compare = comparatorOf(range.index.parts.slice(0, range.prefix.length), { descending });
    const distance = after === null ? 1 : compare(positionOf([], { fields: [], range }), after);
    return distance < 0 ? [] : { ...range, descending, after: distance === 0 ? after : null, wanted: limit };
  });
  return scanEach(reader, scans);
}

/** True if no index has the order. Without `ordered` ranges, that of the primary key is a hash. */
export const needsSorting = (table: Table, scan: Scan, ordered: Ranges | undefined): boolean =>
  ordered === undefined ? orderFieldsOf(table.space, scan) !== table.space.key : !canUseIndex(table, scan);

function sortedListOf({ space, primary }: Table, scan: Scan) {
  const place = { fields: orderFieldsOf(space, scan), range: { index: primary, prefix: [] } };
  const [after = null, before = null] = [scan.after, scan.before].map((key) => key && positionOf(key, place));
  return { scan, fields: namedFieldsOf(space, scan), after, before };
}

export const namedFieldsOf = (
  { fields }: Space,
  { order, then = [], then_by: thenBy = [] }: Scan,
): readonly SpaceField[] =>
  [order, ...then, ...thenBy.map(({ field }) => field)].flatMap((name) =>
    fields.filter((field) => field.name === name),
  );

/** The fields whose values a key of the scan has. */
export const orderFieldsOf = (space: Space, scan: Scan): readonly SpaceField[] =>
  scan.order === space.key[0].name && !scan.then_by
    ? space.key
    : [...namedFieldsOf(space, scan), ...space.key];

const needsTree = (space: Space): Refusal =>
  new Refusal(`This order of ${space.name} needs a tree index: run ${createIndex(space, space.key)}`);

export function orderedRangesOf(table: Table, scan: Scan): Ranges | undefined {
  const fields = orderFieldsOf(table.space, scan);
  return choicesOf(table, scan.filter).find((ranges) => isOrderedBy(fields, { ranges, table }));
}

/** Parts with the same value in all ranges have no effect on the order. */
function isOrderedBy(
  fields: readonly SpaceField[],
  { ranges, table }: { ranges: Ranges; table: Table },
): boolean {
  const [first] = ranges;
  if (first?.index.kind !== 'tree') return false;
  const fixed = first.index.parts.filter((_, at) =>
    ranges.every(({ prefix }) => at < prefix.length && prefix[at] === first.prefix[at]),
  );
  const varying = (positions: readonly number[]): string =>
    [...new Set(positions)].filter((position) => !fixed.some(({ field }) => field === position)).join();
  return (
    varying(orderOf(table, first.index).map(({ field }) => field)) ===
    varying(fields.map(({ index }) => index))
  );
}

/** A tuple with the values of a key, and with the prefix of the range in its other fields. */
export function positionOf(
  key: Key,
  { fields, range }: { fields: readonly SpaceField[]; range: Range },
): Tuple {
  const tuple: (Buffer | undefined)[] = [];
  for (const [at, { field }] of range.index.parts.entries()) tuple[field] = range.prefix[at];
  for (const [at, field] of fields.entries()) tuple[field.index] = toKeyPart(key[at] ?? null, field);
  return tuple;
}
