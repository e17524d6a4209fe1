import { BadInputError } from '../../base/errors.js';
import { formatId, toIdPart } from '../model/ids.js';
import { Row } from '../model/row.js';
import { hasDefault, orderNameOf, type Space, type SpaceField } from '../model/space.js';
import { hasType, toStored } from '../model/values.js';
import { isFloat, idTypeOf } from '../values/field-types.js';
import { isStoredValue, type StoredValue } from '../values/stored-value.js';
import { everyRow, noRow, type RowFilter } from './filter.js';

/** An order that an index serves. */
export interface Order {
  /** The value of `orderBy.field`. */
  readonly name: string;
  readonly field: SpaceField;
  /** The fields before `field` in the index: the filter must have `eq` on them. */
  readonly fixed: readonly SpaceField[];
  /** The fields behind it. Null unless the index is one of `indexes` or `unique`. */
  readonly following: readonly SpaceField[] | null;
  /** The fields that order equal values, in place of `following`. `isReversed`: against the direction of `field`. */
  readonly thenBy?: readonly { readonly field: SpaceField; readonly isReversed: boolean }[];
  /** The fields of a `Key`. */
  readonly parts: readonly SpaceField[];
}

/** The position of a row in an order: the values of the ordered fields, then the primary key. */
export type Key = readonly StoredValue[];

export const keyOrderOf = ({ key }: Space): Order => ({
  name: 'ID',
  field: key[0],
  fixed: [],
  following: null,
  parts: key,
});

/** The orders by one field. A list uses the first that its filter allows. */
export function ordersBy(space: Space, field: SpaceField): readonly Order[] {
  const { key, indexes, unique } = space;
  const name = orderNameOf(field);
  if (field === key[0]) return [{ ...keyOrderOf(space), name }];
  if (field.isIndexed) return [{ name, field, fixed: [], following: null, parts: [field, ...key] }];
  return [...indexes, ...unique].flatMap((index) => {
    const place = index.indexOf(field);
    const [fixed, following] = [index.slice(0, place), index.slice(place + 1)];
    return place === -1 ? [] : { name, field, fixed, following, parts: [field, ...following, ...key] };
  });
}

const knownOrders = new WeakMap<Space, ReadonlyMap<string, readonly Order[]>>();

/** All orders of a space, by name. */
export function ordersOf(space: Space): ReadonlyMap<string, readonly Order[]> {
  const known = knownOrders.get(space);
  if (known !== undefined) return known;
  const all = [keyOrderOf(space), ...space.fields.flatMap((field) => ordersBy(space, field))];
  const orders = new Map(all.map(({ name }) => [name, all.filter((order) => order.name === name)]));
  knownOrders.set(space, orders);
  return orders;
}

/** What a filter needs for one of these orders, such as `eq on status`. Null if every filter will do. */
export function conditionOf(orders: readonly Order[]): string | null {
  const needs = orders.map(({ fixed }) => fixed.map(({ graphqlName }) => graphqlName).join(' and '));
  return needs.includes('') ? null : `eq on ${needs.join(', or on ')}`;
}

/** The argument `orderBy`. */
export interface OrderBy {
  readonly field: string;
  readonly direction: 'ASC' | 'DESC';
  readonly thenBy?: OrderBy | null;
}

export const maxOrderFields = 4;

/** @throws BadInputError if no index serves the first field with this filter and the caller's rule, or for too many or repeated fields */
export function parseOrder(
  space: Space,
  given: OrderBy | null | undefined,
  filter: RowFilter,
  rule = everyRow,
): Order {
  const first = findOrder(space, given?.field ?? 'ID', { filter, rule });
  if (given?.thenBy == null) return first;
  const isReversedBy = new Map<SpaceField, boolean>();
  for (const { field: name, direction } of stepsOf(given)) {
    for (const field of name === 'ID' ? space.key : space.fields.filter((one) => orderNameOf(one) === name))
      if (!isReversedBy.has(field)) isReversedBy.set(field, direction !== given.direction);
    // No two rows are equal from here on.
    if (space.key.every((field) => isReversedBy.has(field))) break;
  }
  const all = [...isReversedBy].map(([field, isReversed]) => ({ field, isReversed }));
  // The index has this order already, so no rows need to be sorted.
  if (all.every(({ field, isReversed }, at) => field === first.parts[at] && !isReversed)) {
    if ((first.following?.length ?? 0) < all.length) return first;
  }
  return { ...first, following: null, thenBy: all.slice(1), parts: [...isReversedBy.keys(), ...space.key] };
}

function stepsOf(given: OrderBy): readonly OrderBy[] {
  const steps: OrderBy[] = [];
  for (let step: OrderBy['thenBy'] = given; step != null; step = step.thenBy) {
    const name = step.field;
    if (steps.length === maxOrderFields)
      throw new BadInputError('orderBy', `must have ${maxOrderFields} fields at most`);
    if (steps.some(({ field }) => field === name))
      throw new BadInputError(`orderBy${'.thenBy'.repeat(steps.length)}.field`, `must not repeat ${name}`);
    steps.push(step);
  }
  return steps;
}

function findOrder(
  space: Space,
  name: string,
  { filter, rule }: { filter: RowFilter; rule: RowFilter },
): Order {
  const orders = ordersOf(space).get(name);
  if (orders === undefined) throw new Error(`There is no order ${name}`);
  const isFixed = ({ name: key }: SpaceField): boolean =>
    (filter[key]?.['eq'] ?? rule[key]?.['eq'] ?? rule[key]?.['in']) !== undefined || rule === noRow;
  const found = orders.find(({ fixed }) => fixed.every(isFixed));
  if (found !== undefined) return found;
  throw new BadInputError('orderBy.field', `can be ${name} only if the filter has ${conditionOf(orders)}`);
}

/** An index has null for a row that is older than a default. The fields of `thenBy` are compared as clients see them. */
export const keyOf = (row: Row, { parts, thenBy }: Order): Key =>
  parts.map((field, at) => {
    if (field.isKey) return Row.idPart(row, field);
    return toStored(thenBy !== undefined && at > 0 ? Row.readOrDefault(row, field) : Row.read(row, field));
  });

function isValueOf(value: StoredValue, field: SpaceField): boolean {
  const { type, isKey, isSerial, isExisting, isNullable } = field;
  // A row that is older than a field with a default can have null.
  if (value === null) return !isKey && (isNullable || isExisting || hasDefault(field));
  if (!isKey) return hasType(value, type) || (isFloat(type) && typeof value === 'number');
  if (isSerial) return Number.isSafeInteger(value) && Number(value) >= 0;
  return idTypeOf(field).checkOperand?.(formatId(value), field) === null && toIdPart(field, value) === value;
}

const notFinite: readonly unknown[] = ['NaN', 'Infinity', '-Infinity'];

/** A key for JSON, which would turn NaN and infinity into null. */
export const formatKey = (key: Key): Key =>
  key.map((value) => (typeof value === 'number' && !Number.isFinite(value) ? String(value) : value));

/** The inverse of `formatKey`. Returns null if the values are not a key of this order. */
export function parseKey(given: readonly unknown[], { parts }: Order): Key | null {
  const values = parts.map(({ type }, at) =>
    isFloat(type) && notFinite.includes(given[at]) ? Number(given[at]) : given[at],
  );
  if (given.length !== parts.length || !values.every(isStoredValue)) return null;
  return parts.every((field, index) => isValueOf(values[index] ?? null, field)) ? values : null;
}
