import type { Row } from '../../model/row.js';
import type { Space } from '../../model/space.js';
import { matcherOf, type RowFilter } from '../../query/filter.js';
import { findCollated, findDoubts, settleDoubts, type TestText } from '../collated-conditions.js';

/* The filter of a subscription, which must agree with its list. */

/** Must have resolved for a row before that is tested. */
export type PrepareRow = (row: Row, testText: TestText) => Promise<void>;

export interface RowMatcher {
  readonly matches: (row: Row) => boolean;
  readonly prepare?: PrepareRow;
}

export function rowMatcherOf(space: Space, filter: RowFilter): RowMatcher {
  const matches = matcherOf(space, filter);
  const collated = findCollated(space, filter);
  if (collated.length === 0) return { matches };
  const prepared = new WeakMap<Row, boolean>();
  const prepare: PrepareRow = async (row, testText) => {
    const doubts = findDoubts(collated, row);
    if (doubts.length === 0) return;
    const settled = await settleDoubts(filter, doubts, testText);
    prepared.set(row, matcherOf(space, settled)(row));
  };
  return { prepare, matches: (row) => prepared.get(row) ?? matches(row) };
}

/** Makes a test that asks no node: it is also true if only a node can tell. */
export function lenientMatcherOf(space: Space, filter: RowFilter): (row: Row) => boolean {
  const matches = matcherOf(space, filter);
  const collated = findCollated(space, filter);
  return (row) => matches(row) || findDoubts(collated, row).length > 0;
}
