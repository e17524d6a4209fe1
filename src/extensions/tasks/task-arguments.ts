import { specifiedScalarTypes } from 'graphql';
import { getErrorMessage } from '../../base/errors.js';
import { isObject } from '../../base/json.js';
import type { Input } from '../../records/query/inputs.js';
import { fieldScalars } from '../../records/values/field-types.js';
import { getUnroundedPart, markInexactNumbers, parseUnrounded } from '../../records/values/json-numbers.js';
import type { NamedCode, ShapesByName, TypeShape } from '../declaration.js';
import { parseOperationArguments } from '../values.js';

/* The arguments of a task are stored as JSON. They are checked like GraphQL variables: when they are enqueued, and again before each run. */

const scalarsByName = new Map(
  [...specifiedScalarTypes, ...fieldScalars].map((scalar) => [scalar.name, scalar]),
);

/** Stored arguments can have an enum value that a release has removed since. */
type Origin = 'new' | 'stored';

interface Place {
  readonly path: string;
  readonly origin: Origin;
  /** The value at this place in the result of `parseUnrounded`. */
  readonly unrounded: unknown;
}

/**
 * Returns the arguments as the function of the task gets them. Drops undeclared ones, which another release can have stored.
 * @throws TypeError if they do not fit the declaration
 */
export function parseTaskArguments(
  json: string,
  { name, args }: NamedCode & { readonly args: ShapesByName },
  origin: Origin = 'new',
): Input {
  const coerced = coerceFields(args, JSON.parse(json), {
    path: `The arguments of ${name}`,
    origin,
    unrounded: parseUnrounded(json),
  });
  try {
    return parseOperationArguments(args, coerced);
  } catch (cause) {
    // The project's code has made this mistake, so it must not reach a client as bad input.
    throw new TypeError(`The arguments of ${name}: ${getErrorMessage(cause)}`, { cause });
  }
}

function coerceFields(shapes: ShapesByName, given: unknown, { path, origin, unrounded }: Place): Input {
  if (!isObject(given) || Array.isArray(given)) throw new TypeError(`${path} must be an object`);

  const entries = Object.entries(shapes).map(([name, shape]) => [
    name,
    coerce(shape, given[name], {
      path: `${path}: ${name}`,
      origin,
      unrounded: getUnroundedPart(unrounded, name),
    }),
  ]);
  return Object.fromEntries(entries);
}

function coerce(shape: TypeShape, value: unknown, place: Place): unknown {
  const { path, origin, unrounded } = place;
  if (shape.kind === 'nullable') return value == null ? value : coerce(shape.of, value, place);
  if (value == null) throw new TypeError(`${path} is missing`);
  // A filter takes ids, long integers and decimals as strings.
  if (shape.kind === 'filter') return unrounded ?? value;
  if ('fields' in shape) return coerceFields(shape.fields, value, place);

  if (shape.kind === 'list') {
    if (!Array.isArray(value)) throw new TypeError(`${path} must be a list`);
    return value.map((item, index) =>
      coerce(shape.of, item, {
        path: `${path}[${index}]`,
        origin,
        unrounded: getUnroundedPart(unrounded, index),
      }),
    );
  }
  if (shape.kind === 'enum') {
    if (origin === 'stored' && typeof value === 'string') return value;
    if (shape.names.some((name) => name === value)) return value;
    throw new TypeError(`${path} must be one of ${shape.names.join(', ')}`);
  }

  const scalarName = shape.kind === 'scalar' ? shape.name : '';
  const scalar = scalarsByName.get(scalarName);
  const marked = scalar === undefined ? value : markInexactNumbers(value, unrounded, scalar);
  if (marked !== value) throw new TypeError(`${path} has a number that would be rounded: put it in quotes`);
  try {
    return scalar?.parseValue(value);
  } catch {
    // The message of the scalar has the value, which does not belong in a log.
    throw new TypeError(`${path} is no ${scalarName}`);
  }
}
