import 'reflect-metadata';
import { ObjectType } from 'type-graphql';
import { fieldTypes } from './field-types.js';
import type { Space, SpaceField } from './space.js';
import type { StoredValue } from './stored-value.js';
import { hasType, toStored } from './values.js';

/**
 * A row, with a property for each field under its GraphQL name. Values stay in the array from the node until a client selects
 * them, so an invalid value fails one field, not the page.
 */
export class Row {
  readonly #values: readonly unknown[];

  constructor(values: unknown) {
    if (!Array.isArray(values)) throw new TypeError('A row that is no list');
    this.#values = values;
  }

  get id(): number {
    const id = this.#values[0];
    if (typeof id === 'number') return id;
    throw new TypeError('A row whose id is no number');
  }

  /** A function that reads a field without a look-up of its name. */
  static readerOf(field: SpaceField): (row: Row) => unknown {
    const { index, type, default: defaultValue } = field;
    if (fieldTypes[type].read !== undefined) return (row) => Row.readOrDefault(row, field);
    return (row) => row.#values[index] ?? defaultValue;
  }

  /** The value of a field as the node has sent it; null without one. Static, because a field could have the name of a method. */
  static read(row: Row, { index, type }: SpaceField): unknown {
    const value = row.#values[index] ?? null;
    return value === null ? null : (fieldTypes[type].read?.(value) ?? value);
  }

  /** The value that clients see: a row that is older than a field has its default. */
  static readOrDefault(row: Row, field: SpaceField): unknown {
    return Row.read(row, field) ?? field.default;
  }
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

function createRowClass({ names, description, fields: [, ...fields] }: Space): typeof Row {
  const SpaceRow = class extends Row {};
  ObjectType(names.type, description === null ? {} : { description })(SpaceRow);
  for (const field of fields) {
    Object.defineProperty(SpaceRow.prototype, field.graphqlName, {
      get(this: Row) {
        return Row.readOrDefault(this, field);
      },
    });
  }
  return SpaceRow;
}

/** The position of a row in an order: the value of the ordered field, and the id. */
export type Key = readonly StoredValue[];

export function keyOf(row: Row, order: SpaceField): Key {
  if (order.index === 0) return [row.id];
  return [toStored(Row.read(row, order)), row.id];
}

const isId = (value: unknown): value is number => Number.isSafeInteger(value) && Number(value) >= 0;

/** A row that is older than a field with a default can have null. */
const isValueOf = (
  value: unknown,
  { type, isNullable, default: defaultValue }: SpaceField,
): value is StoredValue => (value === null ? isNullable || defaultValue !== null : hasType(value, type));

/** Returns null if the parts are not a key of this order. */
export function parseKey(parts: readonly unknown[], order: SpaceField): Key | null {
  const [value, id] = parts;
  if (order.index === 0) return parts.length === 1 && isId(value) ? [value] : null;
  return parts.length === 2 && isValueOf(value, order) && isId(id) ? [value, id] : null;
}
