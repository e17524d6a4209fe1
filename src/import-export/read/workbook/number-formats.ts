import { isDateFormat } from 'hucre';
import { toCanonicalNumber } from '../../../records/values/exact-number.js';

/*
 * A workbook stores numbers, dates and percentages all as floating-point numbers, and only the format of a cell tells them apart. The
 * text of such a cell has all digits of the value, and also the zeros that the format shows, as in `01234` and `12.50`.
 */

export type NumberFormat =
  | { readonly kind: 'date' | 'dateTime' | 'time' | 'duration' | 'percent' }
  | {
      readonly kind: 'number';
      readonly minIntegerDigits: number;
      readonly minFractionDigits: number;
      /** The zeros that stand before each number, as in the format `"0"#`. */
      readonly leadingZeros?: string;
      /** The other text that the format shows, such as `$` or `kg`. */
      readonly unit?: string;
      /** For a format such as `[<=99999]00000;00000-0000`: the numbers that it applies to, and the format of all others. */
      readonly condition?: { readonly holds: (value: number) => boolean; readonly otherwise: NumberFormat };
    };

export const generalFormat: NumberFormat = { kind: 'number', minIntegerDigits: 1, minFractionDigits: 0 };

/** The format `@`, if the workbook declares it. Spreadsheets do not, because it is built in. */
export const declaredTextFormat: NumberFormat = { ...generalFormat };

/** The formats that a workbook uses without declaring them (ECMA-376, 18.8.30), each reduced to what matters here. */
const builtInFormats: readonly (readonly [code: string, ids: readonly number[]])[] = [
  ['$0', [5, 6]],
  ['$0.00', [7, 8]],
  ['0.00', [2, 4, 39, 40, 43, 44]],
  ['0%', [9, 10]],
  ['yyyy-mm-dd', [14, 15, 16, 17, 27, 28, 29, 30, 31, 36, 50, 51, 54, 57, 58]],
  // The ids 34, 35, 52, 53, 55 and 56 are times in some East Asian locales, and dates in others. A large time is read as a date.
  ['h:mm', [18, 19, 20, 21, 32, 33, 34, 35, 45, 47, 52, 53, 55, 56]],
  ['[h]:mm:ss', [46]],
  ['yyyy-mm-dd h:mm', [22]],
];

export const findBuiltInFormatCode = (id: number): string | undefined =>
  builtInFormats.find(([, ids]) => ids.includes(id))?.[0];

/** Matches what a format only displays: quoted and escaped text, padding, and a color or currency in brackets. `[h]` counts hours. */
const literalParts = /"[^"]*"|[\\_*].|\[(?![hms]+\])[^\]]*\]/gi;
/** The longest format that Excel accepts. */
const maxCodeLength = 255;

/** Matches a currency such as `[$€-407]`, quoted text and an escaped character, and captures what they show; or a part that shows no text. */
const formatParts = /\[\$([^\]-]*)[^\]]*\]|"([^"]*)"|\\(.)|[_*].|\[[^\]]*\]|;.*|general|[0#?]/gi;

function parseShownText(code: string): { leadingZeros: string; unit: string } {
  const [zeroLiteral = ''] = /^("0+"|\\0)+/.exec(code) ?? [];
  const text = code.slice(zeroLiteral.length, maxCodeLength).replaceAll(formatParts, '$1$2$3');
  return {
    leadingZeros: zeroLiteral.replaceAll(/\D/g, ''),
    unit: text.replaceAll(/[^\p{L}\p{Sc}\d%]/gu, ''),
  };
}

export function parseNumberFormat(code: string): NumberFormat {
  if (code === '@') return declaredTextFormat;
  // Later sections are for negative numbers, zero and text.
  const [pattern = ''] = code.slice(0, maxCodeLength).replaceAll(literalParts, '').split(';');
  if (pattern.includes('%')) return { kind: 'percent' };
  if (/\[[hms]+\]/i.test(pattern)) return { kind: 'duration' };
  // Letters beside digits are a unit, as in `0.00 USD`. The only digits of a time are its fractions of a second.
  const hasDigits = /[0#?]|general/i.test(pattern.replace(/s[.,]0+/i, ''));
  if (!hasDigits && isDateFormat(pattern) && /[a-z]/i.test(pattern)) {
    if (!/[hs]/i.test(pattern)) return { kind: 'date' };
    return { kind: /[yd]/i.test(pattern) ? 'dateTime' : 'time' };
  }
  if (/e[-+]/i.test(pattern)) return generalFormat;

  // All digits from the first `0` on are shown, whatever stands between them. A format with `/` is a fraction.
  const paddedPart = pattern.includes('/') ? '' : (/^[^.0]*(0[^.]*)/.exec(pattern)?.[1] ?? '');
  const minIntegerDigits = paddedPart.match(/[0#]/g)?.length ?? 1;
  const minFractionDigits = /\.(0+)/.exec(pattern)?.[1]?.length ?? 0;
  return {
    kind: 'number',
    minIntegerDigits,
    minFractionDigits,
    ...parseShownText(code),
    ...parseCondition(code.slice(0, maxCodeLength)),
  };
}

function parseCondition(code: string) {
  const [, operator, limit, laterSections] = /^[^;]*?\[([<>=]+)(-?[\d.]+)\][^;]*;(.*)$/.exec(code) ?? [];
  if (operator === undefined || laterSections === undefined) return {};

  function holds(value: number): boolean {
    if (value === Number(limit)) return operator?.includes('=') === true;
    return operator?.includes(value < Number(limit) ? '<' : '>') === true;
  }
  return { condition: { holds, otherwise: parseNumberFormat(laterSections) } };
}

/** A spreadsheet shows 15 digits. */
const significantDigits = 15;

/** Removes the error of binary arithmetic from a short number, as in 0.30000000000000004. Any other number keeps all its digits. */
function roundNoise(value: number): number {
  const rounded = Number(value.toPrecision(significantDigits));
  return rounded === Number(value.toPrecision(significantDigits - 2)) ? rounded : value;
}

/** Moves the decimal point. A multiplication would add rounding errors. */
function multiplyByHundred(value: number): string {
  const [digits, exponent] = value.toExponential().split('e');
  const product = `${digits}e${Number(exponent) + 2}`;
  return toCanonicalNumber(product) ?? product;
}

export function formatNumberCell(value: number, format: NumberFormat): string {
  if (format.kind === 'percent') return `${multiplyByHundred(roundNoise(value))}%`;
  if (format.kind === 'number' && format.condition?.holds(value) === false)
    return formatNumberCell(value, format.condition.otherwise);

  const text = String(Number.isInteger(value) ? value : roundNoise(value));
  if (format === generalFormat || format.kind !== 'number') return text;

  const [, sign = '', integer, fraction = ''] = /^(-?)(\d+)(?:\.(\d+))?$/.exec(text) ?? [];
  if (integer === undefined) return text;
  const paddedInteger = sign + (format.leadingZeros ?? '') + integer.padStart(format.minIntegerDigits, '0');
  const paddedFraction = fraction.padEnd(format.minFractionDigits, '0');
  return paddedFraction === '' ? paddedInteger : `${paddedInteger}.${paddedFraction}`;
}

const msPerDay = 86_400_000;
const epochs = { 1899: Date.UTC(1899, 11, 30), 1900: Date.UTC(1899, 11, 30), 1904: Date.UTC(1904, 0, 1) };

/**
 * The year from which a workbook counts its days. Excel counts from 1900, with a 29 February that did not exist. LibreOffice counts from
 * 1899 without that day, so both agree from March 1900 on. Excel for the Mac has long used 1904.
 */
export type DateSystem = keyof typeof epochs;

const falseLeapDay = 60;

/** True for a count of days that LibreOffice and Excel show as different dates. */
export const isDisputedDay = (days: number): boolean => days >= 1 && days < falseLeapDay + 1;

/** Returns `2026-01-31`, `2026-01-31 13:05:00` or `13:05:00`. Returns null if the count of days is outside the years 0 to 9999. */
export function formatDateCell(days: number, { kind }: NumberFormat, dateSystem: DateSystem): string | null {
  if (kind === 'duration') return days < 0 ? `-${formatDuration(-days)}` : formatDuration(days);
  if (kind === 'time' && days >= 0 && days < 366) return formatDuration(days);

  const isShifted = dateSystem === 1900 && isDisputedDay(days);
  if (isShifted && days >= falseLeapDay) return '1900-02-29';
  const date = new Date(epochs[dateSystem] + Math.round((isShifted ? days + 1 : days) * msPerDay));
  const year = date.getUTCFullYear();
  if (!(year >= 0 && year <= 9999)) return null;

  const text = date
    .toISOString()
    .replace('T', ' ')
    .replace(/(\.000)?Z$/, '');
  return kind === 'dateTime' ? text : text.replace(/ 00:00:00$/, '');
}

function formatDuration(days: number): string {
  const milliseconds = Math.round(days * msPerDay);
  const seconds = Math.floor(milliseconds / 1000);
  const parts = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60];
  const time = parts.map((part) => String(part).padStart(2, '0')).join(':');
  return milliseconds % 1000 === 0 ? time : `${time}.${String(milliseconds % 1000).padStart(3, '0')}`;
}
