import { GraphQLID } from 'graphql';
import { BadInputError, parseEach } from '../base/errors.js';
import { asObject } from '../base/json.js';
import { InvalidStoredValueError } from '../records/model/errors.js';
import { parseSerialId, toIdPart } from '../records/model/ids.js';
import { outputOf, Row, rowClassOf } from '../records/model/row.js';
import type { Space, SpaceField } from '../records/model/space.js';
import { toStored, toStoredIn } from '../records/model/values.js';
import type { Input } from '../records/query/inputs.js';
import type { MaskedRow } from '../records/store/masks.js';
import { fieldScalars, fieldTypeOf } from '../records/values/field-types.js';
import { jsonScalar } from '../records/values/json.js';
import { bigIntScalar } from '../records/values/scalars.js';
import type { Shape, Shapes } from './declaration.js';

/* Converts between the values of the gateway and the plain ones of a project's functions. */

/** Times and large integers become texts. */
export const toPlain = (value: unknown): unknown =>
  value instanceof Date || typeof value === 'bigint' ? toStored(value) : value;

/** A value that does not fit its declaration throws when the function reads it. */
export function toPlainRow({ fields }: Space, row: Row): Input {
  const plain: Record<string, unknown> = { id: row.id };
  for (const field of fields) {
    try {
      plain[field.graphqlName] = plainValueOf(row, field);
    } catch {
      Object.defineProperty(plain, field.graphqlName, {
        enumerable: true,
        get: () => plainValueOf(row, field),
      });
    }
  }
  return plain;
}

function plainValueOf(row: Row, field: SpaceField): unknown {
  const value = outputOf(row, field);
  // The nodes send small values of a wide integer as numbers.
  return typeof value === 'number' && fieldTypeOf(field).scalar === bigIntScalar
    ? String(value)
    : toPlain(value);
}

/** The value that the rows of a group have in common. @throws InvalidStoredValueError */
export const toPlainKey = (field: SpaceField, value: unknown): unknown =>
  value === null ? null : plainValueOf(new Row(Object.assign([], { [field.index]: value })), field);

export const fromPlainRow = (space: Space, plain: Input): Row =>
  new (rowClassOf(space))(space.fields.map((field) => sentValueOf(plain, field)));

/** A value as a node sends it: `{}` if it does not fit. */
function sentValueOf(plain: Input, field: SpaceField): unknown {
  try {
    const [value, { scalar }] = [plain[field.graphqlName] ?? null, fieldTypeOf(field)];
    if (scalar === jsonScalar) return toStoredIn(field, value);
    return value !== null && scalar === GraphQLID ? toIdPart(field, value) : value;
  } catch (error) {
    if (error instanceof InvalidStoredValueError) return {};
    throw error;
  }
}

const mapFields = (fields: Shapes, convert: (shape: Shape, name: string) => unknown): Input =>
  Object.fromEntries(parseEach(Object.entries(fields), ([name, shape]) => [name, convert(shape, name)]));

/** The arguments in the order of their declaration, with null for omitted ones that are not optional. @throws BadInputError */
export function parseArguments(fields: Shapes, given: Input, prefix = ''): Input {
  const args: Record<string, unknown> = {};
  parseEach(Object.entries(fields), ([name, shape]) => {
    if (given[name] !== undefined || !isOptional(shape))
      args[name] = parseArgument(shape, given[name], prefix + name);
  });
  return args;
}

const isOptional = (shape: Shape): boolean =>
  shape.kind === 'nullable' && (shape.isOptional === true || isOptional(shape.of));

function parseArgument(shape: Shape, value: unknown, path: string): unknown {
  if (value == null) return null;
  if (shape.kind === 'nullable') return parseArgument(shape.of, value, path);
  if (shape.kind === 'input') return parseArguments(shape.fields, asObject(value), `${path}.`);
  if (shape.kind === 'list' && Array.isArray(value)) {
    if (value.length > shape.max)
      throw new BadInputError(path, `must hold ${shape.max} values at most, not ${value.length}`);
    return parseEach(value, (item, index) => parseArgument(shape.of, item, `${path}[${index}]`));
  }
  const scalar = toPlain(value);
  return shape.kind === 'scalar' && shape.name === 'ID' ? parseSerialId(String(scalar), path) : scalar;
}

/** Converts the rows in a result. */
interface RowSource {
  /** Null if the object is no row of the space. */
  fromPlain(space: Space, plain: Input): MaskedRow | null;
}

/** @throws TypeError that begins with `path`, if the result does not have its declared type. It is logged, so it has no value. */
export function parseResult(
  shape: Shape,
  value: unknown,
  { path, rows }: { path: string; rows: RowSource },
): unknown {
  if (shape.kind === 'nullable') return value == null ? null : parseResult(shape.of, value, { path, rows });
  if (value == null) throw new TypeError(`${path} is missing`);
  const object = asObject(value);
  if ('fields' in shape)
    return mapFields(shape.fields, (field, name) =>
      parseResult(field, object[name], { path: `${path}.${name}`, rows }),
    );
  if (shape.kind === 'list') {
    if (!Array.isArray(value) || value.length > shape.max)
      throw new TypeError(`${path} must be a list of up to ${shape.max} items`);
    return value.map((item, index) => parseResult(shape.of, item, { path: `${path}[${index}]`, rows }));
  }
  if (shape.kind === 'row') {
    const row = rows.fromPlain(shape.space, object);
    if (row !== null) return row;
    throw new TypeError(`${path} must be a row of ${shape.space.name}`);
  }
  if (shape.kind === 'scalar' && shape.name === jsonScalar.name) return copyAsJson(value, path);
  if (shape.kind === 'enum' ? shape.names.some((name) => name === value) : isScalar(value, shape.name))
    return value;
  throw new TypeError(`${path} must be of type ${shape.name}`);
}

/** A value that JSON cannot hold must fail its field now, and not the whole response later. @throws TypeError */
export function copyAsJson(value: unknown, path: string): unknown {
  try {
    return JSON.parse(JSON.stringify(value));
  } catch (cause) {
    throw new TypeError(`${path} must be JSON, which has no bigint and no cycle`, { cause });
  }
}

const scalars = new Map([...fieldScalars].map((scalar) => [scalar.name, scalar]));

function isScalar(value: unknown, name: string): boolean {
  try {
    return scalars.get(name)?.serialize(value) !== undefined;
  } catch {
    return false;
  }
}
