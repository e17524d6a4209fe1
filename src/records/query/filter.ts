import type { Id } from '../model/ids.js';
import { camelCase } from '../model/names.js';
import { fits, Row } from '../model/row.js';
import { findField, type Space, type SpaceField } from '../model/space.js';
import { isFloat, fieldTypeOf, fieldTypes } from '../values/field-types.js';
import { operators, sameSymbolsOperator, type FilterOperator } from '../values/filter-operators.js';
import type { StoredValue } from '../values/stored-value.js';
import { searchableOf, searchFor } from '../values/words.js';
import { hasIdType } from './filter-keys.js';

/*
 * Filters on the rows of a space (table), in the form that is sent to the Tarantool nodes, such as `{ salary: { gt: 100
 * }, $or: […] }`. This module combines and inspects filters, and evaluates them in the gateway.
 */

/** The conditions on one field: operands by the name of their operator, such as `{ gt: 1, lt: 5 }`. */
export type Conditions = Readonly<Record<string, StoredValue | readonly StoredValue[]>>;

/** Matches a row if a related row of `space` matches `filter`. */
export interface Related {
  readonly space: string;
  /** The foreign key: a field of the related row if `is_list`, otherwise of the filtered row. */
  readonly by: string;
  readonly is_list: boolean;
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

interface Combinations {
  readonly $and?: readonly RowFilter[];
  readonly $or?: readonly RowFilter[];
  readonly $not?: RowFilter;
  readonly $related?: readonly Related[];
  readonly $search?: Search;
}

/** A filter as it is sent to the nodes: conditions by field name, and other filters. All keys must match. */
export type RowFilter = Readonly<Record<string, Conditions>> & Combinations;

/** The filter that matches every row. Like `noRow`, it is recognized by identity. */
export const everyRow: RowFilter = {};

/** Builds a filter from `$` keys, which the type `RowFilter` does not allow in a literal. Adds them to `fields` in place. */
export const combined = (others: Combinations, fields: Record<string, Conditions> = {}): RowFilter =>
  Object.assign(fields, others);

export const noRow: RowFilter = combined({ $or: [] });

/** Combines filters with OR. Simplifies the result to `everyRow` or `noRow` where it can. */
export function anyOf(filters: readonly RowFilter[]): RowFilter {
  const alternatives = filters.filter((filter) => filter !== noRow);
  if (alternatives.includes(everyRow)) return everyRow;
  if (alternatives.length > 1) return combined({ $or: alternatives });
  return alternatives[0] ?? noRow;
}

export function notOf(filter: RowFilter): RowFilter {
  if (filter === everyRow) return noRow;
  if (filter === noRow) return everyRow;
  return combined({ $not: filter });
}

/** Returns the filter that matches the row with this id. */
export function withId({ key }: Space, id: Id): RowFilter {
  const parts = [id].flat();
  return Object.fromEntries(key.map(({ name }, index) => [name, { eq: parts[index] ?? null }]));
}

/**
 * Returns the relations of a filter, including those under `$and`, `$or` and `$not`, but not those inside other
 * relations.
 */
export function relationsIn({ $and = [], $or = [], $not, $related = [] }: RowFilter): readonly Related[] {
  const nestedFilters = [...$and, ...$or];
  if ($not) nestedFilters.push($not);
  return [...$related, ...nestedFilters.flatMap(relationsIn)];
}

/** Returns a filter in which each relation that `listRelationFilters` finds is replaced by the result of `replace`. */
export function replaceRelations(filter: RowFilter, replace: (related: Related) => RowFilter): RowFilter {
  if (relationsIn(filter).length === 0) return filter;

  const { $and = [], $or, $not, $related = [], ...unchanged } = filter;
  const replaceNested = (nested: RowFilter) => replaceRelations(nested, replace);
  const orFilter = $or ? combined({ $or: $or.map(replaceNested) }) : everyRow;
  const notFilter = $not ? combined({ $not: replaceNested($not) }) : everyRow;
  const andFilters = $and.map(replaceNested);
  const replacements = $related.map(replace);
  return allOf([unchanged, ...andFilters, orFilter, notFilter, ...replacements]);
}

/** Returns the two fields that are equal in related rows: `near` is the field of `space`, and `far` the field of `other`. */
export function endsOf(
  space: Space,
  { by, is_list: isList }: Related,
  other: Space,
): readonly [near: SpaceField, far: SpaceField] {
  return isList ? [space.key[0], findField(by, other)] : [findField(by, space), other.key[0]];
}

/** Returns the fields that a filter tests or searches at its top level, ignoring nested filters. */
export const testedFieldsOf = ({ fields }: Space, filter: RowFilter): readonly SpaceField[] =>
  fields.filter(({ name }) => name in filter || filter.$search?.fields.includes(name));

/** The filter operators, each with its name in GraphQL. */
export const namedOperators = operators.map((operator) => ({
  ...operator,
  graphqlName: camelCase(operator.name),
}));

/** True if a field supports `gt`, `gte`, `lt` and `lte`. */
export function hasRanges(field: SpaceField): boolean {
  // All ids have the GraphQL type `ID`, so their declared type decides whether they have an order.
  const type = hasIdType(field) ? fieldTypes[field.type] : fieldTypeOf(field);
  return type.operators.includes('range');
}

/** The operators that a field supports. */
export const operatorsOf = (field: SpaceField): typeof namedOperators =>
  namedOperators.filter(({ group }) => {
    if (group === 'range') return hasRanges(field);
    return group === 'null' ? field.isNullable : fieldTypeOf(field).operators.includes(group);
  });

const isCompoundKey = (key: string): boolean => key.startsWith('$');

const shareOperator = (a: Conditions, b: Conditions): boolean => Object.keys(a).some((name) => name in b);

/**
 * Combines filters with AND. Conditions stay at the top level where they can, because the choice of an index looks only
 * there. Keys that would overwrite each other go into `$and`.
 */
export function allOf(filters: readonly RowFilter[]): RowFilter {
  const merged: Record<string, Conditions> = {};
  const $and: RowFilter[] = [];
  for (const filter of filters) {
    for (const [key, value] of Object.entries<Conditions>(filter)) {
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
  return $and.length === 0 ? merged : combined({ $and }, merged);
}

/** True if the filter has an empty `in` or `or`: no node needs to be asked. */
export function matchesNothing(filter: RowFilter): boolean {
  if (filter.$or?.length === 0) return true;
  return Object.values<Conditions>(filter).some(({ in: list }) => Array.isArray(list) && list.length === 0);
}

/**
 * True if the nodes must limit the number of rows that they examine for a filter: it has a `$` key, `ne`, or a range on
 * a string or an id. All other filters may scan a whole space, because clients of version 0.3.0 rely on that.
 */
export function needsBudget({ fields }: Space, filter: RowFilter): boolean {
  return Object.entries<Conditions>(filter).some(([key, { ne, gt, gte, lt, lte }]) => {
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
type Matcher = (row: Row, satisfiedRelations?: ReadonlySet<Related>) => boolean;

/** Compiles a filter into a function that tests a row, with the same result as read/filter.lua on the nodes. */
export function matcherOf(space: Space, filter: RowFilter): Matcher {
  const { $and = [], $or, $not, $related, $search } = filter;
  const matchesFields = createFieldsMatcher(space, filter);

  const matchers = $and.map((nested) => matcherOf(space, nested));
  if ($search !== undefined) matchers.push(createSearchMatcher(space, $search));
  if ($or !== undefined) {
    const alternatives = $or.map((nested) => matcherOf(space, nested));
    matchers.push((row, relations) => alternatives.some((matches) => matches(row, relations)));
  }
  if ($not !== undefined) {
    const isExcluded = matcherOf(space, $not);
    matchers.push((row, relations) => !isExcluded(row, relations));
  }
  if ($related !== undefined) matchers.push(createRelationsMatcher($related));

  if (matchers.length === 0) return matchesFields;
  return (row, relations) => matchesFields(row) && matchers.every((matches) => matches(row, relations));
}

function createRelationsMatcher(required: readonly Related[]): Matcher {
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
  const searchable = searchableOf(strings.join(' '));
  searchableTexts.set(row, searchable);
  return searchable;
}

function createSearchMatcher(space: Space, { text }: Search): Matcher {
  const hasWords = searchFor(text);
  return (row) => hasWords(getSearchableText(space, row));
}

const publicAndInternalOperators = [...operators, sameSymbolsOperator];

/** Compiles the conditions on fields at the top level of a filter. */
function createFieldsMatcher({ fields }: Space, filter: RowFilter): (row: Row) => boolean {
  const matchers: ((row: Row) => boolean)[] = [];
  for (const field of fields) {
    for (const operator of publicAndInternalOperators) {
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
  const matchesValue = operator.test(operand, fieldTypeOf(field));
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
  return field.isExisting ? fits(value, field) : value !== null;
}

/** Returns a copy of a filter with the further condition that a field equals a value. */
export function withEqual(filter: RowFilter, { name }: SpaceField, value: StoredValue): RowFilter {
  const conditions = filter[name] ?? {};
  const requiresOtherValue = (conditions['eq'] ?? value) !== value;
  // A field cannot equal two values, and an empty `in` matches no row.
  const added: Conditions = requiresOtherValue ? { in: [] } : { eq: value };
  return { ...filter, [name]: { ...conditions, ...added } };
}
