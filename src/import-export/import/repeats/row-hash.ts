import type { SpaceField } from '../../../records/model/space.js';
import { keyOfValue } from '../../../records/model/values.js';
import type { StoredValue } from '../../../records/values/stored-value.js';
import { hashOf } from '../key-index.js';

/** 53 bits, equal for equal values in any spelling and any order of the fields. A missing value counts as null. */
export function hashValues(
  fields: readonly SpaceField[],
  read: (field: SpaceField) => StoredValue | undefined,
): number {
  const parts: string[] = [];
  for (const field of fields) {
    const value = read(field);
    if (value != null) parts.push(`${field.name}\0${keyOfValue(value, field)}`);
  }
  const [high, low] = hashOf(parts.toSorted().join('\0'));
  return (high >>> 11) * 2 ** 32 + low;
}
