/* What a spreadsheet makes of a string that it takes for a number, a date or a boolean. */

/** `4.00638E+12`, also with a decimal comma. */
export const isScientific = (text: string): boolean => /^-?\d([.,]\d+)?E[+-]\d{2,3}$/.test(text);

const maxLength = 60;

/** NaN unless a spreadsheet reads the string as a number. */
function toNumber(text: string): number {
  return /^[+-]?(\d+([.,]\d*)?|[.,]\d+)(e[+-]?\d+)?$/i.test(text)
    ? Number(text.replace(',', '.'))
    : Number.NaN;
}

function isSameNumber(stored: string, given: string): boolean {
  const before = toNumber(stored);
  const after = toNumber(given);
  if (!Number.isFinite(before) || !Number.isFinite(after)) return false;
  if (isScientific(given)) {
    const digits = given.replace(/E.*|\D/g, '').length;
    // Half a unit of the last digit, with room for the error of a double.
    return Math.abs(before - after) <= 0.501 * 10 ** (Number(given.split('E')[1]) - digits + 1);
  }
  // A spreadsheet keeps 15 digits, and writes zeros for the others.
  if (/^\d{16,}$/.test(given)) {
    const digits = stored.replace(/^\+?0*/, '');
    const kept = [digits.slice(0, 15), before.toPrecision(15).replace(/e.*|\D/g, '')];
    return kept.some((start) => given === start.padEnd(digits.length, '0'));
  }
  // A spreadsheet adds no zeros in front and no plus sign: `1581` to `01581` is a correction.
  return before === after && !/^(\+|-?0\d)/.test(given);
}

const months = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];

/** The numbers of a date, of which a year keeps two digits and a month becomes its number. Null if it is no date. */
function toDateParts(text: string): readonly number[] | null {
  const isDate = /^(\d{1,4}|[a-z]{3,9})([-/. ]{1,2}(\d{1,4}|[a-z]{3,9})){1,2}\.?$|^[a-z]{3,9}\d\d?$/i.test(
    text,
  );
  if (!isDate) return null;
  const parts = (text.toLowerCase().match(/\d+|[a-z]+/g) ?? []).map((part) => {
    if (/\d/.test(part)) return Number(part) % 100;
    const isMonth =
      /^(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)(uary|ruary|ch|il|e|y|ust|t|tember|ober|ember)?$/.test(
        part,
      );
    return isMonth ? months.indexOf(part.slice(0, 3)) + 1 : Number.NaN;
  });
  return parts.some(Number.isNaN) ? null : parts;
}

const describeForm = (text: string) => text.replace(/\d+/g, '0').replace(/[a-z]+/gi, 'a');

/** True for `1-2` and `2-Jan`, or `2025-03-04` and `3/4/2025`. A date in the same form is an edit, even with the same numbers. */
function isSameDate(stored: string, given: string): boolean {
  const before = toDateParts(stored);
  const after = toDateParts(given);
  if (before === null || after === null || describeForm(stored) === describeForm(given)) return false;
  // A date without a year gets the present one.
  const left = [...after];
  return before.every((part) => left.includes(part) && left.splice(left.indexOf(part), 1));
}

/** True if opening and saving a file turns the stored string into the given one. */
export function isReformatted(stored: string, given: string): boolean {
  if (stored === given || stored.length > maxLength || given.length > maxLength) return false;
  const isBoolean = /^(TRUE|FALSE)$/.test(given) && stored.toUpperCase() === given;
  return isBoolean || isSameNumber(stored, given) || isSameDate(stored, given);
}
