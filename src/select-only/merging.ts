/* What the gateway needs to merge the pages of several shards, as in read/merging.lua. */
import type { Scan } from '../records/protocol/reads.js';
import type { Key } from '../records/query/order.js';
import { namedFieldsOf, needsSorting, orderedRangesOf, orderFieldsOf, positionOf } from './lists.js';
import { comparatorOf, isBinary } from './order.js';
import { orderOf, type Table } from './table.js';
import { thenByComparatorOf } from './then-by.js';

/** True if an index has a collation for the order, which the declaration need not mention. */
export function isCollated({ space, indexes }: Table, scan: Scan): boolean {
  const positions = new Set(orderFieldsOf(space, scan).map(({ index }) => index));
  return indexes.some(({ parts }) => parts.some((part) => positions.has(part.field) && !isBinary(part)));
}

/** The places of the keys, in the order of the scan. */
export function sortKeys(table: Table, scan: Scan, keys: readonly Key[]): number[] {
  const ordered = orderedRangesOf(table, scan);
  const [range = { index: table.primary, prefix: [] }] = ordered ?? [];
  const compare = needsSorting(table, scan, ordered)
    ? thenByComparatorOf(table, scan, namedFieldsOf(table.space, scan))
    : comparatorOf(orderOf(table, range.index), scan);
  const fields = orderFieldsOf(table.space, scan);
  return keys
    .map((key, place) => ({ place, tuple: positionOf(key, { fields, range }) }))
    .toSorted((a, b) => compare(a.tuple, b.tuple))
    .map(({ place }) => place);
}
