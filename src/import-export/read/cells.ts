import { BadInputError, messageOf } from '../../base/errors.js';
import { parseJson } from '../../base/json.js';
import { parseLocalizedNumber, toHalfWidth } from '../../base/localized-numbers.js';
import { hasDefault, type SpaceField } from '../../records/model/space.js';
import { parseValue } from '../../records/model/values.js';
import { dateTime } from '../../records/values/date-time.js';
import { nameOfValue } from '../../records/values/enum-type.js';
import { plainNumber } from '../../records/values/exact-number.js';
import { fieldTypeOf, fieldTypes, type TypeName } from '../../records/values/field-types.js';
import { jsonScalar } from '../../records/values/json.js';
import { idLimits } from '../../records/values/number-types.js';
import { utc, type Offsets } from '../../records/values/periods.js';
import { isAcceptedBy } from '../../records/values/scalars.js';
import type { StoredValue } from '../../records/values/stored-value.js';
import { Convention, type Doubts } from './convention.js';
import { inCentury, isTime, offsetsAt, readDay, splitMoment } from './dates.js';
import { isTooDeep, tooDeepReason } from './json-text.js';
import { idAdvice, Mistake, readChoices, type ReadOptions } from './row-file.js';

/* From the text of a cell to the value of a field. */

/** What all columns of a file share. */
export interface Settings extends ReadOptions {
  /** Of `timezone`. */
  readonly zone: Offsets | null;
  /** True if the kind of file has decimal points, so that `1.234` is no question. */
  readonly hasPoints: boolean;
  readonly doubts: Doubts;
}

/** Gets a trimmed text that is not empty, and returns an input for `parseValue` or a Mistake. */
type Reader = (text: string) => unknown;
type CreateReader = (settings: Settings, field: SpaceField) => Reader;

function numberReader(
  convert: (number: string) => unknown,
  noun: string,
  { decimal, hasPoints, doubts }: Settings,
): Reader {
  const convention = new Convention('decimal', decimal ? [decimal] : readChoices.decimal, doubts);
  const invalid = new Mistake(
    `must be ${noun}${decimal ? ` with a decimal ${decimal}` : ''}, without words or units`,
  );
  return (text) => {
    if (/^-?\d+$/.test(text)) return convert(text);
    const usual = hasPoints && text.includes('.') ? 'point' : undefined;
    const number = convention.decide((choice) => parseLocalizedNumber(text, choice), usual);
    if (typeof number === 'string') return convert(number);
    return number ?? invalid;
  };
}

function toInteger(number: string): unknown {
  if (/^\d{1,15}$/.test(number)) return Number(number);
  if (/\..*e/i.test(number))
    return new Mistake(
      'can have lost digits in a spreadsheet: format the column as text, and enter them again',
    );
  const [digits] = /^-?\d+(?=(\.0+)?$)/.exec(plainNumber(number) ?? '') ?? [];
  if (digits === undefined) return new Mistake('must be a whole number');
  return Number.isSafeInteger(Number(digits)) ? Number(digits) : digits;
}

const integer: CreateReader = (settings) => numberReader(toInteger, 'a whole number', settings);

/** An id keeps all digits of a long integer. */
const float: CreateReader = (settings, field) =>
  numberReader(
    (number) =>
      (field.isKey || field.references !== null ? fieldTypes[field.type].parseId?.(number) : null) ??
      Number(number),
    'a number',
    settings,
  );

const decimal: CreateReader = (settings) =>
  numberReader((number) => plainNumber(number) ?? number, 'a number', settings);

/** With the words that spreadsheets save in other languages. */
const booleans = new Map([
  ...'true t yes y on 1 x wahr ja vrai oui verdadero sí si vero waar verdadeiro sim'
    .split(' ')
    .map((word) => [word, true] as const),
  ...'false f no n off 0 falsch nein faux non falso onwaar nee não'
    .split(' ')
    .map((word) => [word, false] as const),
]);

/** Longer texts are no dates, and could make the patterns slow. */
const maxDateLength = 100;

function dayReader({ dates, century, doubts }: Settings): (text: string) => string | Mistake {
  const convention = new Convention('dates', dates ? [dates] : readChoices.dates, doubts);
  return (text) => {
    if (fieldTypes.date.accepts(text)) return text;
    const day = text.length > maxDateLength ? null : convention.decide((order) => readDay(text, order));
    if (day === null && /^\d{5}([.,]\d+)?$/.test(text))
      return new Mistake('is a number: format the column as a date in the spreadsheet, and save it again');
    if (day === null)
      return new Mistake(
        `must be an existing date such as 2026-01-31${dates ? `, or in the order ${dates}` : ''}`,
      );
    if (day instanceof Mistake || !day.startsWith('??')) return day;
    if (century !== undefined) return inCentury(day, Number(century));
    return new Mistake(
      'has no century: use --century 2000 for the years 2000 to 2099, or --century 1930 for 1930 to 2029',
      {
        option: 'century',
        choices: readChoices.century,
      },
    );
  };
}

const date: CreateReader = (settings) => {
  const read = dayReader(settings);
  return (text) => {
    if (!text.includes(':')) return read(text);
    const { day, time } = splitMoment(text);
    return time === '00:00:00' ? read(day) : new Mistake('must be a date without a time of day');
  };
};

const datetime: CreateReader = (settings) => {
  const read = dayReader(settings);
  const invalid = new Mistake(
    'must be an existing time such as 2026-01-31 13:00, or 2026-01-31T13:00:00+01:00',
  );
  return (text) => {
    if (isTime(text)) return text;
    // Rare forms of ISO 8601: a year beyond 9999, no separators, the name of a zone.
    if (/^[+-]\d{6}-|^\d{8}T|\]$/.test(text))
      return isAcceptedBy(dateTime, text) ? dateTime.parseValue(text).toISOString() : invalid;
    const moment = splitMoment(text);
    const day = read(moment.day);
    if (day instanceof Mistake) return day.question === undefined && text.includes(':') ? invalid : day;
    const time = `${day}T${moment.time}${moment.offset ?? 'Z'}`;
    if (!isTime(time)) return invalid;
    return moment.offset === null ? inZone(time, settings) : time;
  };
};

/** `time` is what a clock of the zone shows, written as UTC. */
function inZone(time: string, { zone, timezone }: Settings): string | Mistake {
  if (zone === null)
    return new Mistake('has no time zone: name one, such as --timezone UTC or --timezone Europe/Berlin', {
      option: 'timezone',
      choices: ['UTC'],
    });
  const seconds = Math.floor(Date.parse(time) / 1000);
  const [offset, other] = offsetsAt(seconds, zone);
  if (offset === undefined || other !== undefined) {
    const fact = offset === undefined ? 'does not exist' : 'occurs twice';
    return new Mistake(
      `${fact} in ${timezone}, where the clocks change then: add its offset, such as +01:00`,
    );
  }
  return new Date(1000 * (seconds - offset))
    .toISOString()
    .replace('.000Z', time.slice('yyyy-mm-ddThh:mm:ss'.length));
}

const json: CreateReader = (_, field) => (text) => {
  // An id is its JSON text.
  if (fieldTypeOf(field).scalar !== jsonScalar) return text;
  if (isTooDeep(text)) return new Mistake(tooDeepReason);
  const value = parseJson(text);
  if (value !== undefined) return checkJson(value);
  const isText = fieldTypes[field.type].accepts('""') && !/^[[{]/.test(text);
  return isText ? text : new Mistake('must be JSON, such as {"a": 1} or [1, "b"]');
};

/** The value, or a Mistake. */
export function checkJson(value: unknown): unknown {
  try {
    return jsonScalar.parseValue(value);
  } catch (error) {
    return new Mistake(`as ${messageOf(error)}`);
  }
}

const readers: Readonly<Record<Exclude<TypeName, 'string'>, CreateReader>> = {
  unsigned: integer,
  integer,
  number: float,
  double: float,
  decimal,
  boolean: () => (text) =>
    booleans.get(text.toLowerCase()) ?? new Mistake('must be true or false, yes or no, 1 or 0'),
  uuid: () => (text) => {
    const uuid = text.replace(/^\{(.*)\}$/, '$1');
    return fieldTypes.uuid.accepts(uuid)
      ? uuid
      : new Mistake(`must be a UUID such as ${fieldTypes.uuid.example}`);
  },
  date,
  datetime,
  varbinary: () => (text) =>
    fieldTypes.varbinary.accepts(text) ? text : new Mistake('must be Base64, such as aGk='),
  map: json,
  array: json,
  any: json,
  scalar: json,
};

const loose = (text: string): string =>
  text
    .trim()
    .toLowerCase()
    .replace(/\b[\s-]+\b/g, '_');

/** Finds `in-progress` also as `in_progress`, its name in GraphQL, and as `In Progress`. */
function choiceReader(values: readonly string[]): (text: string) => string {
  const exact = new Map([
    ...values.map((value) => [nameOfValue(value), value] as const),
    ...values.map((value) => [value, value] as const),
  ]);
  return (text) => {
    const [only, other] = exact.has(text)
      ? [exact.get(text)]
      : values.filter((value) => loose(value) === loose(text));
    return only === undefined || other !== undefined ? text : only;
  };
}

/** Checks an input against the declaration. */
export function toValue(input: unknown, field: SpaceField): StoredValue | Mistake {
  if (input === null || input instanceof Mistake) return input;
  try {
    return parseValue(input, field, '');
  } catch (error) {
    if (error instanceof BadInputError) return new Mistake(error.reason);
    throw error;
  }
}

/** What databases and statistics programs write for no value. In a text field, these are texts. */
const nothing = /^(null|none|n\/?a|\\N|)$/i;

/** True if a new row can do without a value for this field. */
export const isOptional = (field: SpaceField): boolean =>
  field.isNullable || field.isKey || hasDefault(field) || field.preset !== null;

/** For a text that is no value of its field: null if it stands for none, or the most helpful reason. */
function explain(text: string, mistake: Mistake, field: SpaceField): Mistake | null {
  if (nothing.test(text))
    return isOptional(field) ? null : new Mistake('stands for no value, but the field requires one');
  if (field.isSerial && /^\d+(\.0+)?$/.test(text)) {
    const key = field.references === null ? 'the key' : `the key of ${field.references}`;
    const rule = `is no generated id, which is from ${idLimits.min} to ${idLimits.max}`;
    return new Mistake(`${rule}: to keep such ids, declare ${key} with generated: false`);
  }
  const isNumber = /^[-+]?[\d.,]+$/.test(text);
  if (field.references === null || mistake.question !== undefined || isNumber) return mistake;
  return new Mistake(`is no id of ${field.references}: ${idAdvice}`);
}

/** A reader for one column. Some programs quote all cells, so an empty text is null where the field cannot have one. */
export function cellReader(
  field: SpaceField,
  header: string,
  settings: Settings,
): (text: string) => StoredValue | Mistake {
  const { type, values } = field;
  const empty = (type === 'string' || type === 'varbinary') && toValue('', field) === '' ? '' : null;
  if (type === 'string') {
    const choose = values === null ? null : choiceReader(values);
    return (text) => {
      if (text === '') return empty;
      const value = toValue(choose?.(text) ?? text, field);
      return value instanceof Mistake && text.trim() === '' ? null : value;
    };
  }
  // The console has such titles.
  const read = readers[type](/\(UTC\)/i.test(header) ? { ...settings, zone: utc } : settings, field);
  // A time has no limits, and the scalar would only parse it once more.
  const isFinal = fieldTypeOf(field) === fieldTypes.datetime;
  return (cell) => {
    if (cell === '') return empty;
    const text = cell.trim();
    const input = text === '' ? null : read(readers[type] === json ? text : toHalfWidth(text));
    const value = isFinal && typeof input === 'string' ? input : toValue(input, field);
    return value instanceof Mistake ? explain(text, value, field) : value;
  };
}
