import { snakeCase } from '../model/names.js';
import type { Check, SpaceField } from '../model/space.js';
import { listFieldOperators } from '../query/filter.js';
import { filterLimits } from '../query/parse-filter.js';
import { getStoredFieldType, isIntegerType } from '../values/field-types.js';
import { maxListLength } from '../values/filter-operators.js';
import { toLowercase } from '../values/lowercase.js';
import { isStoredValue, type StoredValue } from '../values/stored-value.js';
import { isNonEmptyMap, type DeclaredMap, type ReportProblem } from './declared-entries.js';
import { findDerivedNameProblem } from './stored-fields.js';
import { hintAtName } from './hints.js';

/*
 * Parses one entry of `checks` in config.yaml: a filter on the fields of a row, in which `{ field: … }` stands for the value of another
 * field. Each function returns null after it has reported a problem.
 */

export interface CheckContext {
  /** The fields of the space. */
  readonly fields: readonly SpaceField[];
  /** The YAML of the space. */
  readonly entry: DeclaredMap;
  /** The path in config.yaml, for messages. */
  readonly path: string;
  readonly report: ReportProblem;
}

type FieldOperator = ReturnType<typeof listFieldOperators>[number];
type Comparison = Extract<Check, { kind: 'comparison' }>;

/** The groups of the operators that can compare two fields. */
const fieldComparisonGroups = ['equality', 'range'];

const extendPath = (context: CheckContext, suffix: string): CheckContext => ({
  ...context,
  path: context.path + suffix,
});

function refuse({ path, report }: CheckContext, problem: string): null {
  report(path, problem);
  return null;
}

function combine(kind: 'and' | 'or', parts: readonly (Check | null)[]): Check | null {
  const checks = parts.filter((part) => part !== null);
  if (checks.length < parts.length) return null;
  return checks.length > 1 ? { kind, checks } : (checks[0] ?? null);
}

/** `depth` is the number of enclosing filters. */
export function parseCheck(given: unknown, context: CheckContext, depth = 0): Check | null {
  if (!isNonEmptyMap(given))
    return refuse(context, 'must be a filter, such as { ends_at: { gt: { field: starts_at } } }');
  if (depth > filterLimits.depth)
    return refuse(context, `must be nested ${filterLimits.depth} levels deep at most`);

  const parts = Object.entries(given).map(([key, value]) => {
    const nested = extendPath(context, `.${key}`);
    if (key === 'and' || key === 'or') return parseList(key, value, nested, depth + 1);
    if (key !== 'not') return parseConditions(key, value, nested);
    const check = parseCheck(value, nested, depth + 1);
    return check && { kind: 'not' as const, check };
  });
  return combine('and', parts);
}

function parseList(kind: 'and' | 'or', given: unknown, context: CheckContext, depth: number): Check | null {
  if (!Array.isArray(given) || given.length === 0)
    return refuse(context, 'must be a list of at least one filter');
  const parts = given.map((item, index) => parseCheck(item, extendPath(context, `[${index}]`), depth));
  return combine(kind, parts);
}

/** Parses the conditions on one field, such as `{ gt: 0, lte: { field: total } }`. All of them must match. */
function parseConditions(fieldName: string, given: unknown, context: CheckContext): Check | null {
  const field = context.fields.find(({ name }) => name === fieldName);
  if (field === undefined) {
    const names = context.fields.map(({ name }) => name);
    return refuse(
      context,
      findDerivedNameProblem([fieldName], context.entry) ??
        `is unknown; a check reads only its own row: use ${names.join(', ')}, and, or, not${hintAtName(fieldName, names)}`,
    );
  }
  if (!isNonEmptyMap(given)) return refuse(context, 'must be a condition, such as { gt: 0 }');

  const operators = listFieldOperators(field);
  const comparisons = Object.entries(given).map(([name, givenOperand]): Check | null => {
    const nested = extendPath(context, `.${name}`);
    const operator = operators.find((candidate) => candidate.name === snakeCase(name));
    if (operator === undefined) {
      const names = operators.map((candidate) => candidate.name).join(', ');
      return refuse(nested, `is unknown; use ${names || 'another field'}`);
    }

    const operand = isNonEmptyMap(givenOperand)
      ? parseOtherField(givenOperand, { field, operator }, nested)
      : parseConstants(givenOperand, { field, operator }, nested);
    return operand && { kind: 'comparison', field, operator: operator.name, operand };
  });
  return combine('and', comparisons);
}

interface Condition {
  readonly field: SpaceField;
  readonly operator: FieldOperator;
}

function parseOtherField(
  given: DeclaredMap,
  { field, operator }: Condition,
  context: CheckContext,
): Comparison['operand'] | null {
  if ('claim' in given)
    return refuse(context, 'must not name a claim: a check holds for every caller. Use a row-level rule');
  const other = context.fields.find(({ name }) => name === given['field']);
  if (other === undefined || Object.keys(given).length > 1)
    return refuse(
      context,
      findDerivedNameProblem([given['field']], context.entry) ??
        'must be a value, or name a field of the space: { field: starts_at }',
    );

  if (!fieldComparisonGroups.includes(operator.group))
    return refuse(context, 'cannot compare two fields; use eq, ne, gt, gte, lt or lte');
  const areIntegers = isIntegerType(field.type) && isIntegerType(other.type);
  if (field.type !== other.type && !areIntegers)
    return refuse(context, `cannot compare the type ${field.type} with ${other.name}, of type ${other.type}`);
  if (field.collation !== null || other.collation !== null)
    return refuse(context, 'cannot compare two fields if one has a collation');
  if (field.isLowercase !== other.isLowercase)
    return refuse(context, 'cannot compare two fields if only one has lowercase: true');
  return { field: other };
}

function parseConstants(
  given: unknown,
  { field, operator }: Condition,
  context: CheckContext,
): Comparison['operand'] | null {
  if (operator.operand === 'flag')
    return typeof given === 'boolean' ? { values: [given] } : refuse(context, 'must be true or false');

  const isList = operator.operand === 'list';
  const items: readonly unknown[] = isList && Array.isArray(given) ? given : [given];
  const values = items.filter((item) => isValueOf(field, item));
  if (field.isLowercase && values.some((value) => toLowercase(String(value)) !== value))
    return refuse(context, `must be in lower case, as ${field.name} is`);
  if (values.length === items.length && items.length >= 1 && items.length <= maxListLength) return { values };

  const expected = field.values === null ? `of type ${field.type}` : `of ${field.values.join(', ')}`;
  if (isList) return refuse(context, `must be a list of 1 to ${maxListLength} values ${expected}`);
  return refuse(context, `must be a value ${expected}${given === null ? '; for null, use is_null' : ''}`);
}

/** The limits of the field do not matter: a check can compare with a value that no row has. */
function isValueOf(field: SpaceField, value: unknown): value is StoredValue {
  if (!isStoredValue(value) || value === null) return false;
  if (field.values !== null) return field.values.some((allowed) => allowed === value);
  const type = getStoredFieldType(field);
  return (type.acceptsDeclared ?? type.accepts)(value);
}

/** Returns the fields that a check reads, each once, in the order of their first mention. */
export function listCheckedFields(check: Check): readonly SpaceField[] {
  if (check.kind === 'not') return listCheckedFields(check.check);
  if (check.kind !== 'comparison') return [...new Set(check.checks.flatMap(listCheckedFields))];
  return 'field' in check.operand ? [...new Set([check.field, check.operand.field])] : [check.field];
}
