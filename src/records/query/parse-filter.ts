import { GraphQLInt } from 'graphql';
import { BadInputError } from '../../base/errors.js';
import { asObject } from '../../base/json.js';
import { withPresentKeys } from '../model/former-names.js';
import { formatId, splitId } from '../model/ids.js';
import { findSpace, type Space, type SpaceField, isDerived } from '../model/space.js';
import { parseOperand, toStored } from '../model/values.js';
import { printDecimalObject } from '../values/exact-number.js';
import { getFieldType } from '../values/field-types.js';
import { maxListLength } from '../values/filter-operators.js';
import type { StoredValue } from '../values/stored-value.js';
import { countCodePoints, normalizeText, findSearchTextProblem } from '../values/texts.js';
import { listFilterKeys, getKeyAsIdField, type FilterKey, type RelationKey } from './filter-keys.js';
import {
  intersectFilters,
  createCompoundFilter,
  everyRow,
  hasRanges,
  namedOperators,
  type FieldConditions,
  type RowFilter,
  toRelationFilter,
} from './filter.js';
import type { Input } from './inputs.js';

/*
 * Validates the GraphQL argument `filter` of a space, and converts it into the `RowFilter` that is sent to the Tarantool nodes.
 * A key whose variable is omitted is missing or undefined, which leaves an empty condition. That is ignored: a function here returns null
 * if its whole part of the filter is empty.
 */

/**
 * Limits for the filters nested in `and`, `or`, `not` and relations: the total numbers of filters and of values, the
 * depth of nesting, and the depth of relations. They bound the work of a node for each row.
 */
export const filterLimits = { filters: 100, values: 1_000, depth: 10, relations: 3 } as const;

/**
 * The total number of characters by which the strings of a filter may exceed the `max` of their fields. A node prepares
 * each string without yielding, so long strings would block it.
 */
const maxExcessLength = 10_000;

/** The maximum number of characters of a full-text search. Each word costs lookups in the index. */
const maxSearchLength = 200;

const operatorNames = namedOperators.map(({ graphqlName }) => graphqlName);

/** The most values of one `in`, and of all nested filters together. */
interface ValueLimits {
  readonly listLength: number;
  readonly values: number;
}

const clientLimits: ValueLimits = { listLength: maxListLength, values: filterLimits.values };
/** Code can pass the ids of all rows of one `find`, also in both branches of an `or`. */
export const codeLimits: ValueLimits = { listLength: 1_000, values: 2_500 };

/** Describes where in the argument the parser is. */
interface ParseContext {
  readonly space: Space;
  /** The spaces that relations can lead to. Null in a subscription, which cannot filter by relations. */
  readonly spaces: readonly Space[] | null;
  /** Names the current input in errors, such as `filter.or[1].salary`. */
  readonly path: string;
  /** The number of filters around the current one. */
  readonly depth: number;
  /** The number of relations around the current filter. */
  readonly relations: number;
  readonly limits: ValueLimits;
  /** Running totals for the limits, shared by all contexts of one argument. */
  readonly counts: { filters: number; values: number; excessLength: number };
}

/** Null could mean "is null" or "any value", and the wrong guess selects all rows. */
export const createMissingConditionError = (path: string): Error =>
  new BadInputError(
    path,
    'has no value: give it one, or leave the condition out. To find null, use isNull: true',
  );

/**
 * Converts the argument `filter` for the nodes. `spaces` has the spaces that relations can lead to, and is null for a subscription.
 * @throws BadInputError for a filter beyond the limits, a condition with null, or an operand that the type of its field cannot have
 */
export function parseFilter(
  space: Space,
  given: object | null | undefined,
  spaces: readonly Space[] | null = [space],
): RowFilter {
  return given == null ? everyRow : parseTopLevel(given, { space, spaces, limits: clientLimits });
}

/** Like `parseFilter`, with the higher limits of custom code. */
export const parseFilterOfCode = (space: Space, given: object, spaces: readonly Space[]): RowFilter =>
  parseTopLevel(given, { space, spaces, limits: codeLimits });

function parseTopLevel(
  given: object,
  { space, spaces, limits }: Pick<ParseContext, 'space' | 'spaces' | 'limits'>,
): RowFilter {
  const counts = { filters: 0, values: 0, excessLength: 0 };
  const context = { space, spaces, limits, path: 'filter', depth: 0, relations: 0, counts };
  return parseFilterObject(asObject(given), context) ?? everyRow;
}

const hasOperand = (conditions: unknown): boolean =>
  Object.values(asObject(conditions)).some((operand) => operand !== undefined);

/**
 * Parses one filter object. Returns null for a nested filter that has keys, but only empty inputs: the `not`, the
 * relation or the alternative of `or` around it is then ignored too. A literal `{}` is not ignored, and matches every
 * row.
 */
function parseFilterObject(input: Input, context: ParseContext): RowFilter | null {
  const given = withPresentKeys(context.space, input, context.path);
  const keys = listFilterKeys(context.space);
  const keyNames = keys.map(({ name }) => name);
  assertKnownKeys(given, keyNames, context);

  const conditionsByField: Record<string, FieldConditions> = {};
  const otherFilters: RowFilter[] = [];
  for (const key of keys) {
    const value = given[key.name];
    if (value === undefined) continue;

    const keyContext = { ...context, path: `${context.path}.${key.name}` };
    if (value === null) {
      // Like an empty text, this can only mean that nothing is searched.
      if (key.kind === 'search') continue;
      throw createMissingConditionError(keyContext.path);
    }
    if (key.kind === 'field') {
      conditionsByField[key.field.name] = parseConditions(asObject(value), key.field, keyContext);
    } else {
      const filter = parseNonFieldKey(value, key, keyContext);
      if (filter !== null) otherFilters.push(filter);
    }
  }
  if (otherFilters.length > 0) return intersectFilters([conditionsByField, ...otherFilters]);

  const isTopLevel = context.depth === 0;
  const isEmptyLiteral = Object.keys(given).length === 0;
  if (isTopLevel || isEmptyLiteral) return conditionsByField;
  const hasConditions = Object.values(conditionsByField).some(hasOperand);
  return hasConditions ? conditionsByField : null;
}

/** Rejects unknown keys, which custom code can pass. Dropping such a condition would match too many rows. */
function assertKnownKeys(given: Input, known: readonly string[], { path }: ParseContext): void {
  const unknown = Object.keys(given).find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw new BadInputError(`${path}.${unknown}`, `is unknown: use ${known.join(', ')}`);
}

function parseNonFieldKey(
  given: unknown,
  key: Exclude<FilterKey, { kind: 'field' }>,
  context: ParseContext,
): RowFilter | null {
  if (key.kind === 'relation') return parseRelation(given, key, context);
  if (key.kind === 'search') return parseSearch(String(given), context);
  if (key.kind === 'id') return hasOperand(given) ? parseIdConditions(asObject(given), context) : null;
  if (key.kind === 'not') {
    const negated = parseNested(given, context);
    return negated === null ? null : createCompoundFilter({ $not: negated });
  }
  return parseAndOr(given, key.kind, context);
}

/** Parses the list of `and` or `or`. Returns null if it has items, but all of them are ignored. */
function parseAndOr(given: unknown, kind: 'and' | 'or', context: ParseContext): RowFilter | null {
  const items = [given].flat();
  const filters = items
    .map((item, index) => parseNested(item, { ...context, path: `${context.path}[${index}]` }))
    .filter((filter) => filter !== null);

  if (items.length > 0 && filters.length === 0) return null;
  if (kind === 'and' || filters.length === 1) return intersectFilters(filters);
  return createCompoundFilter({ $or: filters });
}

/** Parses a full-text search. A blank text is ignored like null, because an empty search box sends it. */
function parseSearch(given: string, context: ParseContext): RowFilter | null {
  const text = normalizeText(given);
  const length = countCodePoints(text);
  if (length > maxSearchLength)
    throw new BadInputError(context.path, `must be ${maxSearchLength} characters long at most`);
  const problem = findSearchTextProblem(text);
  if (problem !== null) throw new BadInputError(context.path, problem);

  // In a nested filter, each character counts as one value.
  if (context.depth > 0) addToTotal('values', length, context);
  if (text === '') return null;

  const fields = context.space.search.map(({ name }) => name);
  return createCompoundFilter({ $search: { fields, text } });
}

function parseNested(given: unknown, context: ParseContext): RowFilter | null {
  if (context.depth === filterLimits.depth)
    throw new BadInputError(context.path, `must be nested ${filterLimits.depth} levels deep at most`);
  addToTotal('filters', 1, context);
  return parseFilterObject(asObject(given), { ...context, depth: context.depth + 1 });
}

/** Adds to a running total. @throws BadInputError if the total exceeds its limit */
function addToTotal(name: 'filters' | 'values', amount: number, { counts, limits }: ParseContext): void {
  counts[name] += amount;
  const max = name === 'values' ? limits.values : filterLimits.filters;
  if (counts[name] <= max) return;
  throw new BadInputError('filter', `must have ${max} ${name} at most inside and, or, not and relations`);
}

function parseRelation(
  given: unknown,
  { space, field, isList, isRecursive }: RelationKey,
  context: ParseContext,
): RowFilter | null {
  const { spaces, path, relations } = context;
  if (spaces === null) {
    const advice = isList ? `subscribe to the changes of ${space}` : `filter by ${field.graphqlName}`;
    throw new BadInputError(
      path,
      `cannot be used in a subscription, which sees only the changed row: ${advice}`,
    );
  }
  if (relations === filterLimits.relations)
    throw new BadInputError(path, `must be ${filterLimits.relations} relations deep at most`);

  const relatedContext = { ...context, space: findSpace(space, spaces), relations: relations + 1 };
  const filter = parseNested(given, relatedContext);
  if (filter === null) return null;
  return createCompoundFilter({
    $related: [toRelationFilter({ space, by: field.name, isList, isRecursive }, filter)],
  });
}

/** Turns conditions on the id into conditions on the fields of the primary key. */
function parseIdConditions(given: Input, context: ParseContext): RowFilter {
  const { space } = context;
  const [firstKeyField] = space.key;
  if (space.key.length === 1)
    return { [firstKeyField.name]: parseConditions(given, getKeyAsIdField(space), context) };

  const parseId = (id: unknown, path: string) => parseCompositeId(id, { ...context, path });
  const filters = namedOperators.map(({ graphqlName: operator }) => {
    const operand = given[operator];
    if (operand === undefined) return everyRow;
    const path = `${context.path}.${operator}`;
    if (operand === null) throw createMissingConditionError(path);
    addValuesToTotal(operand, context);

    if (operator === 'eq') return parseId(operand, path);
    if (operator === 'ne') return createCompoundFilter({ $not: parseId(operand, path) });
    if (operator === 'in')
      return createIdListFilter(space, parseList(operand, { ...context, path }, parseId));
    throw new BadInputError(
      path,
      `cannot compare ids of several parts: filter by ${firstKeyField.graphqlName}`,
    );
  });
  return intersectFilters(filters);
}

/** Joins the filters of composite ids. A node tests each row against all branches of an `or`, so a long list gets few branches. */
function createIdListFilter({ key }: Space, idFilters: readonly RowFilter[]): RowFilter {
  // Cursors of clients depend on the form of the filter.
  if (idFilters.length <= maxListLength) return createCompoundFilter({ $or: idFilters });
  const choices = key.map(({ name }) => mergeBranches(idFilters, name));
  const shortest = choices.reduce((best, choice) => (choice.length < best.length ? choice : best));
  return createCompoundFilter({ $or: shortest });
}

/** Merges the filters that differ only in their `eq` of one field. */
function mergeBranches(
  filters: readonly Record<string, FieldConditions>[],
  fieldName: string,
): readonly RowFilter[] {
  const branches = new Map<string, { others: Record<string, FieldConditions>; values: StoredValue[] }>();
  for (const { [fieldName]: conditions, ...others } of filters) {
    const branchKey = JSON.stringify(others);
    const branch = branches.getOrInsertComputed(branchKey, () => ({ others, values: [] }));
    branch.values.push(toStored(conditions?.['eq']));
  }
  return Array.from(branches.values(), ({ others, values }) =>
    intersectFilters([others, { [fieldName]: { in: values } }]),
  );
}

/** Returns the filter in which each field of a composite primary key equals its part of the id. */
function parseCompositeId(id: unknown, context: ParseContext): RowFilter {
  const parts = splitId(context.space, formatId(id), context.path);
  const entries = context.space.key.map((field, index) => {
    // The parts of an id are strings. The name `id` gives the field the GraphQL type `ID`, which parses strings.
    const idField = { ...field, graphqlName: 'id' };
    return [field.name, { eq: parseFilterValue(parts[index], idField, context) }] as const;
  });
  return Object.fromEntries(entries);
}

/** Parses the conditions on one field, such as `{ gt: 1, lt: 5 }`. */
function parseConditions(given: Input, field: SpaceField, context: ParseContext): FieldConditions {
  assertKnownKeys(given, operatorNames, context);
  if (isDerived(field) && context.spaces === null)
    throw new BadInputError(
      context.path,
      'is a derived field, but a subscription sees only stored values: use a live query',
    );
  const conditions: Record<string, FieldConditions[string]> = {};
  const parse = (value: unknown, path: string) => parseFilterValue(value, field, { ...context, path });

  for (const { name, graphqlName, group, operand } of namedOperators) {
    const value = given[graphqlName];
    if (value === undefined) continue;

    const path = `${context.path}.${graphqlName}`;
    if (value === null) throw createMissingConditionError(path);
    if (group === 'range' && !hasRanges(field))
      throw new BadInputError(path, `cannot compare values of type ${field.type}: use eq, ne or in`);
    addValuesToTotal(value, context);

    if (operand === 'list') {
      conditions[name] = parseList(value, { ...context, path }, parse);
    } else if (operand === 'flag') {
      conditions[name] = Boolean(value);
    } else if (group === 'range' && isNegativeForUnsigned(value, field)) {
      // All unsigned values are above a negative bound (`gte: 0`), and no value is below it (`lt: 0`).
      const isLowerBound = name === 'gt' || name === 'gte';
      conditions[isLowerBound ? 'gte' : 'lt'] = 0;
    } else {
      conditions[name] = parse(value, path);
    }
  }
  return conditions;
}

/**
 * True if the value is a negative integer, and the field is unsigned with more than 32 bits. Such an operand needs special
 * handling, because nodes would cast it to unsigned to compare it.
 */
function isNegativeForUnsigned(value: unknown, field: SpaceField): boolean {
  const isWideUnsigned = field.type === 'unsigned' && getFieldType(field).scalar !== GraphQLInt;
  return isWideUnsigned && /^-[1-9]\d*$/.test(String(value));
}

const nonNegativeInteger = /^(0|[1-9]\d*)$/;
/** The first integer above all ids that the nodes generate. */
const aboveGeneratedIds = 2 ** 53;

/**
 * Parses one operand, to which the `min` and `max` of the field do not apply. An integer outside the range of unsigned
 * values or generated ids is not an error: it is clamped to just outside that range.
 */
function parseFilterValue(value: unknown, field: SpaceField, { path, counts }: ParseContext): StoredValue {
  if (isNegativeForUnsigned(value, field)) return -1;
  if (field.isSerial && nonNegativeInteger.test(String(value)))
    return Math.min(Number(value), aboveGeneratedIds);

  counts.excessLength += measureExcessLength(value, field);
  if (counts.excessLength > maxExcessLength)
    throw new BadInputError(
      path,
      `must be shorter: the strings of a filter may exceed the max of their fields by a total of ${maxExcessLength} characters`,
    );
  return parseOperand(field.type === 'decimal' ? printDecimalObject(value) : value, field, path);
}

/** Returns the number of characters by which a string exceeds the `max` of its field, or 0. */
function measureExcessLength(value: unknown, { type, max }: SpaceField): number {
  if (type !== 'string' || max === null) return 0;
  const text = String(value);
  if (text.length <= max) return 0;
  return Math.max(0, countCodePoints(normalizeText(text)) - max);
}

/** Counts the values of an operand against `limits.values`. The top level is exempt: it has each field only once. */
function addValuesToTotal(operand: unknown, context: ParseContext): void {
  if (context.depth > 0) addToTotal('values', Array.isArray(operand) ? operand.length : 1, context);
}

function parseList<T>(
  given: unknown,
  { path, limits }: ParseContext,
  parse: (value: unknown, path: string) => T,
): readonly T[] {
  const values = [given].flat();
  if (values.length > limits.listLength)
    throw new BadInputError(path, `must hold ${limits.listLength} values at most, not ${values.length}`);
  return values.map((value, index) => parse(value, `${path}[${index}]`));
}
