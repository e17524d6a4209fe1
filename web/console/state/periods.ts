/*
 * The calendar of charts. The gateway names a period `2026`, `2026-01` or `2026-01-31`. Consecutive periods have consecutive indexes in
 * every time zone, however long a day is there.
 */

export type Period = 'year' | 'month' | 'day';

const dayMs = 86_400_000;

/** Returns the midnight UTC at which the period with this index begins. */
function getUtcStart(index: number, period: Period): Date {
  if (period === 'day') return new Date(index * dayMs);
  // `Date.UTC` would add 1900 to the years below 100. A month beyond its range carries over.
  const date = new Date(0);
  date.setUTCFullYear(0, period === 'year' ? 12 * index : index, 1);
  return date;
}

export function toPeriodIndex(name: string, period: Period): number {
  // A hyphen at the start is the sign of the year.
  const [year = 0, month = 1, day = 1] = name.split(/(?!^)-/).map(Number);
  if (period === 'year') return year;
  if (period === 'month') return 12 * year + month - 1;
  return new Date(0).setUTCFullYear(year, month - 1, day) / dayMs;
}

export function formatPeriodIndex(index: number, period: Period): string {
  if (period === 'year') return String(index);
  const isoTime = getUtcStart(index, period).toISOString();
  return isoTime.replace(period === 'day' ? /T.*/ : /-\d\dT.*/, '');
}

/** Returns the moments at which a period and the next period begin in a time zone. */
export function findPeriodRange(name: string, period: Period, timeZone: string) {
  const index = toPeriodIndex(name, period);
  return {
    start: findStartOfDay(getUtcStart(index, period).getTime(), timeZone),
    end: findStartOfDay(getUtcStart(index + 1, period).getTime(), timeZone),
  };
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
