import type { FieldLimits } from './stored-value.js';
import { normalizeText } from './texts.js';

/* Parses, formats and compares decimal numbers as strings, so that no digit is lost to floating-point rounding. */

/** Every Tarantool version can store decimals of this many digits, before and after the point together. */
export const maxPortableDigits = 38;
/** From Tarantool 3.5 on, a decimal has up to this many digits, and an exponent. */
const maxDigits = 76;
/** The limit for `Decimal.point`, which counts the digits too: the largest exponent of a Tarantool decimal, plus its most digits. */
const maxExponent = 999_999 + maxDigits;
/** Matches common numbers that are portable and already in canonical form, such as `-12.50`. */
const canonicalPattern = /^-?[1-9]\d{0,19}(\.\d{1,18})?$/;
/** Matches a number with at least one digit. Captures the minus sign, the whole part, the fraction and the exponent. */
const numberPattern = /^(?:\+|(-))?(?=\.?\d)(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?$/i;

/**
 * The number `sign * 0.digits * 10^point`: 12.5 has the digits `125` and the point 2. `digits` has no leading zeros, so
 * it is empty for 0.
 */
interface Decimal {
  readonly sign: -1 | 0 | 1;
  readonly digits: string;
  readonly point: number;
}

/** Returns null if the text is not a number. */
function parseDecimal(text: string): Decimal | null {
  const match = numberPattern.exec(text);
  if (match === null) return null;

  const [, minus, whole = '', fraction = '', exponent = '0'] = match;
  const digits = (whole + fraction).replace(/^0+/, '');
  const point = digits.length - fraction.length + Number(exponent);
  if (digits !== '') return { sign: minus === undefined ? 1 : -1, digits, point };

  // Zero keeps its decimal places, as in `0.00`, unless they are more than a decimal can have.
  const zeroPoint = point < -maxDigits ? 0 : Math.min(point, 0);
  return { sign: 0, digits, point: zeroPoint };
}

const joinAtPoint = (whole: string, fraction: string): string =>
  fraction === '' ? whole : `${whole}.${fraction}`;

/** Formats a decimal without its sign. */
function formatMagnitude({ digits, point }: Decimal): string {
  if (Math.abs(point) > maxDigits) {
    const fraction = digits.slice(1).replace(/0+$/, '');
    const mantissa = joinAtPoint(digits.slice(0, 1), fraction);
    return `${mantissa}e${point - 1}`;
  }
  if (point <= 0) return joinAtPoint('0', '0'.repeat(-point) + digits);

  const whole = digits.slice(0, point).padEnd(point, '0');
  return joinAtPoint(whole, digits.slice(point));
}

/**
 * Returns a number in its canonical form: `100` for `1e2`, `0.5` for ` +.5 `. The result has an exponent only if it
 * would otherwise have more than 76 digits before the point, or 76 zeros after it. Null if the text is not a number
 * that any Tarantool version can store.
 */
export function toCanonicalNumber(text: string): string | null {
  if (canonicalPattern.test(text)) return text;

  const decimal = parseDecimal(normalizeText(text));
  if (decimal === null) return null;
  if (decimal.digits.length > maxDigits || Math.abs(decimal.point) > maxExponent) return null;

  const magnitude = formatMagnitude(decimal);
  return decimal.sign < 0 ? `-${magnitude}` : magnitude;
}

/** True for a number that every Tarantool can store. */
export function isPortableDecimal(text: string): boolean {
  if (canonicalPattern.test(text)) return true;

  const decimal = parseDecimal(normalizeText(text));
  if (decimal === null) return false;
  const { digits, point } = decimal;
  const fractionLength = digits.length - point;
  return Math.max(digits.length, point, fractionLength) <= maxPortableDigits;
}

const isCanonical = (value: unknown): boolean => typeof value === 'string' && canonicalPattern.test(value);

/**
 * Compares integers and decimals of any length, given as numbers or strings, without rounding. Returns NaN if a value
 * cannot be parsed.
 */
export function compareExactly(first: unknown, second: unknown): number {
  if (typeof first === 'number' && typeof second === 'number') return first - second;
  if (isCanonical(first) && isCanonical(second)) {
    // Rounding can make two numbers equal, but never reverses their order.
    const difference = Number(first) - Number(second);
    if (difference !== 0) return difference;
  }

  const a = parseDecimal(String(first).trim());
  const b = parseDecimal(String(second).trim());
  if (a === null || b === null) return NaN;
  if (a.sign !== b.sign || a.sign === 0) return a.sign - b.sign;

  // Strings of digits compare like numbers once they have the same length.
  const digitsA = a.digits.padEnd(b.digits.length, '0');
  const digitsB = b.digits.padEnd(a.digits.length, '0');
  if (a.point !== b.point) return a.sign * (a.point - b.point);
  if (digitsA === digitsB) return 0;
  return digitsA < digitsB ? -a.sign : a.sign;
}

/** True if a decimal is within the inclusive limits, compared without rounding. */
export function isDecimalWithin(value: string, { min, max }: FieldLimits): boolean {
  const meetsMin = min === null || compareExactly(value, min) >= 0;
  if (!meetsMin) return false;
  return max === null || compareExactly(value, max) <= 0;
}

/** True if parsing JSON or YAML cannot have rounded this number: it is a safe integer, or has up to 15 digits. */
export function isExactNumber(value: unknown): value is number {
  if (typeof value !== 'number') return false;
  if (Number.isSafeInteger(value)) return true;
  return Math.abs(value) <= Number.MAX_SAFE_INTEGER && Number(value.toPrecision(15)) === value;
}

/** True for a float beyond 2^53, which can be the rounded form of several integers. */
export const isUnsafeNumber = (value: unknown): value is number =>
  typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER;

/** True if a number in the notation of JavaScript has another value after it is parsed and printed. */
export function isChangedByParsing(number: string): boolean {
  const printed = String(Number(number));
  return printed !== number && compareExactly(number, printed) !== 0;
}

/** True for a number in plain digits that parsing changes. With a point or an exponent, a number in a JSON value is a float. */
export const isRoundedInteger = (number: string): boolean =>
  /^-?\d+$/.test(number) && isChangedByParsing(number);

/** Matches a number that has more than 15 digits, or an exponent. A float holds all other numbers. */
const longNumberPattern = /[\d.]{16}|e/i;

/** The limit of `toPrecision`. */
const maxPrecision = 100;

function countDigits(number: string): number {
  const [mantissa = ''] = number.split(/e/i);
  return mantissa.replaceAll(/\D/g, '').replace(/^0+/, '').length;
}

/** True if no float has the digits of a number in the notation of JavaScript. */
export function isRounded(number: string): boolean {
  if (!longNumberPattern.test(number)) return false;
  const float = Number(number);
  if (!Number.isFinite(float) || !isChangedByParsing(number)) return false;
  // Many programs print a float with more digits than it needs, such as 0.10000000000000001.
  return compareExactly(number, float.toPrecision(Math.min(countDigits(number), maxPrecision))) !== 0;
}

/** Takes the place of an input number that its type would not get exactly, so that the scalar refuses it. */
export class InexactNumber {
  readonly #text: string;

  constructor(text: string) {
    this.#text = text;
  }

  /** Returns the number as it was sent. The messages of graphql-js quote this result. */
  toJSON(): string {
    return this.#text;
  }
}

/** Returns the text of an object that prints as a number, such as a value of decimal.js. Returns any other value unchanged. */
export function printDecimalObject(value: unknown): unknown {
  // A list of one number prints as that number too.
  if (!(value instanceof Object) || Symbol.iterator in value) return value;
  // oxlint-disable-next-line typescript/no-base-to-string -- "[object Object]" is no number.
  return toCanonicalNumber(String(value)) ?? value;
}
