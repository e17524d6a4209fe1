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
  let isAmbiguous = false;
  for (const field of fields) {
    const value = readValue(field);
    if (value == null) continue;
    const text = toEqualityKey(value, field);
    parts.push(`${field.name}\0${text}`);
    isAmbiguous ||= looksLikeSeveralFields(text, fields);
  }

  // Journals store these hashes, so all other rows must keep the joined form.
  const sortedParts = parts.toSorted();
  const { high, low } = computeHash64(isAmbiguous ? JSON.stringify(sortedParts) : sortedParts.join('\0'));
  // A JavaScript number holds 53 bits exactly: 21 of the high half, and all 32 of the low half.
  const high21Bits = high >>> 11;
  return high21Bits * 2 ** 32 + low;
}

/** True if a value has the separator followed by the name of a field, so that another row could have the same joined form. */
function looksLikeSeveralFields(text: string, fields: readonly SpaceField[]): boolean {
  if (!text.includes('\0')) return false;
  const laterPieces = text.split('\0').slice(1);
  return fields.some(({ name }) => laterPieces.includes(name));
}
