import type { Period } from '../../src/records/values/periods.js';

/* Names periods by reading the clocks of Intl and stepping through them, without the arithmetic of the product. */

const formats = new Map<string, Intl.DateTimeFormat>();
const dayMs = 86_400_000;

/** Returns a text such as `2026-01-31T14:05:00+01:00`. Swedish dates are those of ISO 8601. */
function readClock(time: number, timeZone: string): string {
  const options = {
    year: 'numeric',
    month: '2-digit',
    day: '2-digit',
    hour: '2-digit',
    minute: '2-digit',
    second: '2-digit',
  } as const;
  const format = formats.getOrInsertComputed(
    timeZone,
    () => new Intl.DateTimeFormat('sv-SE', { ...options, timeZone, timeZoneName: 'longOffset' }),
  );
  const [date, clock, zone = ''] = format.format(time).split(' ');
  return `${date}T${clock}${zone.slice('GMT'.length).replace('−', '-') || '+00:00'}`;
}

function nameHour(time: number, timeZone: string): string {
  const readHourAndOffset = (moment: number) => readClock(moment, timeZone).replace(/:\d\d:\d\d/, '');
  const hour = readHourAndOffset(time);
  let start = 1_000 * Math.floor(time / 1_000);
  for (let seconds = 2_048; seconds >= 1; seconds /= 2) {
    if (readHourAndOffset(start - 1_000 * seconds) === hour) start -= 1_000 * seconds;
  }
  const hasSecondsInOffset = /:\d\d:\d\d$/.test(hour);
  return readClock(start, hasSecondsInOffset ? 'UTC' : timeZone);
}

/** The first week of a year is that of January 4. */
function nameWeek(date: string): string {
  const day = new Date(date);
  while (day.getUTCDay() !== 0) day.setTime(day.getTime() + dayMs);
  let week = 1;
  while (day.getUTCMonth() !== 0 || day.getUTCDate() !== 4) {
    if (day.getUTCDay() === 1) week += 1;
    day.setTime(day.getTime() - dayMs);
  }
  return `${day.toISOString().slice(0, 4)}-W${String(week).padStart(2, '0')}`;
}

/** Returns the name of the period that contains an ISO date or time. */
export function namePeriod(value: string, period: Period, timeZone: string): string {
  if (period === 'hour') return nameHour(Date.parse(value), timeZone);
  const date = value.includes('T') ? readClock(Date.parse(value), timeZone).slice(0, 10) : value;
  if (period === 'week') return nameWeek(date);
  if (period === 'quarter') return `${date.slice(0, 4)}-Q${'111222333444'[new Date(date).getUTCMonth()]}`;
  return date.slice(0, { day: 10, month: 7, year: 4 }[period]);
}
