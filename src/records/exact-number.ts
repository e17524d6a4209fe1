import type { Limits } from './stored-value.js';
import { normalText } from './texts.js';

/** Decimals of Tarantool have up to 38 digits, and as many behind the point. */
const maxDigits = 38;
/** Matches numbers that need no conversion. */
const isPlain = /^-?[1-9]\d{0,19}(\.\d{1,18})?$/;
const pattern = /^(?:\+|(-))?(?=\.?\d)(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?$/i;

const zeros = (count: number): string => '0'.repeat(Math.max(0, count));

/** The same number in its usual form: `100` for `1e2`, `0.5` for ` +.5 `. Null if it is no number, or has more digits than Tarantool can store. */
export function plainNumber(text: string): string | null {
  if (isPlain.test(text)) return text;
  const [number, sign = '', first = '', rest = '', exponent = '0'] = pattern.exec(normalText(text)) ?? [];
  const shift = Number(exponent);
  if (number === undefined || Math.abs(shift) > 2 * maxDigits) return null;
  const digits = `0${zeros(-shift)}${first}${rest}${zeros(shift - rest.length)}`;
  const point = 1 + first.length + Math.max(0, shift);
  const [whole, fraction] = [digits.slice(0, point).replace(/^0+(?=\d)/, ''), digits.slice(point)];
  const significant = (whole + fraction).replace(/^0+/, '').length;
  if (significant > maxDigits || fraction.length > maxDigits) return null;
  return (significant === 0 ? '' : sign) + whole + (fraction && `.${fraction}`);
}

/** Scales a decimal to an integer, by 10^38. */
function inUnits(value: string | number): bigint {
  const [whole = '', fraction = ''] = plainNumber(String(value))?.split('.') ?? [];
  return BigInt(whole + fraction.padEnd(maxDigits, '0'));
}

/** Compares integers and decimals, as numbers or texts, without rounding. */
export const compareExactly = (a: unknown, b: unknown): number =>
  typeof a === 'number' && typeof b === 'number' ? a - b : Number(inUnits(String(a)) - inUnits(String(b)));

/** Compares decimals without rounding. */
export const isDecimalWithin = (value: string | number, { min, max }: Limits): boolean =>
  (min === null || inUnits(value) >= inUnits(min)) && (max === null || inUnits(value) <= inUnits(max));

/** True if parsing JSON or YAML cannot have rounded this number: it is a safe integer, or has up to 15 digits. */
export const isExactNumber = (value: unknown): value is number =>
  Number.isSafeInteger(value) ||
  (typeof value === 'number' &&
    Math.abs(value) <= Number.MAX_SAFE_INTEGER &&
    Number(value.toPrecision(15)) === value);
