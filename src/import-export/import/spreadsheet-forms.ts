import { findNamedMonth } from '../../base/month-names.js';
import { compareExactly } from '../../records/values/exact-number.js';

/*
 * Recognizes what a spreadsheet makes of a long number, and of a string that it takes for a number, a date or a boolean. In this file,
 * `stored` is the value in the database, and `given` is the value in the imported file.
 */

/** Longer strings are not taken for numbers or dates. */
const maxLength = 60;

/** True if opening and saving a file in a spreadsheet can turn the stored string into the given, different string. */
export function isReformatted(stored: string, given: string): boolean {
  if (stored === given) return false;
  if (stored.length > maxLength || given.length > maxLength) return false;

  const isReformattedBoolean = /^(TRUE|FALSE)$/.test(given) && stored.toUpperCase() === given;
  return isReformattedBoolean || isReformattedNumber(stored, given) || isReformattedDate(stored, given);
}

/** True for a number such as `4.00638E+12`, also with a decimal comma. */
export const isScientific = (text: string): boolean => /^-?\d([.,]\d+)?E[+-]\d{2,3}$/.test(text);

/** Matches `12`, `+012`, `1,5`, `.5` and `1e3`. */
const numberPattern = /^[+-]?(\d+([.,]\d*)?|[.,]\d+)(e[+-]?\d+)?$/i;

/** A spreadsheet keeps this many digits of a number, and writes zeros for the other digits. */
const keptDigitCount = 15;

function isReformattedNumber(storedText: string, givenText: string): boolean {
  if (!numberPattern.test(storedText) || !numberPattern.test(givenText)) return false;
  // A spreadsheet adds no leading zeros and no plus sign: `1581` to `01581` is the user's correction.
  if (/^(\+|-?0\d)/.test(givenText)) return false;

  const stored = storedText.replace(',', '.');
  const given = givenText.replace(',', '.');
  // In this notation, the width of the column decides on the number of digits.
  if (isScientific(given))
    return Number(Number(stored).toPrecision(extractMantissaDigits(given).length)) === Number(given);
  return compareExactly(stored, given) === 0 || isRoundedBySpreadsheet(stored, given);
}

/**
 * True if a spreadsheet can have rounded the stored number to the given number, which has fewer digits. Both are in the notation of
 * JavaScript. Any other rounding, such as to cents, is the user's edit.
 */
export function isRoundedBySpreadsheet(stored: string, given: string): boolean {
  const storedDigits = extractSignificantDigits(stored);
  const givenDigits = extractSignificantDigits(given);
  if (givenDigits.length > keptDigitCount || givenDigits.length >= storedDigits.length) return false;

  const number = Number(stored);
  if (!Number.isFinite(number)) return false;
  const [, exponent] = number.toExponential().split('e');
  const truncated = `${number < 0 ? '-' : ''}0.${storedDigits.slice(0, keptDigitCount)}e${Number(exponent) + 1}`;
  const forms = [truncated, number.toPrecision(keptDigitCount), formatAsExcelShows(number)];
  return forms.some((form) => Number(form) === Number(given));
}

/** Returns `125` for `0.01250`. */
const extractSignificantDigits = (number: string): string =>
  extractMantissaDigits(number).replace(/^0+|0+$/g, '');

/** Excel saves CSV as it shows the cells: in 11 characters, or else with 6 digits and an exponent. */
function formatAsExcelShows(number: number): string {
  const size = Math.abs(number);
  if (size >= 1e11 || size < 1e-4) return number.toPrecision(6);
  const integerLength = String(Math.trunc(size)).length;
  return number.toFixed(Math.max(0, 10 - integerLength));
}

/** Returns `400638` for `4.00638E+12`. */
const extractMantissaDigits = (number: string): string => number.replace(/e.*|\D/gi, '');

/** True for `1-2` and `2-Jan`, or `2025-03-04` and `3/4/2025`. */
function isReformattedDate(stored: string, given: string): boolean {
  const storedParts = parseDateParts(stored);
  const givenParts = parseDateParts(given);
  if (storedParts === null || givenParts === null) return false;
  // A date in the same layout is the user's edit, even with the same numbers.
  if (describeLayout(stored) === describeLayout(given)) return false;

  // Each stored part must occur, in any order. A given part may be left over: a spreadsheet adds a missing year.
  const unmatchedParts = [...givenParts];
  for (const part of storedParts) {
    const index = unmatchedParts.indexOf(part);
    if (index < 0) return false;
    unmatchedParts.splice(index, 1);
  }
  return true;
}

/** Replaces each number by `0` and each word by `a`: `24-Jan` becomes `0-a`. */
const describeLayout = (date: string): string => date.replace(/\d+/g, '0').replace(/[a-z]+/gi, 'a');

/** Matches two or three numbers or words with separators: `1-2`, `2-Jan` or `4. 3. 2025`. */
const separatedDate = /^(\d{1,4}|[a-z]{3,9})([-/. ]{1,2}(\d{1,4}|[a-z]{3,9})){1,2}\.?$/i;
/** Matches a word that a number follows directly: `MARCH1`. */
const wordWithDay = /^[a-z]{3,9}\d\d?$/i;

/** Returns the parts of a date as numbers: `[2, 1, 25]` for `2-Jan-2025`. Returns null if the string is not a date. */
function parseDateParts(text: string): readonly number[] | null {
  if (!separatedDate.test(text) && !wordWithDay.test(text)) return null;

  const numbersAndWords = text.toLowerCase().match(/\d+|[a-z]+/g) ?? [];
  const parts = numbersAndWords.map(parseDatePart);
  return parts.some(Number.isNaN) ? null : parts;
}

/** Returns the last two digits of a number, so that 2025 equals 25, or the number of a named month. Returns NaN for any other word. */
function parseDatePart(part: string): number {
  if (/\d/.test(part)) return Number(part) % 100;

  return findNamedMonth(part) ?? Number.NaN;
}
