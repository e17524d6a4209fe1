import { toCanonicalNumber } from './exact-number.js';
import { maxScale } from './scale.js';

/* Sums and averages of decimals, computed with BigInt so that floating-point rounding loses no digit. */

/** The number `amount` times 10 to the power of `exponent`. */
export interface ExactDecimal {
  readonly amount: bigint;
  readonly exponent: number;
}

/** An average has this many more digits behind the point than its sum. */
const averageDigits = 10;
/** More than the largest scale. */
const quotientPlaces = maxScale + 2;
/**
 * Bounds the size of a sum. Stored decimals can have any exponent, and a sum needs every digit between the smallest and
 * the largest exponent.
 */
const maxExponent = 200;

/** Captures the signed whole part, the fraction and the exponent of a number such as `-1.25e80`. */
const numberPattern = /^(-?\d+)(?:\.(\d+))?(?:e([+-]?\d+))?$/;

/** Returns null if the text is not a number, or if its exponent is too large for a sum. */
export function parseExact(text: string): ExactDecimal | null {
  const match = numberPattern.exec(toCanonicalNumber(text) ?? '');
  if (match === null) return null;

  const [, whole = '', fraction = '', exponent = '0'] = match;
  return createExactDecimal(whole + fraction, Number(exponent) - fraction.length);
}

/** Returns `amount * 10^exponent`, or null if the exponent is too large for a sum. */
export const createExactDecimal = (amount: string | number, exponent: number): ExactDecimal | null =>
  Math.abs(exponent) > maxExponent ? null : { amount: BigInt(amount), exponent };

/** Returns the amount that expresses the same number with a smaller exponent. */
function rescaleAmount({ amount, exponent }: ExactDecimal, newExponent: number): bigint {
  if (exponent === newExponent) return amount;
  return amount * 10n ** BigInt(exponent - newExponent);
}

export function addExact(a: ExactDecimal, b: ExactDecimal): ExactDecimal {
  const exponent = Math.min(a.exponent, b.exponent);
  return { amount: rescaleAmount(a, exponent) + rescaleAmount(b, exponent), exponent };
}

export const subtractExact = (a: ExactDecimal, b: ExactDecimal): ExactDecimal =>
  addExact(a, { amount: -b.amount, exponent: b.exponent });

export const multiplyExact = (a: ExactDecimal, b: ExactDecimal): ExactDecimal => ({
  amount: a.amount * b.amount,
  exponent: a.exponent + b.exponent,
});

/** Rounds away the decimal places beyond `maxDigits` digits, half away from zero. The whole part stays exact. */
export function roundToDigits(number: ExactDecimal, maxDigits: number): ExactDecimal {
  const sign = number.amount < 0n ? -1n : 1n;
  const magnitude = sign * number.amount;
  const places = -number.exponent;
  const digits = Math.max(String(magnitude).length, places);
  const excess = Math.min(digits - maxDigits, places);
  if (excess <= 0) return number;

  const unit = 10n ** BigInt(excess);
  const amount = sign * ((magnitude + unit / 2n) / unit);
  // Rounding up can add a digit.
  return roundToDigits({ amount, exponent: number.exponent + excess }, maxDigits);
}

/** Formats a number without an exponent, such as `-0.50`. */
export function formatExact({ amount, exponent }: ExactDecimal): string {
  if (exponent >= 0) return String(amount * 10n ** BigInt(exponent));

  const sign = amount < 0 ? '-' : '';
  const magnitude = amount < 0 ? -amount : amount;
  const fractionLength = -exponent;
  const digits = String(magnitude).padStart(fractionLength + 1, '0');
  return `${sign}${digits.slice(0, -fractionLength)}.${digits.slice(-fractionLength)}`;
}

/** Divides by a positive integer, and rounds half away from zero. */
function divideRounded(dividend: bigint, divisor: bigint): bigint {
  // Division truncates, so half of the divisor is added first. All terms are doubled to keep that half an integer.
  const signedDivisor = dividend < 0 ? -divisor : divisor;
  return (2n * dividend + signedDivisor) / (2n * divisor);
}

/** Cuts the quotient off far behind any scale, so that rounding it is exact. Null for a divisor of 0. */
export function divideExact(a: ExactDecimal, b: ExactDecimal): ExactDecimal | null {
  if (b.amount === 0n) return null;
  const exponent = Math.min(a.exponent - b.exponent, -quotientPlaces);
  return { amount: rescaleAmount(a, exponent + b.exponent) / b.amount, exponent };
}

/** Rounds half away from zero. The result has exactly this many decimal places. */
export function roundToScale(number: ExactDecimal, scale: number): ExactDecimal {
  const exponent = Math.min(number.exponent, -scale);
  const unit = 10n ** BigInt(-scale - exponent);
  return { amount: divideRounded(rescaleAmount(number, exponent), unit), exponent: -scale };
}

/** Formats `sum / count`, rounded half away from zero, without zeros at the end of the fraction. */
export function formatAverage(sum: ExactDecimal, count: number): string {
  const exponent = Math.min(sum.exponent, 0) - averageDigits;
  const amount = divideRounded(rescaleAmount(sum, exponent), BigInt(count));
  return formatExact({ amount, exponent }).replace(/\.?0*$/, '');
}
