import type { Limits } from './stored-value.js';
import { normalText } from './texts.js';

/** Decimals of every Tarantool have up to 38 digits, and as many behind the point. */
export const maxPortableDigits = 38;
/** From Tarantool 3.5 on, they have 76 digits and an exponent. */
const maxDigits = 76;
const maxExponent = 999_999 + maxDigits;
/** Matches numbers that need no conversion. */
const isPlain = /^-?[1-9]\d{0,19}(\.\d{1,18})?$/;
const pattern = /^(?:\+|(-))?(?=\.?\d)(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?$/i;

/** The number `0.digits` times 10 to the power of `point`. The digits begin with no zero, so 0 has none. */
interface Decimal {
  readonly sign: -1 | 0 | 1;
  readonly digits: string;
  readonly point: number;
}

function parseDecimal(text: string): Decimal | null {
  const [number, minus, whole = '', fraction = '', exponent = '0'] = pattern.exec(text) ?? [];
  if (number === undefined) return null;
  const digits = (whole + fraction).replace(/^0+/, '');
  const point = digits.length - fraction.length + Number(exponent);
  if (digits === '') return { sign: 0, digits, point: point < -maxDigits ? 0 : Math.min(point, 0) };
  return { sign: minus === undefined ? 1 : -1, digits, point };
}

/**
 * The same number in its usual form: `100` for `1e2`, `0.5` for ` +.5 `. It has an exponent only beyond 76 digits before the
 * point, or zeros behind it. Null if it is no number, or no Tarantool can store it.
 */
export function plainNumber(text: string): string | null {
  if (isPlain.test(text)) return text;
  const decimal = parseDecimal(normalText(text));
  if (decimal === null || decimal.digits.length > maxDigits || Math.abs(decimal.point) > maxExponent)
    return null;
  const { sign, digits, point } = decimal;
  const withPoint = (whole: string, fraction: string) =>
    (sign < 0 ? '-' : '') + whole + (fraction && `.${fraction}`);
  if (Math.abs(point) > maxDigits)
    return `${withPoint(digits.slice(0, 1), digits.slice(1).replace(/0+$/, ''))}e${point - 1}`;
  if (point <= 0) return withPoint('0', '0'.repeat(-point) + digits);
  return withPoint(digits.slice(0, point).padEnd(point, '0'), digits.slice(point));
}

/** True for a number that every Tarantool can store. */
export function isPortableDecimal(text: string): boolean {
  const decimal = parseDecimal(normalText(text));
  if (decimal === null) return false;
  const { digits, point } = decimal;
  return Math.max(digits.length, point, digits.length - point) <= maxPortableDigits;
}

/** Compares integers and decimals of any length, as numbers or texts, without rounding. NaN if one is no finite number. */
export function compareExactly(first: unknown, second: unknown): number {
  if (typeof first === 'number' && typeof second === 'number') return first - second;
  const [a, b] = [parseDecimal(String(first).trim()), parseDecimal(String(second).trim())];
  if (a === null || b === null) return NaN;
  if (a.sign !== b.sign || a.sign === 0) return a.sign - b.sign;
  const [x, y] = [a.digits.padEnd(b.digits.length, '0'), b.digits.padEnd(a.digits.length, '0')];
  return x === y && a.point === b.point ? 0 : a.sign * (a.point - b.point || (x < y ? -1 : 1));
}

/** Compares decimals without rounding. */
export const isDecimalWithin = (value: string, { min, max }: Limits): boolean =>
  (min === null || compareExactly(value, min) >= 0) && (max === null || compareExactly(value, max) <= 0);

/** True if parsing JSON or YAML cannot have rounded this number: it is a safe integer, or has up to 15 digits. */
export const isExactNumber = (value: unknown): value is number =>
  Number.isSafeInteger(value) ||
  (typeof value === 'number' &&
    Math.abs(value) <= Number.MAX_SAFE_INTEGER &&
    Number(value.toPrecision(15)) === value);
