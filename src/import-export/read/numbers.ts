import type { Choice } from './row-file.js';

/** Groups have three digits; in India, all but the last have two. Spaces and apostrophes can separate them everywhere. */
const patterns = {
  point:
    /^(?=\.?\d)(\d*|[1-9]\d{0,2}([,\s'’])(?:(?:\d\d\2)*|(?:\d{3}\2)*)\d{3}(?!.*e))(?:\.(\d*))?(e[+-]?\d+)?$/i,
  comma: /^(?=,?\d)(\d*|[1-9]\d{0,2}([.\s'’])(?:\d{3}\2)*\d{3}(?!.*e))(?:,(\d*))?(e[+-]?\d+)?$/i,
};

/** Far beyond the digits of any field. */
const maxLength = 400;

/** The number as JavaScript writes it, with all its digits: `-1234.50` for `(1.234,50 €)`. Null if it is none. */
export function readNumber(text: string, decimal: Choice<'decimal'>): string | null {
  if (text.length > maxLength) return null;
  if (decimal === 'point' && /^-?\d+\.\d+$/.test(text)) return text;
  const [sign, digits] = /^\d(.*\d)?$/.test(text) ? ['', text] : splitSign(text);
  const [number, whole = '', , fraction, exponent = ''] = patterns[decimal].exec(digits) ?? [];
  if (number === undefined) return null;
  return `${sign}${whole.replace(/\D/g, '') || '0'}${fraction ? `.${fraction}` : ''}${exponent}`;
}

/** Accountants write a negative amount in parentheses, or with the minus behind it. */
function splitSign(text: string): readonly [sign: string, digits: string] {
  const bare = text.replace(/\s*\p{Sc}\s*/u, '').replace(/[−–]/g, '-');
  const negative = /^-(.+)$/.exec(bare) ?? /^\((.+)\)$/.exec(bare) ?? /^(.+)-$/.exec(bare);
  return negative === null ? ['', bare.replace(/^\+/, '')] : ['-', negative[1]?.trim() ?? ''];
}
