import { getNamedType, isLeafType, type GraphQLInputType } from 'graphql';
import { isAcceptedBy } from '../../records/values/scalars.js';
import {
  buildExample,
  isList,
  isValues,
  listInputs,
  toList,
  Variable,
  type Input,
  type Values,
} from './forms.js';
import { findByName, normalizeName, operatorSynonyms } from './vocabulary.js';

/* Rewrites the filters of other APIs, one level at a time. A difference in meaning is added to `notes`. */

const hasInput = (type: GraphQLInputType, wanted: string): boolean =>
  listInputs(type).some(({ name }) => name === wanted);

const isFilter = (type: GraphQLInputType): boolean => /Filter_*$/.test(getNamedType(type).name);

/** True for the filter of a space, such as `EmployeeFilter`. */
export const isRowFilter = (type: GraphQLInputType): boolean =>
  isFilter(type) && hasInput(type, 'and') && hasInput(type, 'not');

/** True for the operators of a field, such as `StringFilter`. */
export const isCondition = (type: GraphQLInputType): boolean =>
  isFilter(type) && !isRowFilter(type) && (hasInput(type, 'eq') || hasInput(type, 'isNull'));

export function rewriteFilter(filter: unknown, type: GraphQLInputType, notes: Set<string>): Values {
  if (Array.isArray(filter)) return { and: filter };

  const inputs = listInputs(type);
  if (!isValues(filter)) {
    notes.add('A filter is an object of fields and their operators.');
    const field = inputs.find((input) => isCondition(input.type));
    return field === undefined ? {} : { [field.name]: buildConditionExample(field.type) };
  }

  const parts = Object.entries(filter).flatMap(([key, value]) => {
    const input = findByName(inputs, key);
    if (input === undefined) return [splitOperatorSuffix(key, value, inputs)];
    if (value === null) notes.add('A condition cannot be null; isNull finds nulls.');
    if (isCondition(input.type)) return rewriteCondition(input, value);
    if (isRowFilter(input.type)) return rewriteNestedFilter(input, expandRelatedValue(input, value, notes));
    return [{ [key]: value }];
  });
  const members = parts.flatMap((part) => Object.entries(part));
  const merged = Object.fromEntries(members);
  return Object.keys(merged).length === members.length ? merged : { and: parts };
}

/** `team: "Juniors"` -> `team: { name: "Juniors" }`, with the first field that can have the value. Any other filter is returned unchanged. */
function expandRelatedValue({ name, type }: Input, value: unknown, notes: Set<string>): unknown {
  const isBare = typeof value === 'string' || typeof value === 'number';
  if (!isBare || ['and', 'or', 'not'].includes(name)) return value;

  const field = listInputs(type).find((input) => canEqual(input, value));
  if (field === undefined) return value;
  notes.add(`${name} is a relation: name one of its fields.`);
  return { [field.name]: value };
}

function canEqual({ type }: Input, value: string | number): boolean {
  const operandType = getNamedType(findByName(listInputs(type), 'eq')?.type);
  if (!isLeafType(operandType)) return false;
  // The scalar ID accepts any text, but generated ids are numbers.
  return operandType.name === 'ID' ? /^\d+$/.test(String(value)) : isAcceptedBy(operandType, value);
}

/** `salary_gt: 1` -> `salary: { gt: 1 }`. Any other member is returned unchanged. */
function splitOperatorSuffix(key: string, value: unknown, inputs: readonly Input[]): Values {
  const field = inputs.find(({ name, type }) => key.startsWith(`${name}_`) && isCondition(type));
  if (field === undefined) return { [key]: value };

  const operator = key.slice(field.name.length + 1);
  return { [field.name]: { [operator]: value } };
}

/** Returns filters that must all match. A negated operator, such as `notIn`, becomes `not` around the field. */
function rewriteCondition({ name }: Input, condition: unknown): readonly Values[] {
  if (
    condition instanceof Variable &&
    condition.type !== undefined &&
    isLeafType(getNamedType(condition.type))
  ) {
    const operator = isList(condition.type) ? 'in' : 'eq';
    return [{ [name]: { [operator]: condition } }];
  }
  if (!isValues(condition)) return [{ [name]: condition }];

  const negations: Values[] = [];
  const others: [string, unknown][] = [];
  for (const [key, operand] of Object.entries(condition)) {
    const negated = /^(?:n|not)(in|i?like|contains|includes|startswith)$/.exec(normalizeName(key))?.[1];
    if (negated !== undefined) negations.push({ not: { [name]: { [negated]: operand } } });
    else if (key === 'not' && isValues(operand)) negations.push({ not: { [name]: operand } });
    else others.push([key, operand]);
  }
  if (negations.length > 0 && others.length === 0) return negations;
  return [{ [name]: Object.fromEntries(others) }, ...negations];
}

/** Returns filters that must all match, for a relation with `some`, `every` or `none`, and for `NOT` of a list. */
function rewriteNestedFilter({ name, type }: Input, filter: unknown): readonly Values[] {
  if (name === 'not' && Array.isArray(filter)) return [{ not: { or: filter } }];

  const isQuantifier = (key: string) =>
    ['some', 'is', 'every', 'none', 'isNot'].includes(key) && !hasInput(type, key);
  if (!isValues(filter) || !Object.keys(filter).some(isQuantifier)) return [{ [name]: filter }];

  return Object.entries(filter).map(([key, inner]) => {
    if (!isQuantifier(key)) return { [name]: { [key]: inner } };
    if (key === 'every') return { not: { [name]: { not: inner } } };
    if (key === 'none' || key === 'isNot') return { not: { [name]: inner } };
    return { [name]: inner };
  });
}

/** Rewrites the condition on one field: a bare value, or an object of operators. */
export function rewriteOperators(condition: unknown, type: GraphQLInputType, notes: Set<string>): Values {
  if (Array.isArray(condition)) return { in: condition };
  if (!isValues(condition)) return { eq: condition };

  const operators = new Map<string, unknown>();
  for (const member of Object.entries(condition)) {
    for (const [name, operand] of Object.entries(rewriteOperator(member, type, notes))) {
      if (operators.has(name)) notes.add(`Two conditions with ${name} need and: […].`);
      operators.set(name, operand);
    }
  }

  // Unknown operators are dropped later, and an empty condition would show nothing.
  const needsExample = operators.size > 0 && ![...operators.keys()].some((name) => hasInput(type, name));
  return { ...Object.fromEntries(operators), ...(needsExample && buildConditionExample(type)) };
}

function rewriteOperator(
  [key, operand]: readonly [string, unknown],
  type: GraphQLInputType,
  notes: Set<string>,
): Values {
  if (hasInput(type, key)) return { [key]: operand };

  const normalized = normalizeName(key);
  if (/^(ilike|mode)$|insensitive$/.test(normalized))
    notes.add('Case is ignored only if the field has a collation.');
  if (normalized === 'mode') return {};

  const guess = normalized.replace(/insensitive$/, '');
  if (/^i?like$/.test(guess) && hasInput(type, 'contains')) return rewriteLike(operand, notes);

  const bounds = toList(operand);
  if (guess === 'between' && bounds.length === 2) return { gte: bounds[0], lte: bounds[1] };

  const name = findByName(listInputs(type), guess, operatorSynonyms)?.name ?? key;
  if (operand === null && (name === 'eq' || name === 'ne')) return { isNull: name === 'eq' };
  return { [name]: operand };
}

function rewriteLike(pattern: unknown, notes: Set<string>): Values {
  if (typeof pattern === 'string') {
    if (/^%[^%_\\]+%$/.test(pattern)) return { contains: pattern.slice(1, -1) };
    if (/^[^%_\\]+%$/.test(pattern)) return { startsWith: pattern.slice(0, -1) };
  }

  notes.add('There are no patterns: eq, startsWith and contains take plain text.');
  if (typeof pattern !== 'string') return { contains: pattern };
  return { contains: /[^%]+/.exec(pattern)?.[0] ?? 'text' };
}

function buildConditionExample(type: GraphQLInputType): Values {
  const [operator] = listInputs(type);
  return operator === undefined ? {} : { [operator.name]: buildExample(operator.type) };
}
