import { parseJson } from '../../base/json.js';
import { isRounded } from '../../records/values/exact-number.js';
import { quoteLongNumbers } from './json-text.js';
import { CellMistake, quoteExcerpt } from './row-file.js';

/* Finds the numbers of a file that lose digits, because a float field or a JSON value stores them as floats. */

const isContainer = (value: unknown): value is object => typeof value === 'object' && value !== null;

/** Returns the first rounded number of a parsed JSON value, or null. `unrounded` is the same value with its long numbers as strings. */
export function findRoundedNumber(value: unknown, unrounded: unknown): string | null {
  if (value === unrounded) return null;
  if (typeof value === 'number') return isRounded(String(unrounded)) ? String(unrounded) : null;
  if (!isContainer(value) || !isContainer(unrounded)) return null;

  for (const [key, item] of Object.entries(value)) {
    const number = findRoundedNumber(item, Reflect.get(unrounded, key));
    if (number !== null) return number;
  }
  return null;
}

/** Like `findRoundedNumber`, for valid JSON text that is not nested too deeply. */
export function findRoundedNumberInJson(json: string): string | null {
  const quotedJson = quoteLongNumbers(json);
  return quotedJson === json ? null : findRoundedNumber(parseJson(json), parseJson(quotedJson));
}

export const explainRoundedJson = (number: string): CellMistake =>
  new CellMistake(
    `has ${quoteExcerpt(number)}, which would be rounded to ${Number(number)}: put such numbers in quotes`,
  );

export const explainRoundedFloat = (number: string): CellMistake =>
  new CellMistake(
    `would be rounded to ${Number(number)}: declare the field as decimal, or round the numbers yourself`,
  );
