import { parseDigits } from '../../base/digits.js';
import { parseLocalizedNumber } from '../../base/localized-numbers.js';
import type { SpaceField } from '../../records/model/space.js';
import { isRounded, toCanonicalNumber } from '../../records/values/exact-number.js';
import { fieldTypes } from '../../records/values/field-types.js';
import { askUnlessSkipped, type CellParser, type CellSettings } from './cell-settings.js';
import { ColumnConvention } from './convention.js';
import { CellMistake, readChoices } from './row-file.js';

/*
 * Parsers for the numbers in an imported file, such as `1,234.50` or `1.234,50 €`. Each column gets its own parser, which learns from
 * the cells whether the column has decimal points or decimal commas. A parser returns a CellMistake for an invalid cell.
 */

const plainInteger = /^-?\d+$/;
/** Up to 15 digits always fit into a JavaScript number. */
const shortInteger = /^-?[1-9]\d{0,14}$/;
/** Matches `4.00638E+12`, which is how a spreadsheet rounds a long integer. */
const fractionWithExponent = /\..*e/i;
/** Matches `12` and `12.00`, and captures `12`. */
const wholeNumber = /^(-?\d+)(?:\.0+)?$/;

/** Matches how a spreadsheet displays a number of 12 or more digits, and saves it in CSV: `1.23457E+11`. Programs write `e`. */
const shortenedNumber = /^-?\d([.,]\d{1,5})?E\+(1[1-9]|[2-9]\d)$/;

export const lostDigits = new CellMistake(
  'can have lost digits in a spreadsheet: format the column as text, and enter them again',
);

export function createIntegerParser(settings: CellSettings): CellParser {
  const parseNumber = createNumberParser(toInteger, 'a whole number', settings);
  return (text) => parseDigits(text) ?? parseNumber(text);
}

export function createFloatParser(settings: CellSettings, field: SpaceField): CellParser {
  const holdsIds = field.isKey || field.references !== null;

  function toFloat(number: string): unknown {
    // An id must keep all digits of a long integer, which `Number` would round.
    const id = holdsIds ? fieldTypes[field.type].parseId?.(number) : null;
    if (id != null) return id;

    if (!isRounded(number)) return Number(number);
    const advice = 'declare the field as decimal, or round the numbers yourself';
    return new CellMistake(`would be rounded to ${Number(number)}: ${advice}`);
  }

  return createNumberParser(toFloat, 'a number', settings);
}

export function createDecimalParser(settings: CellSettings): CellParser {
  // A number beyond the limits of Tarantool has no canonical form, and is left to the validation of its field.
  return createNumberParser((number) => toCanonicalNumber(number) ?? number, 'a number', settings);
}

/** `convert` gets the number in the notation of JavaScript, such as `1234.50`. `noun` names the expected value in messages. */
function createNumberParser(
  convert: (number: string) => unknown,
  noun: string,
  settings: CellSettings,
): CellParser {
  const { decimal, percent, prefersDecimalPoint, ambiguities } = settings;
  const separators = decimal ? [decimal] : readChoices.decimal;
  const convention = new ColumnConvention('decimal', separators, ambiguities);
  const separatorHint = decimal ? ` with a decimal ${decimal}` : '';
  const notANumber = new CellMistake(`must be ${noun}${separatorHint}, without words or units`);

  function parseNumber(text: string): string | CellMistake {
    if (plainInteger.test(text)) return text;

    // In a file that normally has decimal points, `1.234` is read as a fraction. `1,234` stays ambiguous even in such a file.
    const preferredSeparator = prefersDecimalPoint && text.includes('.') ? 'point' : undefined;
    const number = convention.parseAndNarrow(
      (separator) => parseLocalizedNumber(text, separator),
      preferredSeparator,
    );
    return number ?? notANumber;
  }

  function parsePercentage(text: string): string | CellMistake {
    const number = parseNumber(text.slice(0, -1).trimEnd());
    if (number instanceof CellMistake || percent === 'number') return number;
    if (percent === 'fraction') return divideByHundred(number);

    const answers = `--percent fraction for ${divideByHundred(number)}, or --percent number for ${number}`;
    const question = { option: 'percent', choices: readChoices.percent } as const;
    return askUnlessSkipped(`is a percentage: use ${answers}`, question, settings);
  }

  return (text) => {
    const number = text.endsWith('%') ? parsePercentage(text) : parseNumber(text);
    const value = number instanceof CellMistake ? number : convert(number);
    if (value instanceof CellMistake || !settings.asksAboutRounding || !shortenedNumber.test(text))
      return value;

    const reason =
      'can have lost digits in a spreadsheet: format the column as a number and save it again, or accept such numbers with --reformatted write';
    return new CellMistake(reason, { option: 'reformatted', choices: ['write'] });
  };
}

/** Moves the decimal point of a number in the notation of JavaScript. A division would add rounding errors. */
function divideByHundred(number: string): string {
  const [digits, exponent = '0'] = number.split(/e/i);
  const quotient = `${digits}e${Number(exponent) - 2}`;
  return toCanonicalNumber(quotient) ?? quotient;
}

/** Returns a string of digits if the integer is too large for a JavaScript number. */
function toInteger(number: string): number | string | CellMistake {
  if (shortInteger.test(number)) return Number(number);
  if (fractionWithExponent.test(number)) return lostDigits;

  const withoutExponent = toCanonicalNumber(number) ?? '';
  const digits = wholeNumber.exec(withoutExponent)?.[1];
  if (digits === undefined) return new CellMistake('must be a whole number');
  return Number.isSafeInteger(Number(digits)) ? Number(digits) : digits;
}
