import { parseJson } from '../../../src/base/json.js';
import { isRoundedInteger } from '../../../src/records/values/exact-number.js';
import type { FieldDescription } from '../../spaces.js';
import type { CellValue } from '../graphql/records.js';
import { type DateText, readDate, readTime } from './date-text.js';
import { readNumber } from './number-text.js';

/*
 * The kinds of form inputs: which control each kind uses, and how it parses the typed text. Each field type of the gateway names one
 * kind (src/records/values/field-types.ts).
 */

interface InputKind {
  readonly control: 'choice' | 'day' | 'lines' | 'number' | 'text' | 'time';
  /** The default operator of a new filter condition. */
  readonly operator: 'contains' | 'eq' | 'gte';
  /** Returns null if the text is not a value of this kind. Limits, such as a maximum, are checked by the gateway. */
  readonly parse: (text: string) => CellValue;
  /** Returns the message for a string that `parse` has rejected. */
  readonly problem?: (text: string) => string;
}

/**
 * Creates an input kind that accepts numbers in local formats, such as `1.234,5`.
 * @param convert gets the number in normal form, such as `1234.5`, and returns null to reject it
 * @param explain returns the error message. It gets both meanings of an ambiguous text such as `5.000`, or else an empty list.
 */
const createNumberInput = (
  convert: (text: string) => CellValue,
  explain: (meanings: readonly string[]) => string,
): InputKind => ({
  control: 'number',
  operator: 'gte',
  parse: (text) => {
    const result = readNumber(text);
    return result.kind === 'number' ? convert(result.text) : null;
  },
  problem: (text) => {
    const result = readNumber(text);
    return explain(result.kind === 'ambiguous' ? result.meanings : []);
  },
});

const explainFraction = (meanings: readonly string[]): string =>
  meanings.length === 0 ? 'Must be a number.' : `Can have two meanings: enter ${meanings.join(' or ')}.`;

/** Returns the error message for an integer input. For the ambiguous `5.000`, it suggests `5000` or `5`. */
function explainInteger(meanings: readonly string[]): string {
  const integers = meanings.map(inputKinds.integer.parse).filter((value) => value !== null);
  if (integers.length === 0) return 'Must be an integer.';
  return `Enter it without a separator: ${integers.join(' or ')}.`;
}

const toSafeInteger = (text: string): CellValue => (Number.isSafeInteger(Number(text)) ? Number(text) : null);

const toFiniteNumber = (text: string): CellValue => (Number.isFinite(Number(text)) ? Number(text) : null);

/** Returns an integer of any size as a string. Accepts a fraction of zeros, as in `12.00`, or an exponent, as in `5e3`. */
function toBigInteger(text: string): CellValue {
  const [, digits, exponent = '0'] = /^(-?\d+)(?:\.0+|e\+?(\d\d?))?$/i.exec(text) ?? [];
  return digits === undefined ? null : String(BigInt(digits) * 10n ** BigInt(exponent));
}

const createDateInput = (control: 'day' | 'time', read: (text: string) => DateText): InputKind => ({
  control,
  operator: 'gte',
  parse: (text) => read(text).value ?? null,
  problem: (text) => read(text).problem ?? '',
});

/** Extracts the id from `12`, or from `12 · Research`, which is the text of a picked suggestion. */
function parseGeneratedId(text: string): string | null {
  const match = /^(-?\d+)(?: · |$)/.exec(text.trim());
  return match?.[1] ?? null;
}

/** Matches a JSON string or number. Strings are matched whole, so that digits inside them are not mistaken for numbers. */
const stringOrNumberToken = /"[^"\\]*(?:\\.[^"\\]*)*"|[\d.e+-]+/gi;

/** Returns the first integer of a JSON text that the browser would round before the gateway could refuse it. */
const findRoundedInteger = (json: string): string | undefined =>
  json.match(stringOrNumberToken)?.find(isRoundedInteger);

function compactJson(text: string): string | null {
  const value = parseJson(text);
  return value === undefined || findRoundedInteger(text) !== undefined ? null : JSON.stringify(value);
}

function explainJson(text: string): string {
  const integer = parseJson(text) === undefined ? undefined : findRoundedInteger(text);
  if (integer !== undefined) return `Put ${integer} in quotes, or it would be rounded.`;
  return 'Must be JSON, such as {"size": 2} or "a string".';
}

const inputKinds: Readonly<Record<FieldDescription['input'], InputKind>> = {
  text: { control: 'text', operator: 'contains', parse: (text) => text },
  // A UUID, an enum value or Base64.
  code: { control: 'text', operator: 'eq', parse: (text) => text.trim() },
  // An id that is not generated. It can be any string, so its spaces are kept.
  key: { control: 'text', operator: 'eq', parse: (text) => text },
  json: {
    control: 'lines',
    operator: 'eq',
    parse: compactJson,
    problem: explainJson,
  },
  boolean: {
    control: 'choice',
    operator: 'eq',
    parse: (text) => (['true', 'false'].includes(text) ? text === 'true' : null),
    problem: () => 'Must be Yes or No.',
  },
  integer: createNumberInput(toSafeInteger, explainInteger),
  bigInteger: createNumberInput(toBigInteger, explainInteger),
  float: createNumberInput(toFiniteNumber, explainFraction),
  // A decimal stays a string, because a JavaScript number could lose digits.
  decimal: createNumberInput((text) => text, explainFraction),
  day: createDateInput('day', readDate),
  time: createDateInput('time', readTime),
  // A generated integer id, or a reference to such an id.
  id: {
    control: 'text',
    operator: 'eq',
    parse: parseGeneratedId,
    problem: () => 'Choose one from the list, or enter its id.',
  },
};

/** Returns the input kind of a field. A gateway of another version can name an unknown kind, which gets the plain text input `code`. */
export const getInputKind = ({ input }: Pick<FieldDescription, 'input'>): InputKind =>
  inputKinds[input] ?? inputKinds.code;
