import { binarySearch } from '../../base/binary-search.js';
import { isDate } from '../../records/values/date.js';
import type { Offsets } from '../../records/values/periods.js';
import type { Choice } from './row-file.js';

/** A date with its time, as texts. */
export interface Moment {
  readonly day: string;
  /** `13:05:00`, with a fraction if it has one. */
  readonly time: string;
  /** `Z` or `+01:00`. */
  readonly offset: string | null;
}

const timePattern =
  /(?:T|,? +(?:at )?)(\d\d?)(?::(\d\d)(?::(\d\d)(?:[.,](\d+))?)?|(?= ?[ap]\.?m))(?: ?([ap])\.?m\.?)? ?(Z|UTC|GMT)?(?:([+-])(\d\d?):?(\d\d)?)?$/i;

const twoDigits = (number: number | string): string => String(number).padStart(2, '0');

/** A date without a time begins at midnight. The parts are not checked. */
export function splitMoment(cell: string): Moment {
  const text = cell.replace(/\s+/g, ' ');
  const match = timePattern.exec(text);
  if (match === null) return { day: text, time: '00:00:00', offset: null };
  const [
    ,
    hour = '',
    minute = '00',
    second = '00',
    digits = '',
    half,
    utc,
    sign,
    hours = '',
    minutes = '00',
  ] = match;
  const hourOfDay =
    half === undefined || Number(hour) > 12 ? hour : (Number(hour) % 12) + (/p/i.test(half) ? 12 : 0);
  return {
    day: text.slice(0, match.index),
    time: `${twoDigits(hourOfDay)}:${minute}:${second}${/[1-9]/.test(digits) ? `.${digits}` : ''}`,
    offset: sign === undefined ? (utc === undefined ? null : 'Z') : `${sign}${twoDigits(hours)}:${minutes}`,
  };
}

const languages = ['en', 'de', 'fr', 'es', 'it', 'nl', 'pt'];
const plain = (word: string): string => word.normalize('NFD').replace(/\P{L}/gu, '').toLowerCase();

/** The number of each month by its names, and 0 for words that tell nothing. Created on demand: Intl starts slowly. */
let words: ReadonlyMap<string, number> | undefined;

const namesOf = (unit: 'month' | 'weekday', dates: readonly number[]) =>
  languages.flatMap((language) =>
    ['long', 'short'].flatMap((style) => {
      const format = new Intl.DateTimeFormat(language, { [unit]: style, timeZone: 'UTC' });
      return dates.map((date, at) => [plain(format.format(date)), unit === 'month' ? at + 1 : 0] as const);
    }),
  );

function createWords(): ReadonlyMap<string, number> {
  const months = Array.from({ length: 12 }, (_, month) => Date.UTC(2000, month));
  const week = Array.from({ length: 7 }, (_, day) => Date.UTC(2000, 0, day));
  const fillers = ['st', 'nd', 'rd', 'th', 'er', 'of', 'de'].map((word) => [word, 0] as const);
  return new Map([...fillers, ...namesOf('weekday', week), ...namesOf('month', months), ['mrz', 3]]);
}

type Parts = readonly [year: string | undefined, month: string | undefined, day: string | undefined];

/** The order counts only where the spelling leaves it open. */
function partsOf(text: string, order: Choice<'dates'>): Parts | null {
  const numeric = /^(\d+)([-/. ]) ?(\d+)\2 ?(\d+)\.?$/.exec(text) ?? /^(\d{4})()(\d\d)(\d\d)$/.exec(text);
  if (numeric !== null) {
    const [, first = '', , second, third] = numeric;
    if (first.length === 4 || order === 'ymd') return [first, second, third];
    return order === 'dmy' ? [third, second, first] : [third, first, second];
  }
  const known = (words ??= createWords());
  const months = (text.match(/[\p{L}\p{M}]+/gu) ?? [])
    .map((word) => known.get(plain(word)))
    .filter((month) => month !== 0);
  const [first = '', second, third] = text.match(/\d+/g) ?? [];
  if (months.length !== 1 || third !== undefined) return null;
  return first.length === 4 ? [first, String(months[0]), second] : [second, String(months[0]), first];
}

/** `2026-01-31`, or `??26-01-31` if the year has two digits. Null if there is no such day. */
export function readDay(text: string, order: Choice<'dates'>): string | null {
  const [year = '', month = '', day = ''] = partsOf(text, order) ?? [];
  const date = `${year}-${twoDigits(month)}-${twoDigits(day)}`;
  if (year.length === 2) return isDate(`20${date}`) ? `??${date}` : null;
  return isDate(date) ? date : null;
}

/** True for an existing time in the form that the nodes take. Much faster than the scalar. */
export const isTime = (text: string): boolean =>
  /^.{10}T([01]\d|2[0-3]):[0-5]\d:[0-5]\d(\.\d{1,9})?(Z|[+-]([01]\d|2[0-3]):[0-5]\d)$/.test(text) &&
  isDate(text.slice(0, 10));

/** Completes a year of two digits: it is one of the hundred from `firstYear` on. */
export function inCentury(date: string, firstYear: number): string {
  const year = firstYear + ((Number(date.slice(2, 4)) - (firstYear % 100) + 100) % 100);
  return `${year}${date.slice(4)}`;
}

const secondsPerDay = 86_400;

/** The offsets in seconds with which clocks of a zone show this time: none if they skip it, two if they repeat it. */
export function offsetsAt(localSeconds: number, zone: Offsets): readonly number[] {
  // Offsets stand at even positions, each followed by the time of its end. The search finds the offset of the day before.
  const dayBefore = localSeconds - secondsPerDay;
  const changeCount = (zone.length - 1) / 2;
  const change = binarySearch(0, changeCount, (index) => (zone[2 * index + 1] ?? Infinity) >= dayBefore);
  const [before = 0, changeAt = Infinity, after = 0] = zone.slice(2 * change, 2 * change + 3);
  const found = localSeconds - before < changeAt ? [before] : [];
  if (localSeconds - after >= changeAt) found.push(after);
  return found;
}
