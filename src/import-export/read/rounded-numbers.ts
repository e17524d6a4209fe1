import { parseJson } from '../../base/json.js';
import { compareExactly } from '../../records/values/exact-number.js';
import { quoteLongNumbers } from './json-text.js';
import { quoteExcerpt } from './row-file.js';

/* Finds the numbers of a file that lose digits, because a float field or a JSON value stores them as floats. */

/** Matches a number that has more than 15 digits, or an exponent. A float holds all other numbers. */
const longNumberPattern = /[\d.]{16}|e/i;

/** True if a number in the notation of JavaScript is read back with another value. */
export function isRounded(number: string): boolean {
  if (!longNumberPattern.test(number)) return false;
  const float = Number(number);
  return Number.isFinite(float) && compareExactly(number, String(float)) !== 0;
}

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

export function describeRounding(
  header: string,
  number: string,
  { isJson }: { readonly isJson: boolean },
): string {
  const advice = isJson ? 'put such numbers in quotes' : 'declare the field as decimal';
  return `In the column ${quoteExcerpt(header)}, numbers are rounded, such as ${quoteExcerpt(number)} to ${Number(number)}. To keep all digits, ${advice}`;
}
