import type { SpaceField } from '../../../records/model/space.js';
import { toEqualityKey } from '../../../records/model/values.js';
import type { StoredValue } from '../../../records/values/stored-value.js';
import { computeHash64 } from '../key-index.js';

/** Hashes the values of a row. The spelling of a value and the order of the fields do not matter. A missing value counts as null. */
export function hashValues(
  fields: readonly SpaceField[],
  readValue: (field: SpaceField) => StoredValue | undefined,
): number {
  const parts: string[] = [];
  for (const field of fields) {
    const value = readValue(field);
    if (value != null) parts.push(`${field.name}\0${toEqualityKey(value, field)}`);
  }

  const { high, low } = computeHash64(parts.toSorted().join('\0'));
  // A JavaScript number holds 53 bits exactly: 21 of the high half, and all 32 of the low half.
  const high21Bits = high >>> 11;
  return high21Bits * 2 ** 32 + low;
}
