import { isDate } from './calendar.js';
import { findNamedMonth } from './month-names.js';

/*
 * Reads dates and times in the spellings of people and spreadsheets, such as `24.3.2025 13:05` or `March 24th, 2025 at 1 PM`. The import
 * and the inputs of the console both use this file, so it must also run in a browser.
 */

/** The orders in which a date can have its day, month and year. */
export const dateOrders = ['dmy', 'mdy', 'ymd'] as const;
type DateOrder = (typeof dateOrders)[number];

/** A longer text is not a date, and could make the regular expressions slow. */
export const maxDateLength = 100;

interface DateTimeParts {
  /** The text before the time, not yet parsed. */
  readonly day: string;
  /** The time of day in the form `13:05:00`, with the fraction of a second unless that is zero. */
  readonly time: string;
  /** The offset from UTC, in the form `Z` or `+01:00`. Null if the cell has no offset. */
  readonly offset: string | null;
}

/** Matches the time at the end of a cell. Each of its parts is shown with examples. */
const timePattern = new RegExp(
  [
    /(?:T|,? +(?:at )?)/.source, // what follows the day: `T`, ` ` or `, at `
    /(\d\d?)/.source, // the hour
    /(?::(\d\d)(?::(\d\d)(?:[.,](\d+))?)?|(?= ?[ap]\.?m))/.source, // `:05`, `:05:00`, `:05:00.123`; optional before AM or PM
    /(?: ?([ap])\.?m\.?)?/.source, // `PM` or `p.m.`
    / ?(Z|UTC|GMT)?/.source,
    /(?:([+-])(\d\d?):?(\d\d)?)?$/.source, // `+1`, `+0100` or `+01:00`
  ].join(''),
  'i',
);

const padToTwoDigits = (number: number | string): string => String(number).padStart(2, '0');

/** Splits a cell into day, time and offset, without validating them. A date without a time gets midnight. */
export function splitDateTime(cell: string): DateTimeParts {
  const text = cell.replace(/\s+/g, ' ');
  const match = timePattern.exec(text);
  if (match === null) return { day: text, time: '00:00:00', offset: null };

  const [
    ,
    hour = '',
    minute = '00',
    second = '00',
    fractionDigits = '',
    amOrPm,
    utcName,
    offsetSign,
    offsetHours = '',
    offsetMinutes = '00',
  ] = match;
  const hourOfDay = convertTo24Hours(Number(hour), amOrPm);
  const fraction = /[1-9]/.test(fractionDigits) ? `.${fractionDigits}` : '';
  const time = `${padToTwoDigits(hourOfDay)}:${minute}:${second}${fraction}`;

  let offset: string | null = null;
  if (offsetSign !== undefined) offset = `${offsetSign}${padToTwoDigits(offsetHours)}:${offsetMinutes}`;
  else if (utcName !== undefined) offset = 'Z';

  return { day: text.slice(0, match.index), time, offset };
}

/** `amOrPm` is the first letter of AM or PM, or undefined if the time has neither. */
function convertTo24Hours(hour: number, amOrPm: string | undefined): number {
  // An hour such as in `13:05 PM` is on the 24-hour clock already.
  if (amOrPm === undefined || hour > 12) return hour;
  const isAfternoon = amOrPm.toLowerCase() === 'p';
  return (hour % 12) + (isAfternoon ? 12 : 0);
}

/** Stands for the missing digits of a two-digit year, until `addCentury` replaces it. */
export const unknownCentury = '??';

/**
 * Returns a date in the form `2026-01-31`, or `??26-01-31` if its year has two digits. Returns null if there is no such day.
 * The `order` of day, month and year applies only where the spelling leaves it open.
 */
export function readDay(text: string, order: DateOrder): string | null {
  const parts = splitNumericDay(text, order) ?? splitDayWithMonthName(text);
  if (parts === null) return null;

  const date = `${parts.year}-${padToTwoDigits(parts.month)}-${padToTwoDigits(parts.day)}`;
  if (parts.year.length === 2) return isDate(`20${date}`) ? `${unknownCentury}${date}` : null;
  return isDate(date) ? date : null;
}

interface DayParts {
  readonly year: string;
  readonly month: string;
  readonly day: string;
}

/** Matches three numbers with the same separator between them: `3/24/2025` or `24. 3. 2025`. */
const separatedDay = /^(\d+)([-/. ]) ?(\d+)\2 ?(\d+)\.?$/;
/** Matches `20250324`. An empty group stands for the separator, so that the groups are numbered as in `separatedDay`. */
const compactDay = /^(\d{4})()(\d\d)(\d\d)$/;

function splitNumericDay(text: string, order: DateOrder): DayParts | null {
  const match = separatedDay.exec(text) ?? compactDay.exec(text);
  if (match === null) return null;

  const [, first = '', _separator, second = '', third = ''] = match;
  if (first.length === 4 || order === 'ymd') return { year: first, month: second, day: third };
  if (order === 'dmy') return { year: third, month: second, day: first };
  return { year: third, month: first, day: second };
}

function splitDayWithMonthName(text: string): DayParts | null {
  const month = findNamedMonth(text)?.toString();
  const numbers = text.match(/\d+/g) ?? [];
  if (month === undefined || numbers.length > 2) return null;

  const [first = '', second = ''] = numbers;
  if (first.length === 4) return { year: first, month, day: second };
  return { year: second, month, day: first };
}

/** Matches ten characters for the date, and then a valid time with an offset: `2026-01-31T13:05:00.123+01:00`. */
const isoDateTime = /^.{10}T([01]\d|2[0-3]):[0-5]\d:[0-5]\d(\.\d{1,9})?(Z|[+-]([01]\d|2[0-3]):[0-5]\d)$/;

/** True for an existing time in the form that the database takes. Much faster than parsing it with the GraphQL scalar. */
export const isIsoDateTime = (text: string): boolean => isoDateTime.test(text) && isDate(text.slice(0, 10));

/** Completes a date such as `??26-01-31`, so that its year is one of the hundred years from `firstYear` on. */
export function addCentury(date: string, firstYear: number): string {
  const twoDigitYear = Number(date.slice(2, 4));
  const monthAndDay = date.slice(4);
  const centuryStart = firstYear - (firstYear % 100);

  let year = centuryStart + twoDigitYear;
  if (year < firstYear) year += 100;
  return `${year}${monthAndDay}`;
}
