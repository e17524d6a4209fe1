import { setImmediate } from 'node:timers/promises';
import { binarySearch } from '../../base/binary-search.js';

/* The day, month or year of a date or a time, as a number: 20260131, 202601 or 2026. values/periods.lua does the same. */

export type Period = 'day' | 'month' | 'year';

/** A time zone: an offset from UTC, then each time at which it changes with the next offset. All in seconds. */
export type Offsets = readonly number[];

export const utc: Offsets = [0];

const secondsPerDay = 86_400;
const divisors = { day: 1, month: 100, year: 10_000 } as const;

/** `value` is a date, or a time as the nodes send it. */
export function periodOf(value: string, period: Period, offsets: Offsets): number {
  const seconds = Math.floor(Date.parse(value) / 1000);
  const change = offsets.findLastIndex((time, at) => at % 2 === 1 && time <= seconds);
  const date = new Date(1000 * (seconds + (value.includes('T') ? (offsets[change + 1] ?? 0) : 0)));
  const day = 10_000 * date.getUTCFullYear() + 100 * (date.getUTCMonth() + 1) + date.getUTCDate();
  return Math.floor(day / divisors[period]);
}

const twoDigits = (number: number): string => String(((number % 100) + 100) % 100).padStart(2, '0');

/** `2026-01-31`, `2026-01` or 2026. */
export function formatPeriod(number: number, period: Period): string | number {
  if (period === 'year') return number;
  const outer = Math.floor(number / 100);
  const start =
    period === 'day'
      ? formatPeriod(outer, 'month')
      : String(outer).replace(/\d+/, (year) => year.padStart(4, '0'));
  return `${start}-${twoDigits(number)}`;
}

/** Zones keep their first and last offsets outside these years. */
const [firstYear, lastYear] = [1840, 2100];
/** No zone has gone back to an offset within this time. */
const probeSeconds = 6 * secondsPerDay;

/** By the canonical name, of which there are some hundreds. */
const known = new Map<string, Promise<Offsets>>();

/** For a name such as `Europe/Berlin`, or an offset such as `+05:30`. Null for any other text. */
export function offsetsOf(zone: string): Promise<Offsets> | null {
  const fixed = /^[+-](0\d|1[0-4]):[0-5]\d$/.test(zone);
  if (fixed || zone === 'UTC') return Promise.resolve(fixed ? [parseOffset(zone)] : utc);
  // Intl takes BST for Bangladesh, and PST for a zone with summer time.
  if (/^(?!UTC|GMT)[a-z]{3}$/i.test(zone)) return null;
  if (known.has(zone)) return known.get(zone) ?? null;
  let format: Intl.DateTimeFormat;
  try {
    format = new Intl.DateTimeFormat('en', { timeZone: zone, timeZoneName: 'longOffset', minute: 'numeric' });
  } catch {
    return null;
  }
  const { timeZone } = format.resolvedOptions();
  const offsets = known.get(timeZone) ?? findOffsets((seconds) => parseOffset(format.format(1000 * seconds)));
  known.set(timeZone, offsets);
  return offsets;
}

function parseOffset(text: string): number {
  const [, sign, hours = 0, minutes = 0, seconds = 0] = /([+−-])(\d\d):(\d\d)(?::(\d\d))?/.exec(text) ?? [];
  return (
    (sign === '+' || sign === undefined ? 1 : -1) *
    (3600 * Number(hours) + 60 * Number(minutes) + Number(seconds))
  );
}

/** JavaScript tells only the offset at a time, so this probes and bisects. Other requests run after each year. */
async function findOffsets(offsetAt: (seconds: number) => number): Promise<Offsets> {
  let time = Date.UTC(firstYear) / 1000;
  const offsets = [offsetAt(time)];
  for (let year = firstYear; year < lastYear; year++) {
    while (time < Date.UTC(year + 1) / 1000) {
      let next = time + probeSeconds;
      if (offsetAt(next) !== offsets.at(-1)) {
        next = binarySearch(time + 1, next, (seconds) => offsetAt(seconds) !== offsets.at(-1));
        offsets.push(next, offsetAt(next));
      }
      time = next;
    }
    await setImmediate();
  }
  return offsets;
}
