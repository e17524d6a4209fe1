import { plainNumber } from './exact-number.js';

/** The number `amount` times 10 to the power of `exponent`. */
export interface Exact {
  readonly amount: bigint;
  readonly exponent: number;
}

/** An average has this many more digits behind the point than its sum. */
const averageDigits = 10;
/** Decimals of other programs can have any exponent, and a sum has all digits in between. */
const maxExponent = 200;

/** Null if the text is no number, or its exponent is too large for a sum. */
export function parseExact(text: string): Exact | null {
  const [number, whole = '', fraction = '', power = '0'] =
    /^(-?\d+)(?:\.(\d+))?(?:e([+-]?\d+))?$/.exec(plainNumber(text) ?? '') ?? [];
  return number === undefined ? null : exactOf(whole + fraction, Number(power) - fraction.length);
}

/** Null if the exponent is too large for a sum. */
export const exactOf = (amount: string | number, exponent: number): Exact | null =>
  Math.abs(exponent) > maxExponent ? null : { amount: BigInt(amount), exponent };

export function addExact(a: Exact, b: Exact): Exact {
  if (a.exponent === b.exponent) return { amount: a.amount + b.amount, exponent: a.exponent };
  const [fine, coarse] = a.exponent < b.exponent ? [a, b] : [b, a];
  const amount = fine.amount + coarse.amount * 10n ** BigInt(coarse.exponent - fine.exponent);
  return { amount, exponent: fine.exponent };
}

export function formatExact({ amount, exponent }: Exact): string {
  if (exponent >= 0) return String(amount * 10n ** BigInt(exponent));
  const digits = String(amount < 0 ? -amount : amount).padStart(1 - exponent, '0');
  return `${amount < 0 ? '-' : ''}${digits.slice(0, exponent)}.${digits.slice(exponent)}`;
}

/** Rounded half away from zero, without zeros at the end of the fraction. */
export function formatAverage(sum: Exact, count: number): string {
  const { amount, exponent } = addExact(sum, {
    amount: 0n,
    exponent: Math.min(sum.exponent, 0) - averageDigits,
  });
  const rounded = (2n * amount + BigInt(amount < 0 ? -count : count)) / BigInt(2 * count);
  return formatExact({ amount: rounded, exponent }).replace(/\.?0*$/, '');
}
