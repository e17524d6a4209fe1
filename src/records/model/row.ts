import 'reflect-metadata';
import { GraphQLID, GraphQLInt } from 'graphql';
import { getMetadataStorage, ObjectType } from 'type-graphql';
import { asObject, isObject } from '../../base/json.js';
import { memoize } from '../../base/memoize.js';
import { getFieldType, fieldTypes } from '../values/field-types.js';
import { jsonScalar, parseStoredJson } from '../values/json.js';
import { isAcceptedBy } from '../values/scalars.js';
import { padToScale } from '../values/scale.js';
import type { StoredValue } from '../values/stored-value.js';
import { InvalidStoredValueError, NodeLimitError } from './errors.js';
import { getFormerNameMap } from './former-names.js';
import { formatId, toIdPart, type Id } from './ids.js';
import { hasSerialIds, isId, type Space, type SpaceField, isDerived } from './space.js';
import { hasType } from './values.js';

export interface RowObserver {
  /** Called with the index of each field that is read. */
  add(index: number): void;
}

/** The digest of a row with predicted values. No stored row has it, so a node compares the used fields instead. */
export const predictedDigest = 'predicted';

/**
 * A row of a space. Each space has a subclass with a getter for each field, under its GraphQL name. The methods are static, because a
 * field could have the name of a method. Values stay in the array from the Tarantool node until a client selects them, so an invalid
 * value fails one field, not the whole page.
 */
export class Row {
  readonly #values: readonly unknown[];
  /** Null unless the row is a copy that `Row.observed` has made. In a WeakMap, each observer would live until a full garbage collection. */
  #observer: RowObserver | null = null;
  /** The hash by which a node can tell that the row has changed. Empty unless the read has asked for it. */
  #digest = '';
  /** The fields whose values were removed. Null unless the row is a copy that `Row.without` has made. */
  #hiddenFields: readonly SpaceField[] | null = null;
  /** False if values behind the stored fields mean nothing: a newer node can send fields that this gateway does not know. */
  #hasDerivedValues = false;
  /** The result of `Row.compositeId`, which checks each part. Custom code needs the id of a row several times. */
  #compositeId: Id = null;

  constructor(values: unknown) {
    if (!Array.isArray(values)) throw new TypeError('A row that is no list');
    this.#values = values;
  }

  /**
   * The id: a number if the nodes generate it, otherwise the primary key as a string. This getter reads a generated id
   * from the first field. The class of each space overrides it, and throws InvalidStoredValueError for an invalid key.
   */
  get id(): number | string {
    const id = Row.#readAndTrack(this, 0);
    if (typeof id === 'number') return id;
    throw new TypeError('A row whose id is no number');
  }

  /** Returns a copy of a row that reports to an observer. */
  static observed(space: Space, row: Row, observer: RowObserver): Row {
    const SpaceRow = getRowClass(space);
    const copy = new SpaceRow(row.#values);
    copy.#hasDerivedValues = row.#hasDerivedValues;
    copy.#digest = row.#digest;
    copy.#compositeId = row.#compositeId;
    copy.#observer = observer;
    return copy;
  }

  /** Returns a copy of a stored row with the values that commits in flight give to it. */
  static withPredictedValues(space: Space, row: Row, predicted: ReadonlyMap<SpaceField, StoredValue>): Row {
    const values = [...row.#values];
    for (const [{ index }, value] of predicted) values[index] = value;
    const SpaceRow = getRowClass(space);
    const copy = new SpaceRow(values);
    copy.#digest = predictedDigest;
    return copy;
  }

  static digestOf(row: Row): string {
    return row.#digest;
  }

  static setDigest(row: Row, digest: string): void {
    row.#digest = digest;
  }

  static observerOf(row: Row): RowObserver | null {
    return row.#observer;
  }

  /** Returns a copy of a row without the values of the hidden fields. They read as null, even if they have a default. */
  static without(space: Space, row: Row, hidden: readonly SpaceField[]): Row {
    const values = [...row.#values];
    for (const { index } of hidden) values[index] = null;
    const SpaceRow = getRowClass(space);
    const copy = new SpaceRow(values);
    copy.#hasDerivedValues = row.#hasDerivedValues;
    copy.#observer = row.#observer;
    copy.#hiddenFields = hidden;
    return copy;
  }

  /** Builds a row that has the derived fields whose values are not undefined. */
  static withDerived(space: Space, values: readonly unknown[]): Row {
    const SpaceRow = getRowClass(space);
    const row = new SpaceRow(values);
    row.#hasDerivedValues = true;
    return row;
  }

  /** Returns a past version of a row with null in its derived fields. Their present values would not belong to that version. */
  static asPastVersion(space: Space, row: Row): Row {
    if (space.derived.length === 0) return row;
    const storedValues = space.fields.map(({ index }) => row.#values[index]);
    return Row.withDerived(space, [...storedValues, ...space.derived.map(() => null)]);
  }

  /** True if the row was read with this derived field. */
  static hasDerived(row: Row, { index }: SpaceField): boolean {
    return row.#hasDerivedValues && row.#values[index] !== undefined;
  }

  /** True if the row is a copy without the value of this field. */
  static hides(row: Row, { index }: SpaceField): boolean {
    return row.#hiddenFields !== null && row.#hiddenFields.some((field) => field.index === index);
  }

  static #readAndTrack(row: Row, index: number): unknown {
    row.#observer?.add(index);
    return row.#values[index];
  }

  /** Returns a function that reads a field or its default, faster than a property lookup by name. */
  static readerOf(field: SpaceField): (row: Row) => unknown {
    const { index, type, default: defaultValue } = field;
    const needsConversion = fieldTypes[type].read !== undefined;
    if (needsConversion) return (row) => Row.readOrDefault(row, field);
    return (row) => Row.#readAndTrack(row, index) ?? defaultValue;
  }

  /** Returns the stored value of a field, after the conversion that its type defines. Null if the row has no value. */
  static read(row: Row, { index, type }: SpaceField): unknown {
    const value = Row.#readAndTrack(row, index) ?? null;
    return value === null ? null : (fieldTypes[type].read?.(value) ?? value);
  }

  /** Returns the value of a field exactly as the node sent it, or null. Unlike `read`, this never rounds a large number. */
  static raw(row: Row, { index }: SpaceField): unknown {
    return Row.#readAndTrack(row, index) ?? null;
  }

  /** Like `read`, but returns the field's default for a missing value, as in a row that is older than the field. */
  static readOrDefault(row: Row, field: SpaceField): unknown {
    return Row.read(row, field) ?? (Row.hides(row, field) ? null : field.default);
  }

  /**
   * Returns the value of a primary key field or a foreign key, in the form that is sent to the nodes. Null if the value
   * is missing or hidden.
   * @throws InvalidStoredValueError
   */
  static idPart(row: Row, field: SpaceField): StoredValue {
    if (Row.hides(row, field)) return null;
    const value = Row.#readAndTrack(row, field.index) ?? field.default;
    if (value === null) return null;

    // A generated id needs no check, unless another program writes the space.
    const isTrustedId = field.isSerial && !field.isExisting;
    if (isTrustedId && typeof value === 'number') return value;

    if (!fitsDeclaredType(Row.readOrDefault(row, field), field)) throw new InvalidStoredValueError(field);
    return toIdPart(field, value);
  }

  /** Returns the parts of a primary key of several fields. @throws InvalidStoredValueError */
  static compositeId(row: Row, { key }: Space): Id {
    row.#compositeId ??= key.map((field) => Row.idPart(row, field));
    return row.#compositeId;
  }
}

/** True if a value from `Row.read` has the declared type of its field. */
export function fitsDeclaredType(value: unknown, { type }: SpaceField): boolean {
  if (typeof value !== 'bigint') return hasType(value, type);
  // `wide` is the variant of an integer type for values beyond 32 bits.
  const bigIntType = fieldTypes[type].wide;
  return bigIntType !== undefined && bigIntType.accepts(String(value));
}

/** True if the stored values of a field can go to clients without a check or a conversion. */
export function isSentAsStored(field: SpaceField): boolean {
  const { scalar } = getFieldType(field);
  // An "existing" space belongs to another program, which can have stored anything.
  if (field.isExisting) return false;
  // A row can have an enum value that config.yaml no longer lists.
  if (field.values !== null) return false;
  // A row can be older than the scale.
  if (field.scale !== null) return false;
  // Ids that are not generated must be formatted, and JSON arrives as a string that must be parsed.
  if (scalar === GraphQLID) return field.isSerial;
  return scalar !== jsonScalar;
}

/** Returns the error that a node has sent in place of a derived value that exceeds its type: read/selections.lua. Null for other values. */
export const findOverflowError = (value: unknown): NodeLimitError | null =>
  isObject(value) && 'overflow' in value ? new NodeLimitError(asObject(value['overflow'])) : null;

/** Returns the value of a field, checked and converted for its GraphQL scalar. @throws InvalidStoredValueError or NodeLimitError */
export function readOutputValue(row: Row, field: SpaceField): unknown {
  if (Row.hides(row, field)) return null;

  const overflow = isDerived(field) ? findOverflowError(Row.raw(row, field)) : null;
  if (overflow !== null) throw overflow;

  const value = Row.readOrDefault(row, field);
  if (value === null) {
    // A row that is older than a field with `default: now` has no value until the leader fills it in.
    if (field.defaultsToNow) throw new InvalidStoredValueError(field, 'has no time yet');
    if (field.isNullable || field.type === 'any') return null;
  }
  if (isSentAsStored(field)) return value;

  const { scalar, accepts } = getFieldType(field);
  const isEnum = field.values !== null;
  if (isEnum && !accepts(value))
    throw new InvalidStoredValueError(field, `is not among the values of ${scalar.name}`);
  if (!fitsDeclaredType(value, field)) throw new InvalidStoredValueError(field);
  const overflowsInt = scalar === GraphQLInt && !isAcceptedBy(scalar, value);
  if (overflowsInt) throw new InvalidStoredValueError(field, describeIntOverflow(field));

  if (scalar === jsonScalar) return parseStoredJson(String(value));
  if (scalar === GraphQLID && !field.isSerial) return formatId(Row.idPart(row, field));
  if (field.scale !== null && typeof value === 'string') return padToScale(value, field.scale);
  return value;
}

function describeIntOverflow({ derivation }: SpaceField): string {
  const advice = derivation?.kind === 'json' ? ' (to get such values, declare its type as decimal)' : '';
  return `exceeds the 32 bits of an Int${advice}`;
}

/** Returns the primary key of a row: one value, or a list for a composite key. @throws InvalidStoredValueError */
export const readRowId = (space: Space, row: Row): Id =>
  space.key.length === 1 ? Row.idPart(row, space.key[0]) : Row.compositeId(row, space);

/**
 * For each declared field, its position in the rows that a node sends: counted from 1, or 0 if the field is not stored.
 * Undefined if the stored order is the declared order.
 */
export type StoredColumnNumbers = readonly number[] | undefined;

/** Turns the arrays of values in a node's reply into rows. @throws TypeError if the reply is malformed */
export function parseRows(space: Space, rows: unknown, columns?: StoredColumnNumbers): readonly Row[] {
  if (!Array.isArray(rows)) throw new TypeError(`A reply without rows of ${space.name}`);
  const SpaceRow = getRowClass(space);
  if (columns === undefined) return rows.map((values) => new SpaceRow(values));

  return rows.map((values) => {
    if (!Array.isArray(values)) throw new TypeError('A row that is no list');
    const inDeclaredOrder = columns.map((position): unknown => values[position - 1]);
    return new SpaceRow(inDeclaredOrder);
  });
}

/**
 * Returns a function that builds a row from the values of only these `fields`, which must be in their declared order. The
 * row lacks all other values. The function throws a TypeError if its argument is not an array.
 */
export function createPartialRowParser(
  space: Space,
  fields: readonly SpaceField[],
): (values: unknown) => Row {
  const SpaceRow = getRowClass(space);
  const indexes = fields.map(({ index }) => index);
  const hasDerived = fields.some(isDerived);
  const areFirstFields = indexes.every((index, position) => index === position);
  // If the fields are the first fields of the space, each value is already at its index.
  if (areFirstFields && !hasDerived) return (values) => new SpaceRow(values);

  const nulls = space.fields.map((): unknown => null);
  return (values) => {
    if (!Array.isArray(values)) throw new TypeError('A row that is no list');
    const allValues = nulls.slice();
    let position = 0;
    for (const index of indexes) allValues[index] = values[position++];
    return hasDerived ? Row.withDerived(space, allValues) : new SpaceRow(allValues);
  };
}

/** The class of a space that is never read needs no getters. */
const getBareClass = memoize((_space: Space): typeof Row => class SpaceRow extends Row {});

/** Returns the subclass of `Row` for a space, which is created once. */
export const getRowClass = memoize(completeRowClass);

/**
 * Registers the row classes as types of type-graphql, without fields, and returns them. Its metadata is global, and would keep the
 * `replaced` classes in memory.
 */
export function registerRowTypes(
  spaces: readonly Space[],
  { replaced }: { replaced: readonly Space[] },
): (typeof Row)[] {
  const storage = getMetadataStorage();
  const replacedClasses = new Set<unknown>(replaced.map(getBareClass));
  storage.objectTypes = storage.objectTypes.filter(({ target }) => !replacedClasses.has(target));

  for (const space of spaces) {
    const { names, description } = space;
    const registerObjectType = ObjectType(names.type, description === null ? {} : { description });
    registerObjectType(getBareClass(space));
  }
  return spaces.map(getBareClass);
}

function createSerialIdReader({ name, key: [field] }: Space): (row: Row) => unknown {
  const readStored = Row.readerOf(field);
  return (row) => {
    const id = readStored(row);
    if (typeof id === 'number') return id;
    // Another program can store an id beyond 2^53, which no request could name.
    if (typeof id === 'bigint')
      throw new InvalidStoredValueError(field, 'is outside the range of ID').withRow(name, String(id));
    if (field.index === 0) throw new TypeError('A row whose id is no number');
    return id;
  };
}

function completeRowClass(space: Space): typeof Row {
  const { names, fields } = space;
  const SpaceRow = getBareClass(space);

  const defineGetter = (name: string, read: (row: Row) => unknown) =>
    Object.defineProperty(SpaceRow.prototype, name, {
      get(this: Row) {
        return read(this);
      },
    });

  // Tells graphql-js the type of a row in an interface or a union.
  defineGetter('__typename', () => names.type);

  if (hasSerialIds(space)) defineGetter('id', createSerialIdReader(space));
  else defineGetter('id', (row) => formatId(readRowId(space, row)));

  for (const field of fields) {
    if (!isId(field)) defineGetter(field.graphqlName, (row) => readOutputValue(row, field));
  }
  for (const field of space.derived) {
    defineGetter(field.graphqlName, (row) => {
      if (Row.hasDerived(row, field)) return readOutputValue(row, field);
      throw new TypeError(
        `This row of ${space.name} was read without its derived field ${field.graphqlName}`,
      );
    });
  }
  // A renamed field stays readable under its former name.
  for (const [former, present] of getFormerNameMap(space))
    defineGetter(former, (row) => Reflect.get(row, present));
  return SpaceRow;
}
