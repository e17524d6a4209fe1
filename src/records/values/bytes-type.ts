import { checkNatural, compareUnordered, noLimits, type FieldType } from './field-type.js';
import { base64Scalar, isBase64 } from './scalars.js';
import type { FieldLimits } from './stored-value.js';

/* The field type `varbinary`. Its values travel as Base64, but `min` and `max` count the decoded bytes. */

/** Returns a phrase such as `1 to 16 bytes`. At least one of the limits must be set. */
export function describeByteLimits({ min, max }: FieldLimits): string {
  if (max === null) return `at least ${countBytes(min)}`;
  if (min === null) return `at most ${countBytes(max)}`;
  return min === max ? `exactly ${countBytes(max)}` : `${min} to ${max} bytes`;
}

const countBytes = (count: number | null): string => (count === 1 ? '1 byte' : `${count} bytes`);

export const isWithinByteLimits = (byteCount: number, { min, max }: FieldLimits): boolean =>
  byteCount >= (min ?? 0) && byteCount <= (max ?? Infinity);

function findBytesProblem(value: unknown, limits: FieldLimits): string | null {
  if (!isBase64(value)) return 'must be of type varbinary';
  const byteCount = Buffer.byteLength(value, 'base64');
  return isWithinByteLimits(byteCount, limits) ? null : `must have ${describeByteLimits(limits)}`;
}

function describeLimits(limits: FieldLimits): string | null {
  if (limits.min === null && limits.max === null) return null;
  return `Must have ${describeByteLimits(limits)}, before the encoding in Base64.`;
}

export const bytesType: FieldType = {
  scalar: base64Scalar,
  operators: ['equality', 'list'],
  compare: compareUnordered,
  input: 'code',
  example: 'aGk=',
  accepts: isBase64,
  limits: { of: 'length', defaults: noLimits, check: checkNatural, describe: describeLimits },
  check: findBytesProblem,
};
