import type { FieldDescription, SpaceDescription } from '../../spaces.js';
import { type ApiRow, getCellValue, hasInvalidStoredValue } from '../graphql/records.js';
import { listAllowedValues, canChangeValue } from './allowed-values.js';
import type { Edit, Edits } from './record-form.js';
import { formatInputText } from './values.js';

/* Compares the versions of a row from its history, and turns a former version into the edits of a form. */

/** Returns the fields whose values differ. A version is null before the row was added, and after it was removed. */
export function listDifferingFields(
  { fields }: SpaceDescription,
  versions: readonly [ApiRow | null, ApiRow | null],
): readonly FieldDescription[] {
  return fields.filter((field) => {
    const [first, second] = versions.map((row) => (row === null ? null : getCellValue(row, field)));
    return first !== second;
  });
}

interface Versions {
  readonly version: ApiRow;
  /** The row as it is now; null if it was removed. */
  readonly current: ApiRow | null;
}

export interface PutBackPlan {
  readonly edits: Edits;
  /** The fields that do not get their former value. */
  readonly skipped: readonly FieldDescription[];
}

/** Returns the edits that give a row the values of a former version, as far as the user may write them. */
export function planPutBack(space: SpaceDescription, versions: Versions): PutBackPlan {
  const { version, current } = versions;
  // A hidden value may differ too.
  const differing = listDifferingFields(space, [version, current]);
  const fields = space.fields.filter(
    (field) => current === null || differing.includes(field) || isHidden(version, field),
  );

  const edits: Record<string, Edit> = {};
  const skipped: FieldDescription[] = [];
  for (const field of fields) {
    if (!canPutBack(field, versions)) {
      skipped.push(field);
      continue;
    }
    edits[field.name] = {
      text: formatInputText(version, field),
      seen: current === null ? null : getCellValue(current, field),
      formerValue: getCellValue(version, field),
    };
  }
  return { edits, skipped };
}

/** True if the value may be hidden. A rule hides a value as null. Only a user from whom no rule hides the field can `expect` it. */
function isHidden(row: ApiRow, field: FieldDescription): boolean {
  if (!field.isReadable) return true;
  return field.hasReadRule && !field.can.expect && getCellValue(row, field) === null;
}

function canPutBack(field: FieldDescription, { version, current }: Versions): boolean {
  const canWrite = current === null ? field.can.add : canChangeValue(field, current);
  if (!canWrite || isHidden(version, field) || hasInvalidStoredValue(version, field)) return false;

  const value = getCellValue(version, field);
  // A version from before a release has no value for a field that is required today.
  if (value === null && !field.isNullable) return false;
  // Bytes that are not valid UTF-8 are read as U+FFFD, and would be written as that character.
  if (String(value).includes('\ufffd')) return false;
  return listAllowedValues(field, [current])?.includes(String(value ?? '')) ?? true;
}

/** A string as three parts, of which only the middle differs from another string. */
export type MarkedText = readonly [start: string, difference: string, end: string];

/** Each character that is not part of a word, such as a blank, is an item of its own. */
const splitIntoWords = (text: string): readonly string[] => text.match(/[\p{L}\p{M}\p{N}]+|./gsu) ?? [];

/** Splits `text` at the first and the last word that differ from `otherText`. */
export function markDifference(text: string, otherText: string): MarkedText {
  const words = splitIntoWords(text);
  const otherWords = splitIntoWords(otherText);
  const maxShared = Math.min(words.length, otherWords.length);

  let startLength = 0;
  while (startLength < maxShared && words[startLength] === otherWords[startLength]) startLength++;
  let endLength = 0;
  while (startLength + endLength < maxShared && words.at(-1 - endLength) === otherWords.at(-1 - endLength))
    endLength++;

  const endIndex = words.length - endLength;
  return [
    words.slice(0, startLength).join(''),
    words.slice(startLength, endIndex).join(''),
    words.slice(endIndex).join(''),
  ];
}

/** Formats the time of a change like the values of a row, which are in UTC: `2026-01-31 12:00:00 UTC`. */
export const formatChangeTime = (isoTime: string): string =>
  isoTime.replace('T', ' ').replace(/(\.\d+)?Z$/, ' UTC');
