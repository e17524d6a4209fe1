import type { Id } from '../model/ids.js';
import { camelCase } from '../model/names.js';
import { fits, Row } from '../model/row.js';
import { findField, type Space, type SpaceField } from '../model/space.js';
import { isFloat, fieldTypeOf, fieldTypes } from '../values/field-types.js';
import { operators, sameSymbols } from '../values/filter-operators.js';
import type { StoredValue } from '../values/stored-value.js';
import { searchableOf, searchFor } from '../values/words.js';
import { hasIdType } from './filter-keys.js';

/** Operands by the name of their operator. */
export type Conditions = Readonly<Record<string, StoredValue | readonly StoredValue[]>>;

/** Matches if a row of `space` matches. The field `by` is in that row if `is_list`, otherwise in the filtered one. */
export interface Related {
  readonly space: string;
  readonly by: string;
  readonly is_list: boolean;
  readonly filter: RowFilter;
  /** The rule of `space` for the caller, if it has rules. Never inside a rule. */
  readonly access?: RowFilter;
}

/** Matches if the fields together have the words of the text. It names them, because a node can have another declaration. */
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

export const everyRow: RowFilter = {};

export const combined = (others: Combinations, fields: Record<string, Conditions> = {}): RowFilter =>
  Object.assign(fields, others);

export const noRow: RowFilter = combined({ $or: [] });

/** Like `notOf`, it knows `everyRow` and `noRow`, and returns these where it can. */
export function anyOf(filters: readonly RowFilter[]): RowFilter {
  const $or = filters.filter((filter) => filter !== noRow);
  if ($or.includes(everyRow)) return everyRow;
  return $or.length > 1 ? combined({ $or }) : ($or[0] ?? noRow);
}

export const notOf = ($not: RowFilter): RowFilter =>
  $not === everyRow ? noRow : $not === noRow ? everyRow : combined({ $not });

export function withId({ key }: Space, id: Id): RowFilter {
  const parts = [id].flat();
  return Object.fromEntries(key.map(({ name }, at) => [name, { eq: parts[at] ?? null }]));
}

/** The relations of a filter, without those inside them. */
export const relationsIn = ({ $and = [], $or = [], $not, $related = [] }: RowFilter): readonly Related[] => [
  ...$related,
  ...[...$and, ...$or, ...($not ? [$not] : [])].flatMap(relationsIn),
];

/** Puts another filter in the place of each of them. */
export function replaceRelations(filter: RowFilter, replace: (related: Related) => RowFilter): RowFilter {
  if (relationsIn(filter).length === 0) return filter;
  const { $and = [], $or, $not, $related = [], ...fields } = filter;
  const inner = (part: RowFilter) => replaceRelations(part, replace);
  const others = combined({ ...($or && { $or: $or.map(inner) }), ...($not && { $not: inner($not) }) });
  return allOf([fields, ...$and.map(inner), others, ...$related.map(replace)]);
}

/** A row of `space` is related to those of `other` whose field `far` equals its field `near`. */
export function endsOf(
  space: Space,
  { by, is_list: isList }: Related,
  other: Space,
): readonly [near: SpaceField, far: SpaceField] {
  return isList ? [space.key[0], findField(by, other)] : [findField(by, space), other.key[0]];
}

/** The fields that the keys of a filter test, without those of the filters inside it. */
export const testedFieldsOf = ({ fields }: Space, filter: RowFilter): readonly SpaceField[] =>
  fields.filter(({ name }) => name in filter || filter.$search?.fields.includes(name));

export const namedOperators = operators.map((operator) => ({
  ...operator,
  graphqlName: camelCase(operator.name),
}));

/** Ids share a type in GraphQL, but only some have an order. */
export const hasRanges = (field: SpaceField): boolean =>
  (hasIdType(field) ? fieldTypes[field.type] : fieldTypeOf(field)).operators.includes('range');

/** The operators that a field supports. */
export const operatorsOf = (field: SpaceField): typeof namedOperators =>
  namedOperators.filter(({ group }) => {
    if (group === 'range') return hasRanges(field);
    return group === 'null' ? field.isNullable : fieldTypeOf(field).operators.includes(group);
  });

/** Merges filters that must all match. Conditions move to the top where they can, because orders and plain mode look there. */
export function allOf(filters: readonly RowFilter[]): RowFilter {
  const merged: Record<string, Conditions> = {};
  const $and: RowFilter[] = [];
  for (const filter of filters) {
    for (const [key, value] of Object.entries<Conditions>(filter)) {
      const known = merged[key];
      if (key === '$and') $and.push(...(filter.$and ?? []));
      else if (known === undefined) merged[key] = value;
      else if (key.startsWith('$') || Object.keys(value).some((name) => name in known))
        $and.push({ [key]: value });
      else merged[key] = { ...known, ...value };
    }
  }
  return $and.length === 0 ? merged : combined({ $and }, merged);
}

/** True if the filter has an empty `in` or `or`: no node needs to be asked. */
export function matchesNothing(filter: RowFilter): boolean {
  if (filter.$or?.length === 0) return true;
  return Object.values<Conditions>(filter).some(({ in: list }) => Array.isArray(list) && list.length === 0);
}

/** False for the filters of version 0.3.0, which may scan a whole space. */
export function needsBudget({ fields }: Space, filter: RowFilter): boolean {
  return Object.entries<Conditions>(filter).some(([key, { ne, gt, gte, lt, lte }]) => {
    if (key.startsWith('$') || ne !== undefined) return true;
    if ((gt ?? gte ?? lt ?? lte) === undefined) return false;
    return fields.some((field) => field.name === key && (field.type === 'string' || hasIdType(field)));
  });
}

/** `holding` has the relations of the filter that the row has. */
type Matcher = (row: Row, holding?: ReadonlySet<Related>) => boolean;

/** Makes a function that tells whether a row matches, as read/filter.lua does. It throws a TypeError if it lacks `holding`. */
export function matcherOf(space: Space, filter: RowFilter): Matcher {
  const { $and = [], $or, $not, $related, $search } = filter;
  const ofFields = fieldsMatcherOf(space, filter);
  const all = $and.map((part) => matcherOf(space, part));
  const any = $or?.map((part) => matcherOf(space, part));
  const excluded = $not && matcherOf(space, $not);
  if ($search !== undefined) all.push(wordsMatcherOf(space, $search));
  if (any !== undefined) all.push((row, holding) => any.some((matches) => matches(row, holding)));
  if (excluded !== undefined) all.push((row, holding) => !excluded(row, holding));
  if ($related !== undefined) {
    all.push((_row, holding) => {
      if (holding === undefined) throw new TypeError('A filter that needs other rows');
      return $related.every((related) => holding.has(related));
    });
  }
  return all.length === 0
    ? ofFields
    : (row, holding) => ofFields(row) && all.every((matches) => matches(row, holding));
}

/** The subscribers of a space test the same rows. */
const searchables = new WeakMap<Row, string>();

function wordsMatcherOf(space: Space, { text }: Search): Matcher {
  const hasWords = searchFor(text);
  return (row) => {
    const texts = () => space.search.map((field) => Row.readOrDefault(row, field));
    const searchable =
      searchables.get(row) ??
      searchableOf(
        texts()
          .filter((each) => typeof each === 'string')
          .join(' '),
      );
    searchables.set(row, searchable);
    return hasWords(searchable);
  };
}

function fieldsMatcherOf({ fields }: Space, filter: RowFilter): (row: Row) => boolean {
  const conditions = fields.flatMap((field) =>
    [...operators, sameSymbols].flatMap(({ name, group, test, isNegation = false }) => {
      const operand = filter[field.name]?.[name];
      return operand === undefined
        ? []
        : { field, group, isNegation, holds: test(operand, fieldTypeOf(field)) };
    }),
  );
  return (row) =>
    conditions.every(({ field, group, isNegation, holds }) => {
      const value = Row.readOrDefault(row, field);
      return group === 'null' || isComparable(value, field) ? holds(value) : isNegation;
    });
}

/** Infinity has a place in the order, though clients cannot read it. NaN has none. */
function isComparable(value: unknown, field: SpaceField): boolean {
  if (typeof value === 'number' && isFloat(field.type)) return !Number.isNaN(value);
  return field.isExisting ? fits(value, field) : value !== null;
}

/** Adds the condition that a field equals a value. All other conditions stay. */
export function withEqual(filter: RowFilter, { name }: SpaceField, value: StoredValue): RowFilter {
  const conditions = filter[name] ?? {};
  const contradicts = (conditions['eq'] ?? value) !== value;
  return { ...filter, [name]: { ...conditions, ...(contradicts ? { in: [] } : { eq: value }) } };
}
