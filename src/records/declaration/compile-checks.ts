import { listCheckedFields } from './declared-checks.js';
import type { Check, ConditionalKey, Constraint, SpaceField } from '../model/space.js';
import type { StoredValue } from '../values/stored-value.js';
import { digestValue, stringifyCanonically } from './hash.js';

/* Compiles the constraints of a space and its unique keys with a condition, for the Lua modules in records/constraints. */

type CompiledCheck =
  | { readonly kind: 'and' | 'or' | 'not'; readonly checks: readonly CompiledCheck[] }
  | ({ readonly kind: 'comparison'; readonly field: string; readonly operator: string } & (
      | { readonly other_field: string }
      | { readonly operand: StoredValue | readonly StoredValue[] | undefined }
    ));

function compileCheck(check: Check): CompiledCheck {
  if (check.kind === 'not') return { kind: 'not', checks: [compileCheck(check.check)] };
  if (check.kind !== 'comparison') {
    // The order in which the keys of a filter are written must not make it another filter.
    const checks = check.checks.map(compileCheck);
    checks.sort((a, b) => (stringifyCanonically(a) < stringifyCanonically(b) ? -1 : 1));
    return { kind: check.kind, checks };
  }

  const { field, operator, operand } = check;
  const comparison = { kind: check.kind, field: field.name, operator };
  if ('field' in operand) return { ...comparison, other_field: operand.field.name };
  return { ...comparison, operand: operator === 'in' ? operand.values : operand.values[0] };
}

/** Returns the constraints in the order in which a node tests them: those of the fields, and then the checks by their names. */
export function compileConstraints(constraints: readonly Constraint[]) {
  const ofFields = constraints.filter(({ kind }) => kind !== 'check');
  const checks = constraints.filter(({ kind }) => kind === 'check');
  checks.sort((a, b) => (a.name < b.name ? -1 : 1));
  return [...ofFields, ...checks].map(compileConstraint);
}

function compileConstraint(constraint: Constraint) {
  const { kind, name, fields } = constraint;
  const [field, ...otherFields] = fields;
  const ofField = { kind, name, field: field.name };
  switch (constraint.kind) {
    case 'immutable':
    case 'tree':
      return ofField;
    case 'transitions':
      return { ...ofField, given: Object.fromEntries(constraint.allowed) };
    case 'scale':
      return { ...ofField, given: field.scale };
    case 'same':
      return { ...ofField, given: otherFields.map((other) => other.name) };
    case 'check': {
      // The refusal of an update of other fields would tell the caller something about a hidden field.
      const testsEachUpdate = fields.every(({ permission, readRule }) => (permission ?? readRule) === null);
      return { kind, name, given: compileCheck(constraint.check), tests_each_update: testsEachUpdate };
    }
  }
}

/** Returns the test by which a condition allows only one value in a field, or undefined. */
function findFixingTest(check: Check, field: SpaceField): object | undefined {
  if (check.kind === 'and') return check.checks.map((part) => findFixingTest(part, field)).find(Boolean);
  if (check.kind !== 'comparison' || check.field.name !== field.name || 'field' in check.operand)
    return undefined;

  const [value] = check.operand.values;
  if (check.operator === 'is_null' && value === true) return { is_null: true };
  // With a collation, `eq` also matches spellings that an index tells apart.
  return check.operator === 'eq' && field.collation === null ? { eq: value } : undefined;
}

const hasFewValues = ({ type, values }: SpaceField): boolean => type === 'boolean' || values !== null;

/**
 * Returns the columns of the index of a key: the fields that must be equal, then those that the condition fixes to one value, then the
 * other fields of the condition. Stored indexes are named after their columns, so this order cannot change.
 *
 * A range follows the other fields if these have few values, and a node then searches once for each matching value. Otherwise the range
 * precedes them, and a search skips the rows that do not match.
 */
function listColumns({ fields, range, where }: ConditionalKey) {
  const checkedFields = listCheckedFields(where);
  const testedFields = checkedFields
    .filter(({ index }) => fields.every((field) => field.index !== index))
    .toSorted((a, b) => a.index - b.index);
  const fixedFields = testedFields.filter((field) => findFixingTest(where, field) !== undefined);
  const otherFields = testedFields.filter((field) => !fixedFields.includes(field));
  if (range === null) return { fixedFields, columns: [...fields, ...fixedFields, ...otherFields] };

  const bounds = [range.start, range.end];
  const testsBounds = bounds.some((bound) => checkedFields.includes(bound));
  const isRangeLast = !testsBounds && otherFields.every(hasFewValues);
  const lastColumns = isRangeLast ? [...otherFields, ...bounds] : [...bounds, ...otherFields];
  return { fixedFields, columns: [...range.equalFields, ...fixedFields, ...lastColumns] };
}

/** Returns a key with the columns of its index. */
export function compileConditionalKey(key: ConditionalKey) {
  const { fields, range, where } = key;
  const { fixedFields, columns } = listColumns(key);
  const compiledRange = range && {
    name: `${range.start.name}.without_overlaps`,
    start_column: columns.indexOf(range.start) + 1,
  };

  const condition = compileCheck(where);
  const comparedValues = columns.map((field) => [
    field.name,
    field.type,
    field.collation,
    field.isLowercase,
    field.isNullable,
    field.default,
  ]);
  return {
    fields,
    columns,
    column_names: columns.map(({ name }) => name),
    fixing_tests: fixedFields.map((field) => findFixingTest(where, field)),
    where: condition,
    ...(compiledRange !== null && { range: compiledRange }),
    // Changes with everything that decides which stored rows violate the key.
    signature: digestValue([
      fields.length,
      comparedValues,
      condition,
      ...(compiledRange === null ? [] : [compiledRange]),
    ]),
  };
}
