import type { StoredValue } from './stored-value.js';

/* The key `scale` of a decimal field. The leader tests it as a constraint, so that it also holds for the sum of an increment. */

interface ScaledField {
  readonly scale: number | null;
}

/** A decimal of Tarantool has 38 digits. */
export const maxScale = 38;

export const isScale = (value: number | undefined): value is number =>
  value !== undefined && Number.isInteger(value) && value >= 0 && value <= maxScale;

/** True if a valid decimal has too many decimal places. Zeros at the end do not count. */
export function exceedsScale(value: StoredValue, { scale }: ScaledField): boolean {
  if (scale === null) return false;
  const [significand = '', exponent = '0'] = String(value).split(/e/i);
  const [whole = '', fraction = ''] = significand.split('.');
  const allowedLength = Math.max(0, whole.length + Number(exponent) + scale);
  return /[1-9]/.test((whole + fraction).slice(allowedLength));
}

/** Appends the zeros that a decimal lacks if it was stored before its field got a scale. Never rounds. */
export function padToScale(decimal: string, scale: number): string {
  const [, sign = '', whole, fraction = ''] = /^(-?)(\d+)(?:\.(\d+))?$/.exec(decimal) ?? [];
  if (whole === undefined || fraction.length >= scale) return decimal;
  // A client could not send a longer decimal back.
  if (whole.length + scale > maxScale) return decimal;
  return `${sign}${whole}.${fraction.padEnd(scale, '0')}`;
}

/** Completes a sentence that begins with the name of a field. */
export function describeScale({ scale }: ScaledField): string {
  if (scale === 0) return 'must be a whole number';
  return `must have at most ${scale} decimal ${scale === 1 ? 'place' : 'places'}`;
}
