import type { Id } from '../model/ids.js';
import { camelCase } from '../model/names.js';
import { fitsDeclaredType, Row } from '../model/row.js';
import { findField, type Space, type SpaceField, listAllFields } from '../model/space.js';
import { isFloat, getFieldType, fieldTypes } from '../values/field-types.js';
import { filterOperators, type FilterOperator } from '../values/filter-operators.js';
import type { StoredValue } from '../values/stored-value.js';
import { toSearchableText, createWordSearch } from '../values/words.js';
import { hasIdType } from './filter-keys.js';

/*
 * Filters on the rows of a space, in the form that is sent to the Tarantool nodes, such as `{ salary: { gt: 100 }, $or: […] }`. This
 * module combines and inspects filters, and evaluates them in the gateway.
 */

/** The conditions on one field: operands by the name of their operator, such as `{ gt: 1, lt: 5 }`. */
export type FieldConditions = Readonly<Record<string, StoredValue | readonly StoredValue[]>>;

/** Gives a result to a walk in a tree that needs more than `levels`. */
interface WalkLimit {
  readonly levels: number;
  readonly matches_beyond: boolean;
}

/** Matches a row if a related row of `space` matches `filter`. */
export interface RelationFilter {
  readonly space: string;
  /** The foreign key: a field of the related row if `is_list`, otherwise of the filtered row. */
  readonly by: string;
  readonly is_list: boolean;
  /** Follows the reference again and again, also through rows that do not match. */
  readonly is_recursive?: true | WalkLimit;
  /** Only with a `WalkLimit`: the walk ends at a row that fails this filter. It has no relations, and `filter` includes it. */
  readonly through?: RowFilter;
  readonly filter: RowFilter;
  /**
   * The rows of `space` that the caller may read. Absent if that space has no access rules, or if this relation is
   * itself part of a rule.
   */
  readonly access?: RowFilter;
}

/**
 * A full-text search, which matches if the fields together have all words of the text. The fields are listed, because a
 * node's configuration can name other search fields than the gateway's.
 */
type Search = { readonly fields: readonly string[]; readonly text: string };

/** A new key with nested filters also belongs into `isFlat`, `omitNestedFilters`, `listSubfilters` and `mapFilter`. */
interface Combinations {
  readonly $and?: readonly RowFilter[];
  readonly $or?: readonly RowFilter[];
  readonly $not?: RowFilter;
  readonly $related?: readonly RelationFilter[];
  readonly $search?: Search;
}

/** A filter as it is sent to the nodes: conditions by field name, and other filters. All keys must match. */
export type RowFilter = Readonly<Record<string, FieldConditions>> & Combinations;

/** The filter that matches every row. Like `noRow`, it is recognized by identity. */
export const everyRow: RowFilter = {};

/**
 * Builds a filter from `$` keys such as `$or`. A function is needed because TypeScript rejects an object literal with these keys
 * as a `RowFilter`. If `fields` is given, the keys are added to that object.
 */
export const createCompoundFilter = (
  others: Combinations,
  fields: Record<string, FieldConditions> = {},
): RowFilter => Object.assign(fields, others);

export const toRelationFilter = (
  { space, by, isList, isRecursive }: { space: string; by: string; isList: boolean; isRecursive?: boolean },
  filter: RowFilter,
): RelationFilter => ({
  space,
  by,
  is_list: isList,
  ...(isRecursive === true && { is_recursive: true }),
  filter,
});

/** Restates a recursive relation as its first step: an ancestor matches if the parent matches, or an ancestor of the parent. */
export function unrollRelation(related: RelationFilter): RelationFilter {
  const { is_recursive: walk } = related;
  if (walk === undefined) return related;
  const known = unrolledRelations.get(related);
  if (known !== undefined) return known;

  const { space, by, is_list: isList, filter, access = everyRow } = related;
  const restOfWalk = walk === true ? walk : { ...walk, levels: walk.levels - 1 };
  const furtherSteps = createCompoundFilter({ $related: [{ ...related, is_recursive: restOfWalk }] });
  const firstStep = toRelationFilter(
    { space, by, isList },
    uniteFilters([intersectFilters([filter, access]), restrictToPassableRows(furtherSteps, related)]),
  );
  const unrolled = related.access === undefined ? firstStep : { ...firstStep, access: everyRow };
  unrolledRelations.set(related, unrolled);
  return unrolled;
}

/** Limits a filter to the rows through which the walk of a relation goes on. */
export const restrictToPassableRows = (filter: RowFilter, { through }: RelationFilter): RowFilter =>
  through === undefined ? filter : intersectFilters([through, filter]);

/** Reads are batched only if their filters are the same object. */
const unrolledRelations = new WeakMap<RelationFilter, RelationFilter>();

export const noRow: RowFilter = createCompoundFilter({ $or: [] });

/** Combines filters with OR. Simplifies the result to `everyRow` or `noRow` where it can. */
export function uniteFilters(filters: readonly RowFilter[]): RowFilter {
  const alternatives = filters.filter((filter) => filter !== noRow);
  if (alternatives.includes(everyRow)) return everyRow;
  if (alternatives.length > 1) return createCompoundFilter({ $or: alternatives });
  return alternatives[0] ?? noRow;
}

export function negateFilter(filter: RowFilter): RowFilter {
  if (filter === everyRow) return noRow;
  if (filter === noRow) return everyRow;
  return createCompoundFilter({ $not: filter });
}

/** Returns the filter that matches the row with this id. */
export function createIdFilter({ key }: Space, id: Id): RowFilter {
  const parts = [id].flat();
  return Object.fromEntries(key.map(({ name }, index) => [name, { eq: parts[index] ?? null }]));
}

/** True if a filter has neither subfilters nor relations. */
export const isFlat = ({ $and, $or, $not, $related }: RowFilter): boolean =>
  ($and ?? $or ?? $not ?? $related) === undefined;

/** Returns the conditions on fields and the search at the top level of a filter. */
export function omitNestedFilters(filter: RowFilter): RowFilter {
  const { $and: _and, $or: _or, $not: _not, $related: _related, ...conditions } = filter;
  return conditions;
}

/** Lists the filters directly under `$and`, `$or` and `$not`. They test the same row, unlike the filter of a relation. */
export const listSubfilters = ({ $and = [], $or = [], $not }: RowFilter): readonly RowFilter[] =>
  $not === undefined ? [...$and, ...$or] : [...$and, ...$or, $not];

/** Lists a filter and its subfilters at any depth, each before its own subfilters. Does not enter relations. */
export function flattenFilter(filter: RowFilter): readonly RowFilter[] {
  // This runs for each read, and `flatMap` is slow in V8.
  if (isFlat(filter)) return [filter];
  const parts: RowFilter[] = [];
  const visit = (part: RowFilter): void => {
    parts.push(part);
    for (const subfilter of listSubfilters(part)) visit(subfilter);
  };
  visit(filter);
  return parts;
}

/** Like `flattenFilter`, but enters only `$and`, so a row must match all listed filters. */
export const flattenAnd = (filter: RowFilter): readonly RowFilter[] => [
  filter,
  ...(filter.$and ?? []).flatMap(flattenAnd),
];

/** Lists the relations of a filter and of its subfilters, but not those inside other relations. */
export function listRelationFilters(filter: RowFilter): readonly RelationFilter[] {
  const relations: RelationFilter[] = [];
  for (const { $related } of flattenFilter(filter)) if ($related) relations.push(...$related);
  return relations;
}

/** `isNegated` is true inside an odd number of `$not`. */
type Polarity = { readonly isNegated: boolean };

export type RelationReplacer = (related: RelationFilter, polarity: Polarity) => RowFilter;

interface FilterMapping {
  /** Replaces the conditions on one field. If absent, a filter without relations stays the same object. */
  readonly field?: (name: string, conditions: FieldConditions, polarity: Polarity) => RowFilter;
  readonly relation: RelationReplacer;
  /** If true, a filter that is decided by its parts becomes `everyRow` or `noRow`, and so loses its other parts. */
  readonly simplifies: boolean;
}

/** Rebuilds a filter and its subfilters from the replacements of their parts. Does not enter relations. */
export function mapFilter(
  filter: RowFilter,
  mapping: FilterMapping,
  polarity: Polarity = { isNegated: false },
): RowFilter {
  const { field, relation, simplifies } = mapping;
  if (field === undefined && listRelationFilters(filter).length === 0) return filter;

  const { $and = [], $or, $not, $related = [] } = filter;
  const mapNested = (nested: RowFilter) => mapFilter(nested, mapping, polarity);
  const alternatives = $or?.map(mapNested);
  const excluded = $not && mapFilter($not, mapping, { isNegated: !polarity.isNegated });

  const own = omitNestedFilters(filter);
  const parts =
    field === undefined
      ? [own]
      : Object.entries<FieldConditions>(own).map(([key, value]) =>
          isCompoundKey(key) ? { [key]: value } : field(key, value, polarity),
        );
  parts.push(...$and.map(mapNested));
  if (alternatives)
    parts.push(simplifies ? uniteFilters(alternatives) : createCompoundFilter({ $or: alternatives }));
  if (excluded) parts.push(simplifies ? negateFilter(excluded) : createCompoundFilter({ $not: excluded }));
  for (const related of $related) parts.push(relation(related, polarity));

  if (!simplifies) return intersectFilters(parts);
  if (parts.includes(noRow)) return noRow;
  return parts.some(hasConditions) ? intersectFilters(parts) : everyRow;
}

export const hasConditions = (filter: RowFilter): boolean => Object.keys(filter).length > 0;

/** Returns the two fields that are equal in related rows: `near` is the field of `space`, and `far` the field of `other`. */
export function getJoinFields(
  space: Space,
  { by, is_list: isList }: RelationFilter,
  other: Space,
): readonly [near: SpaceField, far: SpaceField] {
  return isList ? [space.key[0], findField(by, other)] : [findField(by, space), other.key[0]];
}

/** Returns the fields that a filter tests or searches at its top level, ignoring nested filters. */
export const listTestedFields = (space: Space, filter: RowFilter): readonly SpaceField[] =>
  listAllFields(space).filter(({ name }) => name in filter || filter.$search?.fields.includes(name));

/** The filter operators, each with its name in GraphQL. */
export const namedOperators = filterOperators.map((operator) => ({
  ...operator,
  graphqlName: camelCase(operator.name),
}));

/** True if a field supports `gt`, `gte`, `lt` and `lte`. */
export function hasRanges(field: SpaceField): boolean {
  // All ids have the GraphQL type `ID`, so their declared type decides whether they have an order.
  const type = hasIdType(field) ? fieldTypes[field.type] : getFieldType(field);
  return type.operators.includes('range');
}

/** The operators that a field supports. */
export const listFieldOperators = (field: SpaceField): typeof namedOperators =>
  namedOperators.filter(({ group }) => {
    if (group === 'range') return hasRanges(field);
    return group === 'null' ? field.isNullable : getFieldType(field).operators.includes(group);
  });

const isCompoundKey = (key: string): boolean => key.startsWith('$');

const shareOperator = (a: FieldConditions, b: FieldConditions): boolean =>
  Object.keys(a).some((name) => name in b);

/**
 * Combines filters with AND. Conditions stay at the top level where they can, because the choice of an index looks only
 * there. Keys that would overwrite each other go into `$and`.
 */
export function intersectFilters(filters: readonly RowFilter[]): RowFilter {
  const merged: Record<string, FieldConditions> = {};
  const $and: RowFilter[] = [];
  for (const filter of filters) {
    for (const [key, value] of Object.entries<FieldConditions>(filter)) {
      const existing = merged[key];
      if (key === '$and') {
        $and.push(...(filter.$and ?? []));
      } else if (existing === undefined) {
        merged[key] = value;
      } else if (isCompoundKey(key) || shareOperator(value, existing)) {
        $and.push({ [key]: value });
      } else {
        merged[key] = { ...existing, ...value };
      }
    }
  }
  return $and.length === 0 ? merged : createCompoundFilter({ $and }, merged);
}

/** True if the filter has an empty `in` or `or`: no node needs to be asked. */
export function matchesNothing(filter: RowFilter): boolean {
  if (filter.$or?.length === 0) return true;
  return Object.values<FieldConditions>(filter).some(
    ({ in: list }) => Array.isArray(list) && list.length === 0,
  );
}

/**
 * True if a filter needs a "budget": a limit on the number of rows that the nodes examine. That is the case if the filter has a
 * `$` key, `ne`, or a range on a string or an id. All other filters may scan a whole space.
 */
export function needsBudget({ fields }: Space, filter: RowFilter): boolean {
  return Object.entries<FieldConditions>(filter).some(([key, { ne, gt, gte, lt, lte }]) => {
    if (isCompoundKey(key) || ne !== undefined) return true;

    const rangeBound = gt ?? gte ?? lt ?? lte;
    if (rangeBound === undefined) return false;
    return fields.some((field) => field.name === key && (field.type === 'string' || hasIdType(field)));
  });
}

/**
 * Tests a row against a filter. A matcher cannot read other rows, so the caller passes the relations of the filter that
 * the row satisfies.
 * @throws TypeError if it must evaluate a relation without `satisfiedRelations`
 */
type Matcher = (row: Row, satisfiedRelations?: ReadonlySet<RelationFilter>) => boolean;

/** Compiles a filter into a function that tests a row, with the same result as read/filter.lua on the nodes. */
export function createRowMatcher(space: Space, filter: RowFilter): Matcher {
  const { $and = [], $or, $not, $related, $search } = filter;
  const matchesFields = createFieldsMatcher(space, filter);

  const matchers = $and.map((nested) => createRowMatcher(space, nested));
  if ($search !== undefined) matchers.push(createSearchMatcher(space, $search));
  if ($or !== undefined) {
    const alternatives = $or.map((nested) => createRowMatcher(space, nested));
    matchers.push((row, relations) => alternatives.some((matches) => matches(row, relations)));
  }
  if ($not !== undefined) {
    const isExcluded = createRowMatcher(space, $not);
    matchers.push((row, relations) => !isExcluded(row, relations));
  }
  if ($related !== undefined) matchers.push(createRelationsMatcher($related));

  if (matchers.length === 0) return matchesFields;
  return (row, relations) => matchesFields(row) && matchers.every((matches) => matches(row, relations));
}

function createRelationsMatcher(required: readonly RelationFilter[]): Matcher {
  return (_row, satisfiedRelations) => {
    if (satisfiedRelations === undefined) throw new TypeError('A filter that needs other rows');
    return required.every((relation) => satisfiedRelations.has(relation));
  };
}

/** Caches the words of each row, because all subscribers of a space test the same changed rows. */
const searchableTexts = new WeakMap<Row, string>();

function getSearchableText(space: Space, row: Row): string {
  const cached = searchableTexts.get(row);
  if (cached !== undefined) return cached;

  const values = space.search.map((field) => Row.readOrDefault(row, field));
  const strings = values.filter((value) => typeof value === 'string');
  const searchable = toSearchableText(strings.join(' '));
  searchableTexts.set(row, searchable);
  return searchable;
}

function createSearchMatcher(space: Space, { text }: Search): Matcher {
  const hasWords = createWordSearch(text);
  return (row) => hasWords(getSearchableText(space, row));
}

/** Compiles the conditions on fields at the top level of a filter. */
function createFieldsMatcher(space: Space, filter: RowFilter): (row: Row) => boolean {
  const matchers: ((row: Row) => boolean)[] = [];
  for (const field of listAllFields(space)) {
    for (const operator of filterOperators) {
      const operand = filter[field.name]?.[operator.name];
      if (operand !== undefined) matchers.push(createConditionMatcher(field, operator, operand));
    }
  }
  return (row) => matchers.every((matches) => matches(row));
}

function createConditionMatcher(
  field: SpaceField,
  operator: FilterOperator,
  operand: unknown,
): (row: Row) => boolean {
  const { group, isNegation = false } = operator;
  const matchesValue = operator.test(operand, getFieldType(field));
  return (row) => {
    const value = Row.readOrDefault(row, field);
    if (group === 'null' || isComparable(value, field)) return matchesValue(value);
    // A value that cannot be compared matches only a negation such as `ne`.
    return isNegation;
  };
}

/** False for null, for NaN, and for a value of the wrong type, which another program can have stored. */
function isComparable(value: unknown, field: SpaceField): boolean {
  // Infinity can be compared, although clients cannot read it.
  if (typeof value === 'number' && isFloat(field.type)) return !Number.isNaN(value);
  // Only an "existing" space, which another program owns, needs the check of the type.
  return field.isExisting ? fitsDeclaredType(value, field) : value !== null;
}

/** Returns a copy of a filter with the further condition that a field equals a value. */
export function withEqualCondition(filter: RowFilter, { name }: SpaceField, value: StoredValue): RowFilter {
  if (filter === everyRow) {
    // This runs for each parent of a nested list. In V8, an assignment is faster than a literal with a computed key.
    const equality: Record<string, FieldConditions> = {};
    equality[name] = { eq: value };
    return equality;
  }

  const conditions = filter[name] ?? {};
  const requiresOtherValue = (conditions['eq'] ?? value) !== value;
  // A field cannot equal two values, and an empty `in` matches no row.
  const added: FieldConditions = requiresOtherValue ? { in: [] } : { eq: value };
  return { ...filter, [name]: { ...conditions, ...added } };
}

/** Lists the spaces of the relations at any depth of a filter. */
export const listRelatedSpaceNames = (filter: RowFilter): readonly string[] =>
  listRelationFilters(filter).flatMap((related) => [related.space, ...listRelatedSpaceNames(related.filter)]);
