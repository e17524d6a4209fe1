import 'reflect-metadata';
import { GraphQLID, GraphQLInt } from 'graphql';
import { ObjectType } from 'type-graphql';
import { fieldTypeOf, fieldTypes } from '../values/field-types.js';
import { jsonScalar, parseStoredJson } from '../values/json.js';
import { isAcceptedBy } from '../values/scalars.js';
import type { StoredValue } from '../values/stored-value.js';
import { InvalidStoredValueError } from './errors.js';
import { formerNamesIn } from './former-names.js';
import { formatId, toIdPart, type Id } from './ids.js';
import { hasSerialIds, isId, type Space, type SpaceField } from './space.js';
import { hasType } from './values.js';

/**
 * A row, with a property for each field under its GraphQL name. Values stay in the array from the node until a client selects
 * them, so an invalid value fails one field, not the page.
 */
export class Row {
  readonly #values: readonly unknown[];
  #used: Set<number> | null = null;
  #hidden: readonly SpaceField[] | null = null;

  constructor(values: unknown) {
    if (!Array.isArray(values)) throw new TypeError('A row that is no list');
    this.#values = values;
  }

  /** A number if the nodes generate it, otherwise the text of the key. */
  get id(): number | string {
    const id = Row.#valueOf(this, 0);
    if (typeof id === 'number') return id;
    throw new TypeError('A row whose id is no number');
  }

  /** A copy that adds the index of each field that is read to `used`. */
  static observed(space: Space, row: Row, used: Set<number>): Row {
    const copy = new (rowClassOf(space))(row.#values);
    copy.#used = used;
    return copy;
  }

  /** A copy that lacks the values of these fields. They read as null, also if they have a default. */
  static without(space: Space, row: Row, hidden: readonly SpaceField[]): Row {
    const values = [...row.#values];
    for (const { index } of hidden) values[index] = null;
    const copy = new (rowClassOf(space))(values);
    copy.#used = row.#used;
    copy.#hidden = hidden;
    return copy;
  }

  /** True if the row is a copy without the value of this field. */
  static hides(row: Row, { index }: SpaceField): boolean {
    return row.#hidden !== null && row.#hidden.some((field) => field.index === index);
  }

  static #valueOf(row: Row, index: number): unknown {
    row.#used?.add(index);
    return row.#values[index];
  }

  /** A function that reads a field without a look-up of its name. */
  static readerOf(field: SpaceField): (row: Row) => unknown {
    const { index, type, default: defaultValue } = field;
    if (fieldTypes[type].read !== undefined) return (row) => Row.readOrDefault(row, field);
    return (row) => Row.#valueOf(row, index) ?? defaultValue;
  }

  /** The value of a field as the node has sent it; null without one. Static, because a field could have the name of a method. */
  static read(row: Row, { index, type }: SpaceField): unknown {
    const value = Row.#valueOf(row, index) ?? null;
    return value === null ? null : (fieldTypes[type].read?.(value) ?? value);
  }

  /** The same without a conversion, which can round. */
  static raw(row: Row, { index }: SpaceField): unknown {
    return Row.#valueOf(row, index) ?? null;
  }

  /** The value that clients see: a row that is older than a field has its default. */
  static readOrDefault(row: Row, field: SpaceField): unknown {
    return Row.read(row, field) ?? (Row.hides(row, field) ? null : field.default);
  }

  /** The value of a key field or a reference, for the nodes. @throws InvalidStoredValueError */
  static idPart(row: Row, field: SpaceField): StoredValue {
    if (Row.hides(row, field)) return null;
    const value = Row.#valueOf(row, field.index) ?? field.default;
    if (value === null || (field.isSerial && !field.isExisting && typeof value === 'number')) return value;
    if (!fits(Row.readOrDefault(row, field), field)) throw new InvalidStoredValueError(field);
    return toIdPart(field, value);
  }
}

/** True if a value from `Row.read` has the declared type. */
export const fits = (value: unknown, { type }: SpaceField): boolean =>
  typeof value === 'bigint' ? fieldTypes[type].wide?.accepts(String(value)) === true : hasType(value, type);

/** True if `outputOf` has nothing to check or convert. */
export function isSentAsStored(field: SpaceField): boolean {
  const { scalar } = fieldTypeOf(field);
  if (field.isExisting || field.values !== null) return false;
  return scalar !== jsonScalar && (scalar !== GraphQLID || field.isSerial);
}

/** The value of a field for its scalar. @throws InvalidStoredValueError */
export function outputOf(row: Row, field: SpaceField): unknown {
  if (Row.hides(row, field)) return null;
  const value = Row.readOrDefault(row, field);
  if (value === null && field.defaultsToNow) throw new InvalidStoredValueError(field, 'has no time yet');
  if (isSentAsStored(field) || (value === null && (field.isNullable || field.type === 'any'))) return value;
  const { scalar, accepts } = fieldTypeOf(field);
  if (field.values !== null && !accepts(value))
    throw new InvalidStoredValueError(field, `is not among the values of ${scalar.name}`);
  if (!fits(value, field) || (scalar === GraphQLInt && !isAcceptedBy(scalar, value)))
    throw new InvalidStoredValueError(field);
  if (scalar === jsonScalar) return parseStoredJson(String(value));
  return scalar === GraphQLID && !field.isSerial ? formatId(Row.idPart(row, field)) : value;
}

/** @throws InvalidStoredValueError */
export const idOf = ({ key }: Space, row: Row): Id =>
  key.length === 1 ? Row.idPart(row, key[0]) : key.map((field) => Row.idPart(row, field));

/** Nodes send rows in their stored order. If that is not the declared one, they say where each field is, from 1; or 0 for nowhere. */
export type Columns = readonly number[] | undefined;

export function parseRows(space: Space, rows: unknown, columns?: Columns): readonly Row[] {
  if (!Array.isArray(rows)) throw new TypeError(`A reply without rows of ${space.name}`);
  const SpaceRow = rowClassOf(space);
  if (columns === undefined) return rows.map((values) => new SpaceRow(values));
  return rows.map(
    (values) => new SpaceRow(Array.isArray(values) && columns.map((at): unknown => values[at - 1])),
  );
}

const rowClasses = new WeakMap<Space, typeof Row>();

/** The class of the rows of a space, with a property for each field. For type-graphql it is an object type, whose fields are added later. */
export function rowClassOf(space: Space): typeof Row {
  const known = rowClasses.get(space);
  if (known !== undefined) return known;
  const created = createRowClass(space);
  rowClasses.set(space, created);
  return created;
}

function createRowClass(space: Space): typeof Row {
  const { names, description, fields } = space;
  const SpaceRow = class extends Row {};
  ObjectType(names.type, description === null ? {} : { description })(SpaceRow);
  const define = (name: string, read: (row: Row) => unknown) =>
    Object.defineProperty(SpaceRow.prototype, name, {
      get(this: Row) {
        return read(this);
      },
    });
  // Tells graphql-js the type of a row in an interface or a union.
  define('__typename', () => names.type);
  if (!hasSerialIds(space)) define('id', (row) => formatId(idOf(space, row)));
  else if (space.key[0].index > 0) define('id', Row.readerOf(space.key[0]));
  for (const field of fields) if (!isId(field)) define(field.graphqlName, (row) => outputOf(row, field));
  for (const [former, present] of formerNamesIn(space)) define(former, (row) => Reflect.get(row, present));
  return SpaceRow;
}
