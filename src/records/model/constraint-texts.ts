import { toEnumMemberName } from '../values/enum-type.js';
import { describeScale } from '../values/scale.js';
import type { StoredValue } from '../values/stored-value.js';
import { listFieldConstraints } from './constraints.js';
import { getConstantDefault } from './initial-values.js';
import { getRelationName, type Check, type Constraint, type Space, type SpaceField } from './space.js';
import { treeViolation } from './tree.js';

/* Describes constraints to clients, with the names of GraphQL. The texts have only what config.yaml says, and no stored value. */

/** The operators that are not listed here read as their names do, such as `starts with`. */
const operatorSymbols: Readonly<Record<string, string>> = {
  eq: '=',
  ne: '!=',
  gt: '>',
  gte: '>=',
  lt: '<',
  lte: '<=',
};

function printValue(value: StoredValue, field: SpaceField): string {
  if (field.values !== null) return toEnumMemberName(String(value));
  return field.type === 'string' ? JSON.stringify(value) : String(value);
}

function printComparison({ field, operator, operand }: Extract<Check, { kind: 'comparison' }>): string {
  const subject = field.graphqlName;
  const symbol = operatorSymbols[operator] ?? operator.replaceAll('_', ' ');
  if ('field' in operand) return `${subject} ${symbol} ${operand.field.graphqlName}`;
  if (operator === 'is_null') return `${subject} is ${operand.values[0] === true ? 'null' : 'not null'}`;

  const values = operand.values.map((value) => printValue(value, field)).join(', ');
  return operator === 'in' ? `${subject} in (${values})` : `${subject} ${symbol} ${values}`;
}

/** Prints a check as a condition, such as `status != CONFIRMED or holdUntil is null`. */
export function printCheck(check: Check): string {
  if (check.kind === 'comparison') return printComparison(check);
  if (check.kind === 'not') return `not (${printCheck(check.check)})`;

  const printPart = (part: Check) => ('checks' in part ? `(${printCheck(part)})` : printCheck(part));
  return check.checks.map(printPart).join(` ${check.kind} `);
}

const listNames = (fields: readonly SpaceField[]): string =>
  fields.map(({ graphqlName }) => graphqlName).join(' and ');

/**
 * Says what a constraint requires, as the end of a sentence that begins with the label of `field`.
 * `row` tells whether the write adds the row. An upsert can do either, so it counts as `stored`.
 */
export function explainViolation(constraint: Constraint, field: SpaceField, row: 'new' | 'stored'): string {
  switch (constraint.kind) {
    case 'immutable':
      return 'cannot be changed';
    case 'transitions':
      if (row === 'new') return `must be ${printValue(getConstantDefault(field), field)} in a new row`;
      return `cannot get this value. ${describeTransitions(constraint)}`;
    case 'same': {
      const [reference, ...sharedFields] = constraint.fields;
      if (field === reference) return `must refer to a row with the same ${listNames(sharedFields)}`;
      return `must be the same as that of the ${getRelationName(reference) || reference.graphqlName}`;
    }
    case 'tree':
      return treeViolation;
    case 'scale':
      return describeScale(field);
    case 'check':
      return `must meet the condition ${printCheck(constraint.check)}`;
    default:
      return constraint satisfies never;
  }
}

function describeTransitions({
  allowed,
  fields: [field],
}: Extract<Constraint, { kind: 'transitions' }>): string {
  const changes = [...allowed]
    .filter(([, nextValues]) => nextValues.length > 0)
    .map(
      ([value, nextValues]) =>
        `${toEnumMemberName(value)} to ${nextValues.map(toEnumMemberName).join(' or ')}`,
    );
  const firstValue = getConstantDefault(field);
  const start = firstValue === null ? '' : `A new row has ${printValue(firstValue, field)}. `;
  return `${start}The value can change from ${changes.join(', and from ')}`;
}

function describeConstraint(constraint: Constraint, field: SpaceField): string {
  switch (constraint.kind) {
    case 'immutable':
      return 'Immutable: an update can only repeat the stored value.';
    case 'transitions':
      return `${describeTransitions(constraint)}.`;
    case 'same':
    case 'scale':
      return `It ${explainViolation(constraint, field, 'stored')}.`;
    case 'tree':
      return 'The rows form a tree: the parent cannot be the row itself, or one of its descendants.';
    case 'check':
      return `The check \`${constraint.name}\` requires ${printCheck(constraint.check)}.`;
    default:
      return constraint satisfies never;
  }
}

/** Returns a sentence for each constraint of a field, for the description of an input field. */
export const describeFieldConstraints = (space: Space, field: SpaceField): readonly string[] =>
  listFieldConstraints(space, field).map((constraint) => describeConstraint(constraint, field));
