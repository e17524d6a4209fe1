import { BadInputError } from '../../base/errors.js';
import { isObject } from '../../base/json.js';
import { findRankField } from '../model/derived.js';
import { InvalidStoredValueError } from '../model/errors.js';
import { toFormerField } from '../model/former-names.js';
import { formatId, toIdPart } from '../model/ids.js';
import { listLabelLookups } from '../model/label.js';
import { avoidTakenNames } from '../model/names.js';
import { findOverflowError, Row } from '../model/row.js';
import { hasDefault, getOrderName, type Space, type SpaceField, listReadableFields } from '../model/space.js';
import { hasType, toStored } from '../model/values.js';
import { fieldTypes, isFloat, getIdFieldType } from '../values/field-types.js';
import { isStoredValue, type StoredValue } from '../values/stored-value.js';
import { everyRow, noRow, type RowFilter } from './filter.js';
import { canHaveMisfits, getMisfitSortValue, hasMisfitValue } from './misfits.js';

/*
 * The sort orders of a space, and the sort keys that cursors store. A client names a field in `orderBy`, and can chain further fields
 * with `thenBy` to break ties.
 *
 * One name can stand for several orders, its "variants": one for each index on the field. A composite index on (status, date)
 * serves the order by date only if the filter fixes the status, so the filter decides which variant is used. Where no index
 * serves an order, the nodes sort the matching rows.
 *
 * A "misfit" is a stored value that has another type than its field declares: see misfits.ts.
 */

interface SortField {
  readonly field: SpaceField;
  /** True if the field is sorted against the direction of the order's first field. */
  readonly isReversed: boolean;
}

/** A total order of the rows of a space. */
export interface Order {
  /** The value of `orderBy.field`. */
  readonly name: string;
  readonly field: SpaceField;
  /** The fields before `field` in the index: the filter must have `eq` on them. */
  readonly fixed: readonly SpaceField[];
  /**
   * The fields after `field` in a composite secondary index, which break ties. Null for other indexes, and with
   * `thenBy`.
   */
  readonly following: readonly SpaceField[] | null;
  /** The fields of the argument `thenBy`, which break ties. Absent if the index already has the requested order. */
  readonly thenBy?: readonly SortField[];
  /** The fields of the order that no declared index serves. Absent or empty if there is no such field. */
  readonly unindexed?: readonly SpaceField[];
  /** Set for an order by the label of the row to which this field refers. */
  readonly labelOf?: SpaceField;
  /** The fields whose values make up the sort key of a row. */
  readonly parts: readonly SpaceField[];
}

/** The position of a row in an order: the values of the ordered fields, then the primary key. */
export type RowSortKey = readonly StoredValue[];

export const getPrimaryKeyOrder = ({ key }: Space): Order => ({
  name: 'ID',
  field: key[0],
  fixed: [],
  following: null,
  parts: key,
});

/**
 * Returns one order for each index that contains the field. The result is empty for an unindexed field. A list uses the
 * first order that its filter allows.
 */
export function listOrdersByField(space: Space, field: SpaceField): readonly Order[] {
  const { key, indexes, unique } = space;
  const name = getOrderName(field);
  if (field === key[0]) return [{ ...getPrimaryKeyOrder(space), name }];
  if (field.isIndexed) return [{ name, field, fixed: [], following: null, parts: [field, ...key] }];

  const compositeIndexes = [...indexes, ...unique].filter((index) => index.includes(field));
  return compositeIndexes.map((index) => {
    const position = index.indexOf(field);
    const fixed = index.slice(0, position);
    const following = index.slice(position + 1);
    return { name, field, fixed, following, parts: [field, ...following, ...key] };
  });
}

/** True if a declared index has all rows of the space in the order of this field. */
export const leadsIndex = (space: Space, field: SpaceField): boolean =>
  listOrdersByField(space, field).some(({ fixed }) => fixed.length === 0);

const isInIndex = (space: Space, field: SpaceField): boolean => listOrdersByField(space, field).length > 0;

/** Returns the value of `orderBy.field` that sorts by a field. Null if values of its type cannot be compared. */
export function findSortName(space: Space, field: SpaceField): string | null {
  if (fieldTypes[field.type].isUnordered) return null;
  if (isInIndex(space, field)) return getOrderName(field);

  // This unindexed field can have the name that an indexed field had before it was renamed. Older clients still sort the
  // indexed field by that name, so this field must get another name.
  const renamedFields = space.fields.filter((other) => other.renamedFrom !== null && isInIndex(space, other));
  const formerNames = renamedFields.map(toFormerField).map(getOrderName);
  return avoidTakenNames(getOrderName(field), formerNames);
}

/** Returns the orders of the indexes on a field. Unless an index serves every filter, appends the order that needs no index. */
function buildVariantsForField(space: Space, field: SpaceField): readonly Order[] {
  const name = findSortName(space, field);
  const rankField = findRankField(space, field);
  if (name !== null && rankField !== undefined) return [createUnindexedOrder(space, rankField, name)];

  const indexOrders = listOrdersByField(space, field);
  if (name === null || leadsIndex(space, field)) return indexOrders;
  return [...indexOrders, createUnindexedOrder(space, field, name)];
}

function createUnindexedOrder({ key }: Space, field: SpaceField, name: string): Order {
  return { name, field, fixed: [], following: null, unindexed: [field], parts: [field, ...key] };
}

/** Returns `DEPARTMENT` for `department_id`. */
export const getLabelOrderName = (reference: SpaceField): string =>
  getOrderName(reference).replace(/_ID$/, '');

/** Returns the order by the label of the referenced row. The reference breaks ties, so that the rows of namesakes do not mix. */
function buildLabelOrder(space: Space, reference: SpaceField, takenNames: readonly string[]): Order | null {
  const lookups = listLabelLookups(space, reference);
  const [field, ...laterLookups] = lookups;
  if (field === undefined) return null;
  return {
    name: avoidTakenNames(getLabelOrderName(reference), takenNames),
    field,
    fixed: [],
    following: null,
    thenBy: [...laterLookups, reference].map((later) => ({ field: later, isReversed: false })),
    unindexed: lookups,
    labelOf: reference,
    parts: [...lookups, reference, ...space.key],
  };
}

/** The orders that have one name, and so the same first field. */
type OrderVariants = readonly [Order, ...Order[]];

const ordersBySpace = new WeakMap<Space, ReadonlyMap<string, OrderVariants>>();

/** Returns all orders of a space, grouped by name. */
export function getOrdersByName(space: Space): ReadonlyMap<string, OrderVariants> {
  const cached = ordersBySpace.get(space);
  if (cached !== undefined) return cached;

  const fieldOrders = listReadableFields(space).flatMap((field) => buildVariantsForField(space, field));
  const ordersByName = new Map<string, OrderVariants>();
  for (const order of [getPrimaryKeyOrder(space), ...fieldOrders]) {
    const earlierOrders = ordersByName.get(order.name);
    ordersByName.set(order.name, earlierOrders === undefined ? [order] : [...earlierOrders, order]);
  }

  const formerNames = space.fields.map(toFormerField).map(getOrderName);
  for (const reference of space.fields.filter(({ references }) => references !== null)) {
    const order = buildLabelOrder(space, reference, [...ordersByName.keys(), ...formerNames]);
    if (order !== null) ordersByName.set(order.name, [order]);
  }
  ordersBySpace.set(space, ordersByName);
  return ordersByName;
}

function requireVariantsByName(space: Space, name: string): OrderVariants {
  const variants = getOrdersByName(space).get(name);
  if (variants === undefined) throw new Error(`There is no order ${name}`);
  return variants;
}

/** Describes the filter with which an index serves one of these orders, such as `eq on status`. Null if no filter helps. */
export function describeIndexFilter(orders: readonly Order[]): string | null {
  const prefixes = orders.map(({ fixed }) => fixed).filter((fixed) => fixed.length > 0);
  const alternatives = prefixes.map((fixed) => fixed.map(({ graphqlName }) => graphqlName).join(' and '));
  return alternatives.length === 0 ? null : `eq on ${alternatives.join(', or on ')}`;
}

/** The argument `orderBy`. */
export interface OrderBy {
  readonly field: string;
  readonly direction: 'ASC' | 'DESC';
  readonly thenBy?: OrderBy | null;
}

export const maxOrderFields = 4;

/**
 * Parses the argument `orderBy` into the orders that `chooseOrder` picks from. The default is the order of the primary key.
 * @throws BadInputError for too many or repeated fields
 */
export function parseOrderVariants(space: Space, given: OrderBy | null | undefined): readonly Order[] {
  const variants = requireVariantsByName(space, given?.field ?? 'ID');
  if (given?.thenBy == null) return variants;

  const sortFields = resolveSortFields(space, given);
  const thenBy = sortFields.slice(1);
  const parts = [...sortFields.map(({ field }) => field), ...space.key];
  const laterUnindexed = thenBy
    .map(({ field }) => field)
    .filter((field) => !field.isKey && !isInIndex(space, field));
  return variants.map((order) => {
    if (isSortedByIndex(sortFields, order)) return order;
    const unindexed = [...(order.unindexed ?? []), ...laterUnindexed];
    return { ...order, following: null, thenBy, unindexed, parts };
  });
}

/** Returns the fields for which a value of `orderBy.field` stands. The primary key and a label can have several. */
function listNamedFields(space: Space, name: string): readonly SpaceField[] {
  if (name === 'ID') return space.key;
  const [{ field, thenBy = [] }] = requireVariantsByName(space, name);
  return [field, ...thenBy.map((later) => later.field)];
}

/** Returns the distinct fields that `orderBy` sorts by. */
function resolveSortFields(space: Space, given: OrderBy): readonly SortField[] {
  const sortFields = new Map<SpaceField, SortField>();
  for (const { field: name, direction } of flattenOrderBy(given)) {
    const fields = listNamedFields(space, name);
    const isReversed = direction !== given.direction;
    for (const field of fields) {
      if (!sortFields.has(field)) sortFields.set(field, { field, isReversed });
    }
    // The whole primary key leaves no ties for further fields to break.
    if (space.key.every((field) => sortFields.has(field))) break;
  }
  return [...sortFields.values()];
}

/** True if the index already has exactly the requested order, so that no rows need to be sorted. */
function isSortedByIndex(sortFields: readonly SortField[], { parts, following }: Order): boolean {
  const followsIndex = sortFields.every(
    ({ field, isReversed }, position) => field === parts[position] && !isReversed,
  );
  // An index with further fields would break ties by those, and not by the primary key.
  const indexFieldCount = 1 + (following?.length ?? 0);
  return followsIndex && sortFields.length >= indexFieldCount;
}

/** Turns the chain of `thenBy` into a list. @throws BadInputError for too many or repeated fields */
function flattenOrderBy(given: OrderBy): readonly OrderBy[] {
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

/** Returns the first order whose leading index fields are fixed by the filter or by the caller's access rule. */
export function chooseOrder(orders: readonly Order[], filter: RowFilter, rule = everyRow): Order {
  const isFixed = (field: SpaceField): boolean => {
    // A caller who may see no rows gets an empty list in any order.
    if (rule === noRow) return true;
    const filterOperand = filter[field.name]?.['eq'];
    // A rule has `in` in place of `eq` if a claim of the caller's token has several values.
    const ruleOperand = rule[field.name]?.['eq'] ?? rule[field.name]?.['in'];
    return (filterOperand ?? ruleOperand) !== undefined;
  };
  const found = orders.find(({ fixed }) => fixed.every(isFixed));
  if (found === undefined) throw new Error('Every variant of an order needs a filter');
  return found;
}

/** Returns the order with ties broken by id, in place of the further fields of its index. No index has that order. */
export function dropTieBreakers(space: Space, { name, field }: Order): Order {
  const variants = requireVariantsByName(space, name);
  return variants.find(({ following }) => following === null) ?? createUnindexedOrder(space, field, name);
}

/** Returns the order with other fields in place of some fields. No index has the new fields. */
export function replaceOrderFields(order: Order, replace: (field: SpaceField) => SpaceField): Order {
  const parts = order.parts.map(replace);
  const newFields = parts.filter((field) => !order.parts.includes(field));
  if (newFields.length === 0) return order;

  const tieBreakers = order.thenBy ?? order.following?.map((field) => ({ field, isReversed: false })) ?? [];
  const thenBy = tieBreakers.map(({ field, isReversed }) => ({ field: replace(field), isReversed }));
  const unindexed = [...(order.unindexed ?? []), ...newFields];
  const replaced = { ...order, field: replace(order.field), following: null, unindexed, parts };
  return thenBy.length === 0 ? replaced : { ...replaced, thenBy };
}

/** Returns the sort key of a row in an order. */
export const readSortKey = (row: Row, { parts, thenBy, unindexed }: Order): RowSortKey =>
  parts.map((field, position) => {
    if (field.isKey) return Row.idPart(row, field);
    if (unindexed?.includes(field) && hasMisfitValue(row, field)) return getMisfitSortValue(field);

    // A row that was stored before its field got a default has null there. An index sorts the row by that null, but
    // `thenBy` sorts it by the default.
    const isThenByField = thenBy !== undefined && position > 0;
    const value = isThenByField ? Row.readOrDefault(row, field) : Row.read(row, field);
    // A node sends an object in place of a value that it cannot convert.
    if (isObject(value)) throw findOverflowError(value) ?? new InvalidStoredValueError(field);
    return toStored(value);
  });

/** True if a sort key can have this value for the field. */
function isValidSortValue(value: StoredValue, field: SpaceField): boolean {
  if (field.isKey) return value !== null && isValidPrimaryKeyValue(value, field);
  // A required field can be null too: if another program owns the space (`isExisting`), or if the row was stored before
  // the field was added with a default.
  if (value === null) return field.isNullable || field.isExisting || hasDefault(field);
  // A stored float can be NaN or infinite, which `hasType` rejects.
  if (isFloat(field.type) && typeof value === 'number') return true;
  return hasType(value, field.type);
}

function isValidPrimaryKeyValue(value: StoredValue, field: SpaceField): boolean {
  if (field.isSerial) return Number.isSafeInteger(value) && Number(value) >= 0;
  // Every id type has `checkOperand`, which returns null for a valid value.
  const problem = getIdFieldType(field).checkOperand?.(formatId(value), field);
  if (problem !== null) return false;

  const isInStoredForm = toIdPart(field, value) === value;
  return isInStoredForm;
}

const nonFiniteStrings: readonly unknown[] = ['NaN', 'Infinity', '-Infinity'];

/** Prepares a sort key for JSON: NaN and infinity become strings, because JSON would turn them into null. */
export const formatSortKey = (key: RowSortKey): RowSortKey =>
  key.map((value) => (typeof value === 'number' && !Number.isFinite(value) ? String(value) : value));

/** The inverse of `formatSortKey`. Returns null if the values are not a sort key of this order. */
export function parseSortKey(given: readonly unknown[], { parts, unindexed }: Order): RowSortKey | null {
  if (given.length !== parts.length) return null;

  const key: StoredValue[] = [];
  for (const [position, field] of parts.entries()) {
    const encoded = given[position];
    const value = isFloat(field.type) && nonFiniteStrings.includes(encoded) ? Number(encoded) : encoded;
    if (!isStoredValue(value)) return null;

    const isMisfitPlaceholder =
      unindexed?.includes(field) && canHaveMisfits(field) && value === getMisfitSortValue(field);
    if (!isMisfitPlaceholder && !isValidSortValue(value, field)) return null;
    key.push(value);
  }
  return key;
}
