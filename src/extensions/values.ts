import { GraphQLID } from 'graphql';
import { claimFirstOccurrence } from '../base/first-occurrence.js';
import { BadInputError, parseEach } from '../base/errors.js';
import { asObject } from '../base/json.js';
import { memoize } from '../base/memoize.js';
import { markAsCustomRow } from '../records/api/custom-rows.js';
import { InvalidStoredValueError } from '../records/model/errors.js';
import { parseSerialId, toIdPart } from '../records/model/ids.js';
import { isSentAsStored, readOutputValue, Row, getRowClass } from '../records/model/row.js';
import type { Space, SpaceField } from '../records/model/space.js';
import { toStored, hasType, toStoredFieldValue } from '../records/model/values.js';
import type { Input } from '../records/query/inputs.js';
import type { MaskedRow } from '../records/store/masks.js';
import { fieldScalars, getFieldType, isIntegerType } from '../records/values/field-types.js';
import { isUnsafeNumber, printDecimalObject } from '../records/values/exact-number.js';
import { jsonScalar } from '../records/values/json.js';
import { bigIntScalar } from '../records/values/scalars.js';
import { createReadLimitError } from './database/read-budget.js';
import { assertNoneWithheld } from './database/withheld-fields.js';
import { isOptional, type ShapesByName, type TypeShape } from './declaration.js';
import { toPlainFilter } from './filter-values.js';

/*
 * Converts the values that go into and come out of a project's custom operations. The project's code works with "plain"
 * values: times and large integers are strings, and a row is an object with the GraphQL names of its fields. The gateway
 * works with `Row`, which wraps a list of stored values. A shape is the declared type of an argument or a result.
 */

/** Converts a Date or a bigint to a string, and returns other values unchanged. */
export const toPlainValue = (value: unknown): unknown =>
  value instanceof Date || typeof value === 'bigint' ? toStored(value) : value;

/** Converts a row to a plain object. A stored value that does not fit its field throws only when its property is read. */
export function toPlainRow(space: Space, row: Row, derived: readonly SpaceField[] = []): Input {
  const plain = { id: row.id };
  setProperties(plain, row, listPlainProperties(space));
  return addDerivedValues(plain, row, derived);
}

/** Sets these derived fields of a row in `plain`. Returns `plain`. */
export function addDerivedValues(
  plain: Record<string, unknown>,
  row: Row,
  derived: readonly SpaceField[],
): Input {
  setProperties(plain, row, derived.map(toPlainProperty));
  return plain;
}

/** How a plain row has one field. */
interface PlainProperty {
  readonly name: string;
  /** @throws InvalidStoredValueError or NodeLimitError */
  readonly read: (row: Row) => unknown;
}

/** Lists a property for each stored field, at the index of that field. */
export const listPlainProperties = memoize(({ fields }: Space) => fields.map(toPlainProperty));

function toPlainProperty(field: SpaceField): PlainProperty {
  const name = field.graphqlName;
  const needsConversion = !isSentAsStored(field) || getFieldType(field).scalar === bigIntScalar;
  if (needsConversion) return { name, read: (row) => readPlainValue(row, field) };

  function read(row: Row): unknown {
    const stored = Row.raw(row, field);
    return typeof stored === 'string' || typeof stored === 'number' ? stored : readPlainValue(row, field);
  }
  return { name, read };
}

function setProperties(plain: Record<string, unknown>, row: Row, properties: readonly PlainProperty[]): void {
  for (const { name, read } of properties) {
    try {
      plain[name] = read(row);
    } catch {
      // The getter throws the same error again, but only if the operation uses this field.
      Object.defineProperty(plain, name, { configurable: true, enumerable: true, get: () => read(row) });
    }
  }
}

function readPlainValue(row: Row, field: SpaceField): unknown {
  const value = readOutputValue(row, field);
  // The database sends small values of a BigInt field as numbers, but a plain row always has them as strings.
  if (typeof value === 'number' && getFieldType(field).scalar === bigIntScalar) return String(value);
  return toPlainValue(value);
}

/**
 * Converts a key, a minimum or a maximum of a group to a plain value.
 * @throws InvalidStoredValueError
 */
export function toPlainGroupValue(field: SpaceField, value: unknown): unknown {
  if (value === null) return null;
  // The conversion needs a row, so this builds a row that has only this field.
  const rowValues: unknown[] = [];
  rowValues[field.index] = value;
  return readPlainValue(new Row(rowValues), field);
}

/** Converts a plain object to a row of a space, which has its stored fields and the fields in `derived`. */
export function fromPlainRow(space: Space, plain: Input, derived: readonly SpaceField[] = []): Row {
  const SpaceRow = getRowClass(space);
  const values = space.fields.map((field) => readWireValue(plain, field));
  for (const field of derived) values[field.index] = readWireValue(plain, field);
  return derived.length === 0 ? new SpaceRow(values) : Row.withDerived(space, values);
}

/**
 * Replaces a stored value that does not fit its field, when a plain row is converted back. This object does not fit
 * either, so a client that selects the field gets an error, as it would for the original value.
 */
export const invalidStoredValue = Object.freeze({});

/** Returns a field of a plain row in the form that the database sends. */
function readWireValue(plain: Input, field: SpaceField): unknown {
  try {
    const value = plain[field.graphqlName] ?? null;
    const { scalar } = getFieldType(field);
    // The database sends JSON as a string, and an id in the type of its field, which can be a number.
    if (scalar === jsonScalar) return toStoredFieldValue(field, value);
    if (scalar === GraphQLID && value !== null) return toIdPart(field, value);
    if (field.type === 'decimal') return printDecimalObject(value);
    // A plain row has a 64-bit integer as a string.
    if (isIntegerType(field.type) && typeof value === 'string' && hasType(value, field.type))
      return toWireInteger(value);
    return value;
  } catch (error) {
    // The error comes from a getter that `toPlainRow` has defined for an invalid stored value.
    if (error instanceof InvalidStoredValueError) return invalidStoredValue;
    throw error;
  }
}

const toWireInteger = (digits: string): number | bigint =>
  Number.isSafeInteger(Number(digits)) ? Number(digits) : BigInt(digits);

/**
 * Converts GraphQL arguments to plain values, in the order of their declaration. An omitted argument becomes null, unless
 * it is declared with `t.optional`.
 * @throws BadInputError that lists all invalid arguments
 */
export function parseOperationArguments(shapes: ShapesByName, given: Input, pathPrefix = ''): Input {
  const args: Record<string, unknown> = {};
  parseEach(Object.entries(shapes), ([name, shape]) => {
    if (given[name] === undefined && isOptional(shape)) return;
    args[name] = parseArgument(shape, given[name], pathPrefix + name);
  });
  return args;
}

function parseArgument(shape: TypeShape, value: unknown, path: string): unknown {
  if (value == null) return null;
  if (shape.kind === 'nullable') return parseArgument(shape.of, value, path);
  if (shape.kind === 'filter') return toPlainFilter(shape, value, path);
  if (shape.kind === 'input') return parseOperationArguments(shape.fields, asObject(value), `${path}.`);
  if (shape.kind === 'list' && Array.isArray(value)) {
    if (value.length > shape.max)
      throw new BadInputError(path, `must hold ${shape.max} values at most, not ${value.length}`);
    return parseEach(value, (item, index) => parseArgument(shape.of, item, `${path}[${index}]`));
  }

  const plainValue = toPlainValue(value);
  const isGeneratedId = shape.kind === 'scalar' && shape.name === 'ID';
  return isGeneratedId ? parseSerialId(String(plainValue), path) : plainValue;
}

const exactScalarNames: ReadonlySet<string> = new Set(['ID', 'BigInt', 'Decimal']);

interface ResultOptions {
  /** Names the value at the start of error messages. */
  readonly path: string;
  /** True if the writes are applied, so that the client must get as much of the result as possible. */
  readonly isCommitted?: boolean;
  /** Returns what takes the place of an invalid field of an object. By default, such a field fails the whole result. */
  readonly replaceInvalidField?: (error: unknown) => unknown;
  readonly plainRows: {
    /** Converts a plain object to a row. Returns null if the object is no row of the space. */
    fromPlain(space: Space, plain: Input): MaskedRow | null;
  };
}

/**
 * Checks the result of an operation against its declared type, and converts the plain rows in it for GraphQL.
 * @throws TypeError for a mismatch. The message goes to the log, so it never includes the value.
 * @throws LIMIT_EXCEEDED for a list beyond its `max`
 */
export function parseOperationResult(shape: TypeShape, value: unknown, options: ResultOptions): unknown {
  const { path, plainRows } = options;
  if (shape.kind === 'nullable') return value == null ? null : parseOperationResult(shape.of, value, options);
  if (value == null) throw new TypeError(`${path} is missing`);
  if ('fields' in shape) return parseResultFields(shape.fields, asObject(value), options);

  if (shape.kind === 'list') {
    if (!Array.isArray(value)) throw new TypeError(`${path} must be a list`);
    if (value.length > shape.max) reportLongList(shape, value.length, options);
    return value.map((item, index) =>
      parseOperationResult(shape.of, item, { ...options, path: `${path}[${index}]` }),
    );
  }

  if (shape.kind === 'row') {
    const row = plainRows.fromPlain(shape.space, asObject(value));
    if (row === null) throw new TypeError(`${path} must be a row of ${shape.space.name}`);
    markAsCustomRow(row);
    return row;
  }

  if (shape.kind === 'filter') throw new TypeError(`${path} cannot be a filter`);
  if (shape.kind === 'scalar' && shape.name === jsonScalar.name) return copyAsJson(value, path);
  if (isUnsafeNumber(value) && exactScalarNames.has(shape.name))
    throw new TypeError(`${path} must be a string or a bigint: a number beyond 2^53 may have been rounded`);
  const plain = shape.name === 'Decimal' ? printDecimalObject(value) : value;
  const isValid =
    shape.kind === 'enum' ? shape.names.some((name) => name === value) : fitsScalar(plain, shape.name);
  if (!isValid) throw new TypeError(`${path} must be of type ${shape.name}`);
  return plain;
}

type ListShape = Extract<TypeShape, { kind: 'list' }>;

/** Warns once of a list beyond its `max`. Refuses it only before a commit: a client would repeat a mutation that seems to have failed. */
function reportLongList(shape: ListShape, length: number, { path, isCommitted }: ResultOptions): void {
  const { max } = shape;
  const fix = 'return fewer items, or raise max';
  if (claimFirstOccurrence(shape, 'long list'))
    process.emitWarning(`${path} has ${length} items, but its t.list has max: ${max}; ${fix}`);
  if (isCommitted) return;
  const problem = `A list in the result exceeds its max of ${max} items`;
  throw createReadLimitError({ problem, advice: fix, limit: 'listItems', max });
}

function parseResultFields(shapes: ShapesByName, object: Input, options: ResultOptions): Input {
  assertNoneWithheld(object, (name) => Object.hasOwn(shapes, name));
  const entries = parseEach(Object.entries(shapes), ([name, shape]) => {
    try {
      return [
        name,
        parseOperationResult(shape, object[name], { ...options, path: `${options.path}.${name}` }),
      ];
    } catch (error) {
      if (options.replaceInvalidField === undefined) throw error;
      return [name, options.replaceInvalidField(error)];
    }
  });
  return Object.fromEntries(entries);
}

/**
 * Copies a value through JSON. A value that JSON cannot hold thus fails its field now, and not the whole response later.
 * @throws TypeError
 */
export function copyAsJson(value: unknown, path: string): unknown {
  try {
    return JSON.parse(JSON.stringify(value));
  } catch (cause) {
    throw new TypeError(`${path} must be JSON, which has no bigint and no cycle`, { cause });
  }
}

const scalarsByName = new Map([...fieldScalars].map((scalar) => [scalar.name, scalar]));

function fitsScalar(value: unknown, scalarName: string): boolean {
  try {
    return scalarsByName.get(scalarName)?.serialize(value) !== undefined;
  } catch {
    return false;
  }
}
