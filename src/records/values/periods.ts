/*
 * Rows can be grouped by the period of a date or time in a time zone. A period is represented by a number: 20260131 for a day, 202601
 * for the first ISO week, month or quarter of a year, and 2026 for a year. The nodes compute the same numbers in values/periods.lua.
 *
 * The number of an hour is its first moment, in Unix seconds. An hour begins when the local clocks show a full hour, or are changed.
 * So the hour that is repeated at the end of daylight saving time is two periods.
 */

export type Period = 'hour' | 'day' | 'week' | 'month' | 'quarter' | 'year';

/**
 * A time zone, in the flat form that is sent to the nodes: `[firstOffset, changeTime, newOffset, changeTime, newOffset,
 * …]`. Offsets are seconds ahead of UTC, and times are Unix seconds.
 */
export type TimeZoneOffsets = readonly number[];

export const utcOffsets: TimeZoneOffsets = [0];

const secondsPerHour = 3_600;
const secondsPerDay = 86_400;
const secondsPerWeek = 7 * secondsPerDay;

/** Returns the offset at a time, and the time since which the zone has had that offset. */
function findOffsetAt(unixSeconds: number, offsets: TimeZoneOffsets): { offset: number; since: number } {
  // The times of changes are at the odd indexes. Before the first change, -1 leads to the first offset.
  const lastChangeIndex = offsets.findLastIndex((time, index) => index % 2 === 1 && time <= unixSeconds);
  return { offset: offsets[lastChangeIndex + 1] ?? 0, since: offsets[lastChangeIndex] ?? -Infinity };
}

const roundDown = (value: number, step: number): number => step * Math.floor(value / step);

/** An ISO week begins on Monday, and belongs to the year of its Thursday. Unix time began on a Thursday. */
function computeWeekNumber(localSeconds: number): number {
  const thursday = roundDown(localSeconds + 3 * secondsPerDay, secondsPerWeek);
  const year = new Date(1000 * thursday).getUTCFullYear();
  const startOfYear = new Date(0).setUTCFullYear(year) / 1000;
  return 100 * year + Math.floor((thursday - startOfYear) / secondsPerWeek) + 1;
}

/** Returns the number of the period that contains `value`, an ISO date or time. The time zone does not affect a date. */
export function computePeriodNumber(value: string, period: Period, offsets: TimeZoneOffsets): number {
  const unixSeconds = Math.floor(Date.parse(value) / 1000);
  const hasTime = value.includes('T');
  const { offset, since } = findOffsetAt(unixSeconds, hasTime ? offsets : utcOffsets);
  const localSeconds = unixSeconds + offset;
  if (period === 'hour') return Math.max(since, roundDown(localSeconds, secondsPerHour) - offset);
  if (period === 'week') return computeWeekNumber(localSeconds);

  const local = new Date(1000 * localSeconds);
  const year = local.getUTCFullYear();
  const month = local.getUTCMonth() + 1;
  if (period === 'year') return year;
  if (period === 'quarter') return 100 * year + Math.ceil(month / 3);
  if (period === 'month') return 100 * year + month;
  return 10_000 * year + 100 * month + local.getUTCDate();
}

/** Pads a year to four digits, after its minus sign if it has one. */
const padYear = (year: number): string => String(year).replace(/\d+/, (digits) => digits.padStart(4, '0'));

const padToTwoDigits = (value: number): string => String(value).padStart(2, '0');

function formatLocalTime(unixSeconds: number, offsets: TimeZoneOffsets): string {
  const { offset } = findOffsetAt(unixSeconds, offsets);
  // Until 1972, some offsets had seconds. RFC 3339 cannot express them, so such a time is given in UTC.
  const minutes = offset % 60 === 0 ? offset / 60 : 0;
  const clock = new Date(1000 * (unixSeconds + 60 * minutes)).toISOString().replace('.000Z', '');
  const magnitude = [Math.floor(Math.abs(minutes) / 60), Math.abs(minutes) % 60].map(padToTwoDigits);
  return `${clock}${minutes < 0 ? '-' : '+'}${magnitude.join(':')}`;
}

/** Formats the number of a period for clients: `2026-01-31T14:00:00+01:00`, `2026-01-31`, `2026-W05`, `2026-01`, `2026-Q1` or 2026. */
export function formatPeriod(
  periodNumber: number,
  period: Period,
  offsets: TimeZoneOffsets,
): string | number {
  if (period === 'year') return periodNumber;
  if (period === 'hour') return formatLocalTime(periodNumber, offsets);

  const enclosingPeriod = Math.floor(periodNumber / 100);
  // Unlike `%`, the subtraction also works for negative years.
  const ordinal = periodNumber - 100 * enclosingPeriod;
  const prefix =
    period === 'day' ? formatPeriod(enclosingPeriod, 'month', offsets) : padYear(enclosingPeriod);
  if (period === 'quarter') return `${prefix}-Q${ordinal}`;
  return `${prefix}-${period === 'week' ? 'W' : ''}${padToTwoDigits(ordinal)}`;
}
