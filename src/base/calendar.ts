import { parseDigits } from './digits.js';

const maxMonthLengths = [31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];

function isLeapYear(year: number): boolean {
  const isCentury = year % 100 === 0;
  return isCentury ? year % 400 === 0 : year % 4 === 0;
}

/** True for a day that exists, such as `2026-01-31`. Avoids `Date`, which is too slow for imports of millions of rows. */
export function isDate(value: unknown): value is string {
  if (typeof value !== 'string' || value.length !== 10 || value[4] !== '-' || value[7] !== '-') return false;

  const year = parseDigits(value, 0, 4);
  const month = parseDigits(value, 5, 7);
  const day = parseDigits(value, 8, 10);
  if (year === null || month === null || day === null) return false;
  if (month === 2 && day === 29) return isLeapYear(year);
  return day >= 1 && day <= (maxMonthLengths[month - 1] ?? 0);
}
