import {
  addCentury,
  isIsoDateTime,
  maxDateLength,
  readDay,
  splitDateTime,
  unknownCentury,
} from '../../base/localized-dates.js';
import { dateTimeScalar } from '../../records/values/date-time.js';
import { fieldTypes } from '../../records/values/field-types.js';
import { isAcceptedBy } from '../../records/values/scalars.js';
import type { CellParser, CellSettings } from './cell-settings.js';
import { ColumnConvention } from './convention.js';
import { CellMistake, readChoices } from './row-file.js';
import { findUtcOffsets } from './utc-offsets.js';

/*
 * Parsers that turn the dates and times of an imported file into ISO 8601. Each column gets its own parser, which learns the order of
 * day, month and year from the cells. A parser returns a CellMistake for an invalid cell. If an option would help, the mistake has
 * a `question` that names the option.
 */

/** Matches `45740` or `45740.5`: the count of days that a spreadsheet saves for a date without a date format. */
const spreadsheetDayCount = /^\d{5}([.,]\d+)?$/;

/** Matches rare forms of ISO 8601: a year of six digits, a date without separators, or a zone in brackets at the end. */
const rareIsoForm = /^[+-]\d{6}-|^\d{8}T|\]$/;

/**
 * Matches `1880-01-01 00:19:32+00:19:32`, and captures the day, the time without the seconds of its offset, the sign, and these seconds.
 * PostgreSQL writes such an offset for a time before its zone had a standard time.
 */
const offsetWithSeconds = /^(\d{4}-\d\d-\d\d) ([\d:.]+([+-])\d\d:\d\d):([0-5]\d)$/;

/** Matches a time that ends with the abbreviation of a zone, such as `CET`. Many stand for several zones, as `IST` and `CST` do. */
const zoneAbbreviation = /:\d\d\b.* (?![AP]M$|UTC$|GMT$)[A-Z]{2,5}$/;
const abbreviatedZone = new CellMistake(
  'has the abbreviation of a time zone, which can be ambiguous: write an offset such as +01:00, as PostgreSQL does with PGDATESTYLE=ISO',
);

/** Creates the parser for a field of the type `date`. A cell may also have a time, if that is midnight. */
export function createDateParser(settings: CellSettings): CellParser {
  const parseDay = createDayParser(settings);
  return (text) => {
    if (!text.includes(':')) return parseDay(text);

    const { day, time } = splitDateTime(text);
    return time === '00:00:00' ? parseDay(day) : new CellMistake('must be a date without a time of day');
  };
}

export function createDateTimeParser(settings: CellSettings): CellParser {
  const parseDay = createDayParser(settings);
  const invalidTime = new CellMistake(
    'must be an existing time such as 2026-01-31 13:00, or 2026-01-31T13:00:00+01:00',
  );

  return (text) => {
    if (isIsoDateTime(text)) return text;
    if (rareIsoForm.test(text))
      return isAcceptedBy(dateTimeScalar, text) ? dateTimeScalar.parseValue(text).toISOString() : invalidTime;

    const utcTime = convertOffsetWithSeconds(text);
    if (utcTime !== null) return utcTime;

    if (text.length <= maxDateLength && zoneAbbreviation.test(text)) return abbreviatedZone;

    const parts = splitDateTime(text);
    const day = parseDay(parts.day);
    if (day instanceof CellMistake) {
      // `splitDateTime` leaves a malformed time of day in `parts.day`. So if the cell has a colon, the mistake can be in the time.
      const canBeDueToTime = day.question === undefined && text.includes(':');
      return canBeDueToTime ? invalidTime : day;
    }

    const isoTime = `${day}T${parts.time}${parts.offset ?? 'Z'}`;
    if (!isIsoDateTime(isoTime)) return invalidTime;
    return parts.offset === null ? convertLocalTimeToUtc(isoTime, settings) : isoTime;
  };
}

/** Returns the time in UTC, because a stored offset has only minutes. Returns null for any other text. */
function convertOffsetWithSeconds(text: string): string | null {
  const match = offsetWithSeconds.exec(text);
  if (match === null) return null;

  const [, day, time, sign, seconds] = match;
  const isoTime = `${day}T${time}`;
  if (!isIsoDateTime(isoTime)) return null;

  // The fraction of a second is copied as text, because a Date would cut it to milliseconds.
  const fraction = /\.\d+/.exec(isoTime)?.[0] ?? '';
  const utcMs = Date.parse(isoTime.replace(fraction, '')) - 1000 * Number(`${sign}${seconds}`);
  const utcTime = new Date(utcMs).toISOString().replace('.000', fraction);
  return isIsoDateTime(utcTime) ? utcTime : null;
}

/** Returns a function that turns a date without a time into the form `2026-01-31`. */
function createDayParser({
  dates: givenOrder,
  century,
  ambiguities,
}: CellSettings): (text: string) => string | CellMistake {
  const orders = givenOrder ? [givenOrder] : readChoices.dates;
  const convention = new ColumnConvention('dates', orders, ambiguities);

  return (text) => {
    if (fieldTypes.date.accepts(text)) return text;
    if (text.length > maxDateLength) return explainInvalidDay(text, givenOrder);

    const day = convention.parseAndNarrow((order) => readDay(text, order));
    if (day === null) return explainInvalidDay(text, givenOrder);
    if (day instanceof CellMistake) return day;

    if (!day.startsWith(unknownCentury)) return day;
    return century === undefined ? askForCentury() : addCentury(day, Number(century));
  };
}

function explainInvalidDay(text: string, givenOrder: string | undefined): CellMistake {
  if (spreadsheetDayCount.test(text))
    return new CellMistake('is a number: format the column as a date in the spreadsheet, and save it again');

  const orderHint = givenOrder ? `, or in the order ${givenOrder}` : '';
  return new CellMistake(`must be an existing date such as 2026-01-31${orderHint}`);
}

function askForCentury(): CellMistake {
  return new CellMistake(
    'has no century: use --century 2000 for the years 2000 to 2099, or --century 1930 for 1930 to 2029',
    { option: 'century', choices: readChoices.century },
  );
}

/** `localTime` is what a clock in the file's time zone shows, although it ends with `Z`. */
function convertLocalTimeToUtc(localTime: string, { zone, timezone }: CellSettings): string | CellMistake {
  if (zone === null)
    return new CellMistake('has no time zone: name one, such as --timezone UTC or --timezone Europe/Berlin', {
      option: 'timezone',
      choices: ['UTC'],
    });

  const localSeconds = Math.floor(Date.parse(localTime) / 1000);
  const offsets = findUtcOffsets(localSeconds, zone);
  const [offset] = offsets;
  if (offset === undefined || offsets.length > 1) {
    const fact = offset === undefined ? 'does not exist' : 'occurs twice';
    return new CellMistake(
      `${fact} in ${timezone}, where the clocks change then: add its offset, such as +01:00`,
    );
  }

  // The fraction of a second is copied as text, because a Date would cut it to milliseconds.
  const utcTime = new Date(1000 * (localSeconds - offset)).toISOString();
  const fractionAndZ = localTime.slice('yyyy-mm-ddThh:mm:ss'.length);
  return utcTime.replace('.000Z', fractionAndZ);
}
