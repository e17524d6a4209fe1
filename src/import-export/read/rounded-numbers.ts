import { parseJson } from '../../base/json.js';
import { compareExactly } from '../../records/values/exact-number.js';
import { quoteLongNumbers } from './json-text.js';
import { CellMistake, quoteExcerpt } from './row-file.js';

/* Finds the numbers of a file that lose digits, because a float field or a JSON value stores them as floats. */

/** Matches a number that has more than 15 digits, or an exponent. A float holds all other numbers. */
const longNumberPattern = /[\d.]{16}|e/i;

/** The limit of `toPrecision`. */
const maxPrecision = 100;

function countDigits(number: string): number {
  const [mantissa = ''] = number.split(/e/i);
  return mantissa.replaceAll(/\D/g, '').replace(/^0+/, '').length;
}

/** True if no float has the digits of a number in the notation of JavaScript. */
export function isRounded(number: string): boolean {
  if (!longNumberPattern.test(number)) return false;
  const float = Number(number);
  if (!Number.isFinite(float) || compareExactly(number, String(float)) === 0) return false;
  // Many programs print a float with more digits than it needs, such as 0.10000000000000001.
  return compareExactly(number, float.toPrecision(Math.min(countDigits(number), maxPrecision))) !== 0;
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

export const explainRoundedJson = (number: string): CellMistake =>
  new CellMistake(
    `has ${quoteExcerpt(number)}, which would be rounded to ${Number(number)}: put such numbers in quotes`,
  );

export const explainRoundedFloat = (number: string): CellMistake =>
  new CellMistake(
    `would be rounded to ${Number(number)}: declare the field as decimal, or round the numbers yourself`,
  );
