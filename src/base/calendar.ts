const maxMonthLengths = [31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];

function isLeapYear(year: number): boolean {
  const isCentury = year % 100 === 0;
  return isCentury ? year % 400 === 0 : year % 4 === 0;
}

/** True for a day that exists, such as `2026-01-31`. Avoids `Date`, which is too slow for imports of millions of rows. */
export function isDate(value: unknown): value is string {
  if (typeof value !== 'string' || !/^\d{4}-\d\d-\d\d$/.test(value)) return false;

  const year = Number(value.slice(0, 4));
  const month = Number(value.slice(5, 7));
  const day = Number(value.slice(8));
  if (month === 2 && day === 29) return isLeapYear(year);
  return day >= 1 && day <= (maxMonthLengths[month - 1] ?? 0);
}
