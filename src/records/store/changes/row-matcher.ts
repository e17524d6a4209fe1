import { Row } from '../../model/row.js';
import type { Space, SpaceField } from '../../model/space.js';
import { combined, matcherOf, type Conditions, type RowFilter } from '../../query/filter.js';
import type { TestText } from './text-tests.js';

/*
 * The filter of a subscription. The ICU of Node.js can be newer or older than that of Tarantool, and a subscription must agree
 * with its list. So a node tests the texts of a field with a collation, unless the versions cannot differ on them.
 */

/** Must have resolved for a row before that is tested. */
export type PrepareRow = (row: Row, testText: TestText) => Promise<void>;

export interface RowMatcher {
  readonly matches: (row: Row) => boolean;
  readonly prepare?: PrepareRow;
}

/** ASCII, and the usual Latin, Greek and Cyrillic letters. */
export const isPortable = /^[ -~À-ÖØ-öø-ľŁ-ňŌ-žΆΈ-ΊΌΎ-ΡΣ-ώЀ-џ]*$/;

interface Collated {
  readonly field: SpaceField;
  readonly conditions: Conditions;
}

export function rowMatcherOf(space: Space, filter: RowFilter): RowMatcher {
  const [matches, collated] = [matcherOf(space, filter), collatedIn(space, filter)];
  if (collated.length === 0) return { matches };
  const prepared = new WeakMap<Row, boolean>();
  const prepare: PrepareRow = async (row, testText) => {
    const results = new Map<Conditions, boolean | null>();
    const test = async ({ field, conditions }: Collated): Promise<void> => {
      const text = doubtfulText(row, { field, conditions });
      if (text !== null) results.set(conditions, await testText([field.name, conditions, text]));
    };
    await Promise.all(collated.map(test));
    if (results.size > 0) prepared.set(row, matcherOf(space, withResults(filter, results))(row));
  };
  return { prepare, matches: (row) => prepared.get(row) ?? matches(row) };
}

/** Asks no node: it is also true if only a node can tell. */
export function lenientMatcherOf(space: Space, filter: RowFilter): (row: Row) => boolean {
  const [matches, collated] = [matcherOf(space, filter), collatedIn(space, filter)];
  return (row) => matches(row) || collated.some((each) => doubtfulText(row, each) !== null);
}

function doubtfulText(row: Row, { field, conditions }: Collated): string | null {
  const text = Row.readOrDefault(row, field);
  return typeof text === 'string' && !isPortable.test(text + Object.values(conditions).join()) ? text : null;
}

function collatedIn(space: Space, filter: RowFilter): readonly Collated[] {
  const { $and = [], $or = [], $not } = filter;
  const own = space.fields.flatMap((field) => {
    const conditions = filter[field.name];
    return field.collation === null || conditions === undefined ? [] : { field, conditions };
  });
  return [...own, ...[...$and, ...$or, ...($not ? [$not] : [])].flatMap((part) => collatedIn(space, part))];
}

/** Replaces tested conditions with ones that every text matches, or none. */
function withResults(filter: RowFilter, results: ReadonlyMap<Conditions, boolean | null>): RowFilter {
  const { $and, $or, $not } = filter;
  const inner = (part: RowFilter): RowFilter => withResults(part, results);
  const fields = Object.entries<Conditions>(filter).map(([key, conditions]) => {
    const result = results.get(conditions) ?? null;
    return [key, result === null ? conditions : { is_null: !result }] as const;
  });
  return combined(
    {
      ...($and && { $and: $and.map(inner) }),
      ...($or && { $or: $or.map(inner) }),
      ...($not && { $not: inner($not) }),
    },
    Object.fromEntries(fields),
  );
}
