import { GraphQLInt } from 'graphql';
import { BadInputError } from '../../base/errors.js';
import { asObject } from '../../base/json.js';
import { withPresentKeys } from '../model/former-names.js';
import { formatId, splitId } from '../model/ids.js';
import { findSpace, type Space, type SpaceField } from '../model/space.js';
import { parseOperand } from '../model/values.js';
import { fieldTypeOf } from '../values/field-types.js';
import { maxListLength } from '../values/filter-operators.js';
import type { StoredValue } from '../values/stored-value.js';
import { lengthOf, normalText, problemWithSearchText } from '../values/texts.js';
import { filterKeysOf, idFieldOf, type FilterKey, type RelationKey } from './filter-keys.js';
import {
  allOf,
  combined,
  everyRow,
  hasRanges,
  namedOperators,
  type Conditions,
  type RowFilter,
} from './filter.js';
import type { Input } from './inputs.js';

/** Of the filters inside `and`, `or`, `not` and relations, together. They bound the work of a node for each row. */
export const filterLimits = { filters: 100, values: 1_000, depth: 10, relations: 3 } as const;

/** Characters beyond the `max` of their fields, in the whole filter. A node prepares each text without a yield. */
const maxExcessLength = 10_000;

/** Characters of a `search`. Each of its words costs lookups in the index. */
const maxSearchLength = 200;

const operatorNames = namedOperators.map(({ graphqlName }) => graphqlName);

/** Where a filter stands in the argument. */
interface Place {
  readonly space: Space;
  readonly spaces: readonly Space[] | null;
  readonly path: string;
  readonly depth: number;
  readonly relations: number;
  /** Shared by all places of an argument. */
  readonly counts: { filters: number; values: number; excessLength: number };
}

/**
 * Converts the argument `filter` for the nodes. `spaces` are those that relations lead to; null for a subscription.
 * @throws BadInputError for a filter beyond the limits, or an operand that the type of its field cannot have
 */
export function parseFilter(
  space: Space,
  given: object | null | undefined,
  spaces: readonly Space[] | null = [space],
): RowFilter {
  if (given == null) return everyRow;
  const counts = { filters: 0, values: 0, excessLength: 0 };
  return (
    parseKeys(asObject(given), { space, spaces, path: 'filter', depth: 0, relations: 0, counts }) ?? everyRow
  );
}

const hasOperand = (conditions: unknown): boolean =>
  Object.values(asObject(conditions)).some((operand) => operand != null);

/** Null if a nested filter has only empty inputs: then the `not`, the relation or the part of `or` around it is ignored too. */
function parseKeys(input: Input, outer: Place): RowFilter | null {
  const given = withPresentKeys(outer.space, input, outer.path);
  const keys = filterKeysOf(outer.space);
  assertKnown(
    given,
    keys.map(({ name }) => name),
    outer,
  );
  const fields: Record<string, Conditions> = {};
  const others: (RowFilter | null)[] = [];
  for (const key of keys) {
    const value = given[key.name];
    if (value == null) continue;
    const place = { ...outer, path: `${outer.path}.${key.name}` };
    if (key.kind === 'field') fields[key.field.name] = parseConditions(asObject(value), key.field, place);
    else others.push(parseOther(value, key, place));
  }
  const used = others.filter((other) => other !== null);
  if (used.length > 0) return allOf([fields, ...used]);
  const isIgnored =
    outer.depth > 0 && Object.keys(given).length > 0 && !Object.values(fields).some(hasOperand);
  return isIgnored ? null : fields;
}

/** Custom code can pass any key. A dropped condition would match too many rows. @throws BadInputError */
function assertKnown(given: Input, known: readonly string[], { path }: Place): void {
  const unknown = Object.keys(given).find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw new BadInputError(`${path}.${unknown}`, `is unknown: use ${known.join(', ')}`);
}

function parseOther(
  given: unknown,
  key: Exclude<FilterKey, { kind: 'field' }>,
  place: Place,
): RowFilter | null {
  if (key.kind === 'relation') return parseRelation(given, key, place);
  if (key.kind === 'search') return parseSearch(String(given), place);
  if (key.kind === 'id') return hasOperand(given) ? parseIds(asObject(given), place) : null;
  if (key.kind === 'not') {
    const $not = parseNested(given, place);
    return $not && combined({ $not });
  }
  const parts = [given]
    .flat()
    .map((part, at) => parseNested(part, { ...place, path: `${place.path}[${at}]` }));
  const used = parts.filter((part) => part !== null);
  if (used.length === 0 && parts.length > 0) return null;
  return key.kind === 'and' || used.length === 1 ? allOf(used) : combined({ $or: used });
}

/** A blank text is ignored like null: it is what an empty search box sends. */
function parseSearch(given: string, place: Place): RowFilter | null {
  const text = normalText(given);
  const isTooLong = lengthOf(text) > maxSearchLength;
  const problem = isTooLong
    ? `must be ${maxSearchLength} characters long at most`
    : problemWithSearchText(text);
  if (problem !== null) throw new BadInputError(place.path, problem);
  if (place.depth > 0) count('values', lengthOf(text), place);
  const fields = place.space.search.map(({ name }) => name);
  return text === '' ? null : combined({ $search: { fields, text } });
}

function parseNested(given: unknown, place: Place): RowFilter | null {
  if (place.depth === filterLimits.depth)
    throw new BadInputError(place.path, `must be nested ${filterLimits.depth} levels deep at most`);
  count('filters', 1, place);
  return parseKeys(asObject(given), { ...place, depth: place.depth + 1 });
}

function count(name: 'filters' | 'values', amount: number, { counts }: Place): void {
  counts[name] += amount;
  if (counts[name] <= filterLimits[name]) return;
  throw new BadInputError(
    'filter',
    `must have ${filterLimits[name]} ${name} at most inside and, or, not and relations`,
  );
}

function parseRelation(
  given: unknown,
  { space, field, isList }: RelationKey,
  place: Place,
): RowFilter | null {
  const { spaces, path, relations } = place;
  if (spaces === null) {
    const advice = isList ? `subscribe to the changes of ${space}` : `filter by ${field.graphqlName}`;
    throw new BadInputError(
      path,
      `cannot be used in a subscription, which sees only the changed row: ${advice}`,
    );
  }
  if (relations === filterLimits.relations)
    throw new BadInputError(path, `must be ${filterLimits.relations} relations deep at most`);
  const filter = parseNested(given, { ...place, space: findSpace(space, spaces), relations: relations + 1 });
  return filter && combined({ $related: [{ space, by: field.name, is_list: isList, filter }] });
}

/** Turns conditions on the id into conditions on the fields of the primary key. */
function parseIds(given: Input, place: Place): RowFilter {
  const { space } = place;
  if (space.key.length === 1) return { [space.key[0].name]: parseConditions(given, idFieldOf(space), place) };
  const rowWith = (id: unknown, path: string): RowFilter => {
    const parts = splitId(space, formatId(id), path);
    const parse = (field: SpaceField, at: number) =>
      parseValue(parts[at], { ...field, graphqlName: 'id' }, { ...place, path });
    return Object.fromEntries(space.key.map((field, at) => [field.name, { eq: parse(field, at) }]));
  };
  const filters = namedOperators.map(({ graphqlName: name }) => {
    const [value, path] = [given[name], `${place.path}.${name}`];
    if (value == null) return everyRow;
    countValues(value, place);
    if (name === 'eq') return rowWith(value, path);
    if (name === 'ne') return combined({ $not: rowWith(value, path) });
    if (name === 'in') return combined({ $or: parseList(value, path, rowWith) });
    throw new BadInputError(
      path,
      `cannot compare ids of several parts: filter by ${space.key[0].graphqlName}`,
    );
  });
  return allOf(filters);
}

function parseConditions(given: Input, field: SpaceField, place: Place): Conditions {
  assertKnown(given, operatorNames, place);
  const conditions: Record<string, Conditions[string]> = {};
  const parse = (value: unknown, path: string) => parseValue(value, field, { ...place, path });
  for (const { name, graphqlName, group, operand } of namedOperators) {
    const value = given[graphqlName];
    if (value == null) continue;
    const path = `${place.path}.${graphqlName}`;
    if (group === 'range' && !hasRanges(field))
      throw new BadInputError(path, `cannot compare values of type ${field.type}: use eq, ne or in`);
    countValues(value, place);
    if (operand === 'list') conditions[name] = parseList(value, path, parse);
    else if (group === 'range' && isBelowType(value, field))
      conditions[name.startsWith('g') ? 'gte' : 'lt'] = 0;
    else conditions[name] = operand === 'flag' ? Boolean(value) : parse(value, path);
  }
  return conditions;
}

/** True for a negative number where the type of the field has none. Nodes would compare it as unsigned with their large integers. */
const isBelowType = (value: unknown, field: SpaceField): boolean =>
  field.type === 'unsigned' && fieldTypeOf(field).scalar !== GraphQLInt && /^-[1-9]\d*$/.test(String(value));

/** The limits of the field do not apply. An id that no row can have becomes the nearest one of that kind. */
function parseValue(value: unknown, field: SpaceField, { path, counts }: Place): StoredValue {
  if (isBelowType(value, field)) return -1;
  if (field.isSerial && /^(0|[1-9]\d*)$/.test(String(value))) return Math.min(Number(value), 2 ** 53);
  if (field.max !== null && field.type === 'string' && String(value).length > field.max)
    counts.excessLength += Math.max(0, lengthOf(normalText(String(value))) - field.max);
  if (counts.excessLength > maxExcessLength)
    throw new BadInputError(
      path,
      `must be shorter: the texts of a filter can exceed the limits of their fields by ${maxExcessLength} characters`,
    );
  return parseOperand(value, field, path);
}

/** At the top, the number of fields limits the values. */
function countValues(operand: unknown, place: Place): void {
  if (place.depth > 0) count('values', Array.isArray(operand) ? operand.length : 1, place);
}

function parseList<T>(
  given: unknown,
  path: string,
  parse: (value: unknown, path: string) => T,
): readonly T[] {
  const values = [given].flat();
  if (values.length > maxListLength)
    throw new BadInputError(path, `must hold ${maxListLength} values at most, not ${values.length}`);
  return values.map((value, index) => parse(value, `${path}[${index}]`));
}
