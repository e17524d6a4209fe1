import { getFieldType } from '../values/field-types.js';
import { filterOperators } from '../values/filter-operators.js';
import type { StoredValue } from '../values/stored-value.js';
import type { Check, ConditionalKey, NonEmptyFields, Space, SpaceField } from './space.js';
import { createRowKeyBuilder, normalizeFieldValue } from './values.js';

/*
 * Unique keys with a condition. Only the leader enforces them (constraints/conditional_keys.lua). The gateway evaluates a condition to
 * compare rows that are not stored: seed rows, the rows of a file, and the versions that an undo restores.
 */

/** The values of a row, by the `index` of their fields. */
type RowValues = readonly StoredValue[];

/** Null stands for "unknown", the result of a comparison with null. */
type Verdict = boolean | null;

/** Returns the fields of each unique key that `unique` of a space declares. The fields of a condition count as fields of its key. */
export const listCompositeKeyFields = ({ unique, conditionalKeys }: Space): readonly NonEmptyFields[] => [
  ...unique,
  ...conditionalKeys.map(({ comparedFields }) => comparedFields),
];

/** Returns the keys with a condition that compare values, and no ranges. */
export const listKeysWithoutRange = ({ conditionalKeys }: Space): readonly ConditionalKey[] =>
  conditionalKeys.filter(({ range }) => range === null);

const readValue = (row: RowValues, field: SpaceField): StoredValue =>
  normalizeFieldValue(row[field.index] ?? field.default, field);

function compare(
  { field, operator, operand }: Extract<Check, { kind: 'comparison' }>,
  row: RowValues,
): Verdict {
  const value = readValue(row, field);
  const operands = 'field' in operand ? [readValue(row, operand.field)] : operand.values;
  const definition = filterOperators.find(({ name }) => name === operator);
  if (definition === undefined) throw new TypeError(`An unknown operator ${operator}`);
  if (definition.group !== 'null' && (value === null || operands.includes(null))) return null;

  const matches = definition.test(
    definition.operand === 'list' ? operands : operands[0],
    getFieldType(field),
  );
  return matches(value);
}

/** Evaluates a condition as SQL does, like constraints/checks.lua. */
function evaluate(check: Check, row: RowValues): Verdict {
  if (check.kind === 'comparison') return compare(check, row);
  if (check.kind === 'not') {
    const verdict = evaluate(check.check, row);
    return verdict === null ? null : !verdict;
  }

  const verdicts = check.checks.map((part) => evaluate(part, row));
  const decisive = check.kind === 'or';
  if (verdicts.includes(decisive)) return decisive;
  return verdicts.includes(null) ? null : !decisive;
}

export const matchesCondition = ({ where }: ConditionalKey, row: RowValues): boolean =>
  evaluate(where, row) === true;

/** Like `createRowKeyBuilder`, but the function also returns null for a row that does not match the condition. */
export function createConditionalKeyBuilder(key: ConditionalKey): (row: RowValues) => string | null {
  const buildKey = createRowKeyBuilder(key.fields);
  return (row) => (matchesCondition(key, row) ? buildKey(row) : null);
}
