import { binarySearch } from '../../../src/base/binary-search.js';
import type { Period } from '../../../src/records/values/periods.js';

/*
 * The calendar of charts. The gateway names a period `2026`, `2026-Q1`, `2026-01`, `2026-W05`, `2026-01-31` or
 * `2026-01-31T14:00:00+01:00`. Consecutive periods have consecutive indexes in every time zone, however long a day is there.
 */

export type { Period };

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;
const weekMs = 7 * dayMs;
const monthsPerPeriod = { month: 1, quarter: 3, year: 12 } as const;

/** Returns the midnight UTC at which the period with this index begins. */
function getUtcStart(index: number, period: Exclude<Period, 'hour'>): Date {
  if (period === 'day') return new Date(index * dayMs);
  if (period === 'week') return new Date(index * weekMs - 3 * dayMs);
  // `Date.UTC` would add 1900 to the years below 100. A month beyond its range carries over.
  const date = new Date(0);
  date.setUTCFullYear(0, monthsPerPeriod[period] * index, 1);
  return date;
}

/** An ISO week belongs to the year of its Thursday, which begins at `index * weekMs`. */
const findFirstWeekIndex = (year: number): number => Math.ceil(new Date(0).setUTCFullYear(year) / weekMs);

export function toPeriodIndex(name: string, period: Period): number {
  // A local hour is counted by the full hour of UTC that falls into it.
  if (period === 'hour') return Math.ceil(Date.parse(name) / hourMs);
  // A hyphen at the start is the sign of the year.
  const [year = 0, ordinal = 1, day = 1] = name.split(/(?!^)-[QW]?/).map(Number);
  if (period === 'day') return new Date(0).setUTCFullYear(year, ordinal - 1, day) / dayMs;
  const firstIndex = period === 'week' ? findFirstWeekIndex(year) : (12 / monthsPerPeriod[period]) * year;
  return firstIndex + ordinal - 1;
}

/** Returns the label of a period. */
export function formatPeriodIndex(index: number, period: Period, timeZone: string): string {
  if (period === 'year') return String(index);
  if (period === 'hour') return formatHourAt(index * hourMs, timeZone);
  if (period === 'week') {
    const thursday = new Date(index * weekMs);
    const week = index - findFirstWeekIndex(thursday.getUTCFullYear()) + 1;
    return `${formatYear(thursday)}-W${String(week).padStart(2, '0')}`;
  }

  const start = getUtcStart(index, period);
  if (period === 'quarter') return `${formatYear(start)}-Q${start.getUTCMonth() / 3 + 1}`;
  return start.toISOString().replace(period === 'day' ? /T.*/ : /-\d\dT.*/, '');
}

const formatYear = (date: Date): string => date.toISOString().replace(/-\d\d-\d\dT.*/, '');

/** Returns the label of the local hour at a moment: `2026-10-25 02:00`, or `2026-10-25 02:00 again` after the clocks were put back. */
export function formatHourAt(time: number, timeZone: string): string {
  const readHour = (moment: number): string =>
    new Date(moment + readOffsetMs(moment, timeZone)).toISOString().replace(/T(\d\d).*/, ' $1:00');
  const hour = readHour(time);
  return hour === readHour(time - hourMs) ? `${hour} again` : hour;
}

/** Returns the moments at which a period and the next period begin in a time zone. */
export function findPeriodRange(name: string, period: Period, timeZone: string) {
  if (period === 'hour') return { start: new Date(name), end: findEndOfHour(Date.parse(name), timeZone) };
  const index = toPeriodIndex(name, period);
  return {
    start: findStartOfDay(getUtcStart(index, period).getTime(), timeZone),
    end: findStartOfDay(getUtcStart(index + 1, period).getTime(), timeZone),
  };
}

/** An hour ends when the local clocks show the next full hour, or are changed. */
function findEndOfHour(start: number, timeZone: string): Date {
  const offset = readOffsetMs(start, timeZone);
  const nextFullHour = (Math.floor((start + offset) / hourMs) + 1) * hourMs - offset;
  const hasChanged = (time: number) => readOffsetMs(time, timeZone) !== offset;
  return new Date(hasChanged(nextFullHour) ? binarySearch(start, nextFullHour, hasChanged) : nextFullHour);
}

/** Returns the first moment of a day in a time zone. A change of the clocks can skip midnight, or repeat it. */
function findStartOfDay(utcMidnight: number, timeZone: string): Date {
  const nearbyOffsets = [-dayMs, dayMs].map((distance) => readOffsetMs(utcMidnight + distance, timeZone));
  const candidates = nearbyOffsets.map((offset) => utcMidnight - offset);
  const withinDay = candidates.filter((time) => time + readOffsetMs(time, timeZone) >= utcMidnight);
  return new Date(Math.min(...withinDay));
}

/** The format of the zone that was used last. Creating a format for each line of a chart would be slow. */
let offsetFormat: { readonly timeZone: string; readonly format: Intl.DateTimeFormat } | null = null;

/** Returns how far the clocks of a zone are ahead of UTC at a moment. */
function readOffsetMs(time: number, timeZone: string): number {
  if (offsetFormat?.timeZone !== timeZone) {
    offsetFormat = {
      timeZone,
      format: new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' }),
    };
  }
  const match = /GMT([+−-])(\d\d):(\d\d)(?::(\d\d))?/.exec(offsetFormat.format.format(time));
  if (match === null) return 0;

  const [, sign, hours, minutes, seconds = '0'] = match;
  const magnitude = 1_000 * (3_600 * Number(hours) + 60 * Number(minutes) + Number(seconds));
  return sign === '+' ? magnitude : -magnitude;
}
