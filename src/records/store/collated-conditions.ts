import type { TextTest } from '../protocol/changes.js';
import { Row } from '../model/row.js';
import type { Space, SpaceField } from '../model/space.js';
import { combined, type Conditions, type RowFilter } from '../query/filter.js';
import { isPortable } from '../values/collation.js';

/*
 * The ICU of Node.js can be newer or older than that of Tarantool, and a row that the gateway tests must get the same result as in
 * a list. So a node tests the texts of a field with a collation, unless the versions cannot differ on them.
 */

/** Resolves to whether the text matches; to null if no node can tell. Rejects like a read. */
export type TestText = (test: TextTest) => Promise<boolean | null>;

/** The conditions of a filter on one field with a collation. */
export interface Collated {
  readonly field: SpaceField;
  readonly conditions: Conditions;
}

/** The text of a row, with conditions that only a node can test on it. */
export interface Doubt extends Collated {
  readonly text: string;
}

/** The conditions on fields with a collation at any depth of a filter, without those inside relations. */
export function findCollated(space: Space, filter: RowFilter): readonly Collated[] {
  const { $and = [], $or = [], $not = [] } = filter;
  const own = space.fields.flatMap((field) => {
    const conditions = filter[field.name];
    return field.collation === null || conditions === undefined ? [] : { field, conditions };
  });
  const inner = [$and, $or, $not].flat().flatMap((part) => findCollated(space, part));
  return [...own, ...inner];
}

export function findDoubts(collated: readonly Collated[], row: Row): readonly Doubt[] {
  return collated.flatMap(({ field, conditions }) => {
    const text = Row.readOrDefault(row, field);
    if (typeof text !== 'string') return [];
    const isCertain = (operand: unknown) => operand === text || isPortable.test(text + String(operand));
    return Object.values(conditions).flat().every(isCertain) ? [] : { field, conditions, text };
  });
}

/** Resolves to a filter that the gateway can test on the row of these doubts. Rejects like `testText`. */
export async function settleDoubts(
  filter: RowFilter,
  doubts: readonly Doubt[],
  testText: TestText,
): Promise<RowFilter> {
  const results = new Map<Conditions, boolean | null>();
  const settle = async ({ field, conditions, text }: Doubt): Promise<void> => {
    results.set(conditions, await testText([field.name, conditions, text]));
  };
  await Promise.all(doubts.map(settle));
  return withResults(filter, results);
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
