import type { GraphQLLeafType } from 'graphql';
import type { PlainLeaf } from './plan.js';

/**
 * Serializes a built-in scalar whose value has the expected JavaScript type. Undefined if `serializeLeaf` must do it.
 */
export function serializePlainLeaf(leaf: PlainLeaf, value: unknown): string | number | boolean | undefined {
  switch (leaf) {
    case 'String':
      return typeof value === 'string' ? value : undefined;
    case 'Int':
      // `| 0` leaves only signed 32-bit integers unchanged, which is the range of `Int`.
      return typeof value === 'number' && (value | 0) === value ? value : undefined;
    case 'ID':
      if (typeof value === 'number') return Number.isInteger(value) ? String(value) : undefined;
      return typeof value === 'string' ? value : undefined;
    case 'Boolean':
      return typeof value === 'boolean' ? value : undefined;
    default:
      return leaf satisfies never;
  }
}

/** Serializes a scalar or an enum value. Throws if the type cannot represent the value. */
export function serializeLeaf(type: GraphQLLeafType, value: unknown): unknown {
  const serialized: unknown = type.coerceOutputValue(value);
  if (serialized == null) throw new Error(`${type.name} cannot represent the value of its field`);
  return serialized;
}

export const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null;

export const isThenable = (value: unknown): value is PromiseLike<unknown> =>
  isRecord(value) && typeof value['then'] === 'function';

export const isIterable = (value: unknown): value is Iterable<unknown> =>
  typeof value === 'object' && value !== null && Symbol.iterator in value;
