import type { TextTest } from '../protocol/changes.js';
import { Row } from '../model/row.js';
import type { Space, SpaceField } from '../model/space.js';
import {
  createCompoundFilter,
  flattenFilter,
  mapFilter,
  type FieldConditions,
  type RowFilter,
} from '../query/filter.js';
import { portableTextPattern } from '../values/collation.js';

/*
 * A filter that the gateway evaluates on a row must give the same result as on a node. Strings of a field with a
 * collation are compared by the ICU library, whose versions in Node.js and in Tarantool can differ. So the gateway
 * asks a node to evaluate each string condition on which the versions could disagree.
 */

/** Asks a node whether a string matches conditions. Resolves to null if no node can tell. Rejects like a read. */
export type TextTester = (test: TextTest) => Promise<boolean | null>;

/** The conditions of a filter on one field with a collation. */
export interface CollatedConditions {
  readonly field: SpaceField;
  readonly conditions: FieldConditions;
}

/** Conditions that only a node can evaluate reliably on `text`, the value of the field in one row. */
export interface UncertainConditions extends CollatedConditions {
  readonly text: string;
}

/** Finds the conditions on fields with a collation at any depth of a filter, except inside relations. */
export function findCollatedConditions(space: Space, filter: RowFilter): readonly CollatedConditions[] {
  const found: CollatedConditions[] = [];
  for (const part of flattenFilter(filter)) {
    for (const field of space.fields) {
      const conditions = part[field.name];
      if (field.collation !== null && conditions !== undefined) found.push({ field, conditions });
    }
  }
  return found;
}

/** Finds the conditions whose result for this row can depend on the version of ICU. */
export function findUncertainConditions(
  collated: readonly CollatedConditions[],
  row: Row,
): readonly UncertainConditions[] {
  const uncertain: UncertainConditions[] = [];
  for (const { field, conditions } of collated) {
    const text = Row.readOrDefault(row, field);
    if (typeof text !== 'string') continue;

    const operands = Object.values(conditions).flat();
    const isCertain = operands.every((operand) => isComparisonPortable(text, operand));
    if (!isCertain) uncertain.push({ field, conditions, text });
  }
  return uncertain;
}

/** True if the strings are identical, or have only characters on which all versions of ICU agree. */
const isComparisonPortable = (text: string, operand: unknown): boolean =>
  operand === text || portableTextPattern.test(text + String(operand));

/**
 * Has a node evaluate the uncertain conditions of one row, and returns the filter with the results built in. The
 * new filter is valid only for that row. Rejects like `testText`.
 */
export async function resolveUncertainConditions(
  filter: RowFilter,
  uncertain: readonly UncertainConditions[],
  testText: TextTester,
): Promise<RowFilter> {
  const results = new Map<FieldConditions, boolean | null>();
  const recordResult = async ({ field, conditions, text }: UncertainConditions): Promise<void> => {
    const matches = await testText([field.name, conditions, text]);
    results.set(conditions, matches);
  };
  await Promise.all(uncertain.map(recordResult));

  return mapFilter(filter, {
    field(name, conditions) {
      const matches = results.get(conditions) ?? null;
      // The value of the row is a string, so `is_null: false` always matches and `is_null: true` never does.
      return { [name]: matches === null ? conditions : { is_null: !matches } };
    },
    relation: (related) => createCompoundFilter({ $related: [related] }),
    simplifies: false,
  });
}
