/* Pages and counts. An index selects the candidates, and the gateway tests each against the filter. */
import { matcherOf, type RowFilter } from '../records/filter.js';
import type { Scan } from '../records/reader.js';
import type { Key } from '../records/order.js';
import { rowClassOf } from '../records/row.js';
import type { Space, SpaceField } from '../records/space.js';
import type { Tuple } from '../tarantool/msgpack.js';
import { comparatorOf } from './order.js';
import { scanRange } from './range-scan.js';
import { narrownessOf, type Range, rangesOf } from './ranges.js';
import { addRole, Refusal } from './session.js';
import type { TableReader } from './table-reader.js';
import { createIndex, orderOf, type Table } from './table.js';
import { toKeyPart, toRow } from './wire.js';

/** Up to this many rows of another index are read and sorted. With more, the index of the order is likely to fill a page sooner. */
const maxSorted = 2_000;

type Ranges = readonly Range[];

/** Rejects like the reader. */
export async function readList(reader: TableReader, scan: Scan): Promise<readonly Tuple[]> {
  const matches = tupleMatcherOf(reader.table.space, scan.filter);
  const found: Tuple[] = [];
  for await (const tuple of candidatesOf(reader, scan)) {
    if (matches(tuple) && found.push(tuple) === scan.limit) break;
  }
  return found;
}

/** Rejects like the reader. */
export async function countRows(reader: TableReader, filter: RowFilter): Promise<number> {
  const { table } = reader;
  if (filteredFields(table.space, filter).length === 0)
    return reader.countWhile({ index: 0, iterator: 'ALL', key: [] }, () => true);
  const matches = tupleMatcherOf(table.space, filter);
  const [narrowest = []] = choicesOf(table, filter);
  let count = 0;
  for await (const tuple of scanAll(reader, narrowest)) count += Number(matches(tuple));
  return count;
}

function tupleMatcherOf(space: Space, filter: RowFilter): (tuple: Tuple) => boolean {
  if (filteredFields(space, filter).length === 0) return () => true;
  const [matches, Row] = [matcherOf(space, filter), rowClassOf(space)];
  return (tuple) => matches(new Row(toRow(space, tuple)));
}

const filteredFields = ({ fields }: Space, filter: RowFilter): readonly SpaceField[] =>
  fields.filter(({ name }) => Object.keys(filter[name] ?? {}).length > 0);

/** The ranges of each index, the narrowest first. @throws Refusal if no filtered field is in an index */
function choicesOf({ space, indexes }: Table, filter: RowFilter): readonly Ranges[] {
  const fields = filteredFields(space, filter);
  const indexed = new Set(indexes.flatMap(({ parts }) => parts.map(({ field }) => field)));
  if (fields.length > 0 && !fields.some(({ index }) => indexed.has(index)))
    throw new Refusal(
      `This filter of ${space.name} needs an index: run ${createIndex(space, fields.slice(0, 1))}, or ${addRole}`,
    );
  return indexes
    .map((index) => rangesOf(index, { space, filter }))
    .toSorted((a, b) => narrownessOf(b) - narrownessOf(a));
}

async function* scanAll(reader: TableReader, ranges: Ranges): AsyncGenerator<Tuple> {
  for (const range of ranges)
    yield* scanRange(reader, { ...range, descending: false, after: null, wanted: 100 });
}

/** The rows between the cursors that can match, in the order of the scan. */
async function* candidatesOf(reader: TableReader, scan: Scan): AsyncGenerator<Tuple> {
  const { table } = reader;
  const choices = choicesOf(table, scan.filter);
  const [narrowest = []] = choices;
  if (narrowest.length === 0) return;
  const fields = orderFieldsOf(table.space, scan);
  const ordered = choices.find((ranges) => isOrderedBy(fields, { ranges, table }));
  const [range = { index: table.primary, prefix: [] }] = ordered ?? [];
  const [after = null, before = null] = [scan.after, scan.before].map(
    (key) => key && positionOf(key, { fields, range }),
  );
  if (ordered === undefined && fields !== table.space.key) throw needsTree(table.space, scan);
  if (ordered === undefined && narrownessOf(narrowest) === 0) {
    // The primary index is a hash, which has an order of its own.
    if (scan.descending || before !== null) throw needsTree(table.space, scan);
    yield* scanRange(reader, { ...range, descending: false, after, wanted: scan.limit });
    return;
  }
  const compare = comparatorOf(orderOf(table, range.index), scan);
  const isWider = ordered === undefined || narrownessOf(ordered) < narrownessOf(narrowest);
  const few = isWider ? await readFew(reader, narrowest) : null;
  const rows = few?.toSorted(compare) ?? (ordered && scanInOrder(reader, ordered, { ...scan, after }));
  if (rows === undefined) throw needsTree(table.space, scan);
  for await (const tuple of rows) {
    if (before !== null && compare(tuple, before) >= 0) return;
    if (after === null || few === null || compare(tuple, after) > 0) yield tuple;
  }
}

/** Null if there are too many to sort. */
async function readFew(reader: TableReader, ranges: Ranges): Promise<readonly Tuple[] | null> {
  const found: Tuple[] = [];
  for await (const tuple of scanAll(reader, ranges)) if (found.push(tuple) > maxSorted) return null;
  return found;
}

async function* scanInOrder(
  reader: TableReader,
  ranges: Ranges,
  { descending, limit, after }: Pick<Scan, 'descending' | 'limit'> & { after: Tuple | null },
): AsyncGenerator<Tuple> {
  for (const range of descending ? ranges.toReversed() : ranges) {
    const compare = comparatorOf(range.index.parts.slice(0, range.prefix.length), { descending });
    const distance = after === null ? 1 : compare(positionOf([], { fields: [], range }), after);
    if (distance >= 0)
      yield* scanRange(reader, { ...range, descending, after: distance === 0 ? after : null, wanted: limit });
  }
}

const namedFieldsOf = ({ fields }: Space, { order, then = [] }: Scan): readonly SpaceField[] =>
  [order, ...then].flatMap((name) => fields.filter((field) => field.name === name));

/** The fields whose values a key of the scan has. */
const orderFieldsOf = (space: Space, scan: Scan): readonly SpaceField[] =>
  scan.order === space.key[0].name ? space.key : [...namedFieldsOf(space, scan), ...space.key];

function needsTree(space: Space, scan: Scan): Refusal {
  const fields = scan.order === space.key[0].name ? space.key : namedFieldsOf(space, scan);
  return new Refusal(`This order of ${space.name} needs a tree index: run ${createIndex(space, fields)}`);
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
function positionOf(key: Key, { fields, range }: { fields: readonly SpaceField[]; range: Range }): Tuple {
  const tuple: (Buffer | undefined)[] = [];
  for (const [at, { field }] of range.index.parts.entries()) tuple[field] = range.prefix[at];
  for (const [at, field] of fields.entries()) tuple[field.index] = toKeyPart(key[at] ?? null, field);
  return tuple;
}
