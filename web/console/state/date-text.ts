import {
  dateOrders,
  isIsoDateTime,
  maxDateLength,
  readDay,
  splitDateTime,
  unknownCentury,
} from '../../../src/base/localized-dates.js';
import { toHalfWidth } from '../../../src/base/localized-numbers.js';
import { formatDay } from './format.js';

/** The result of reading a typed date or time: its form in ISO 8601, or what the user must change. */
export type DateText =
  | { readonly value: string; readonly problem?: undefined }
  | { readonly value?: undefined; readonly problem: string };

const invalidDate: DateText = { problem: 'Must be a date, such as 2026-01-31.' };
const invalidTime: DateText = {
  problem: 'Must be a date with a time. Type each part, or paste text such as 2026-01-31 12:00.',
};

/** Reads a date in any spelling that the import takes. A time of day is allowed only if it is midnight. */
export function readDate(typed: string): DateText {
  if (typed.length > maxDateLength) return invalidDate;
  const { day, time } = splitDateTime(toHalfWidth(typed).trim());
  if (time !== '00:00:00') return { problem: 'Must be a date without a time of day.' };
  return readDayInAnyOrder(day) ?? invalidDate;
}

/** Reads a time in any spelling that the import takes, and converts it to UTC. A time without an offset is in UTC, as its title says. */
export function readTime(typed: string): DateText {
  if (typed.length > maxDateLength) return invalidTime;
  const parts = splitDateTime(toHalfWidth(typed).trim());
  const day = readDayInAnyOrder(parts.day) ?? invalidTime;
  if (day.value === undefined) return day;

  const offset = parts.offset ?? 'Z';
  if (!isIsoDateTime(`${day.value}T${parts.time}${offset}`)) return invalidTime;

  // The fraction of a second is copied as text, because a Date would cut it to milliseconds.
  const [wholeSeconds, fraction = ''] = parts.time.split('.');
  const utcTime = new Date(`${day.value}T${wholeSeconds}${offset}`).toISOString();
  return { value: utcTime.replace('.000Z', `.${fraction.padEnd(3, '0')}Z`) };
}

/** A single text cannot tell the order of day and month, or the century, so neither is guessed. Null if the text is no date. */
function readDayInAnyOrder(text: string): DateText | null {
  const readings = dateOrders.map((order) => readDay(text, order)).filter((day) => day !== null);
  const meanings = [...new Set(readings)];
  const [day] = meanings;

  if (day === undefined) return null;
  if (day.startsWith(unknownCentury)) return { problem: 'Enter the year with four digits.' };
  if (meanings.length === 1) return { value: day };
  return { problem: `Can have two meanings: enter ${meanings.map(formatDay).join(' or ')}.` };
}
