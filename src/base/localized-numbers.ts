/*
 * Reads numbers as people and spreadsheets write them in any country. The import and the forms of the console both use this file, so it
 * must also run in a browser.
 */

type DecimalSign = 'point' | 'comma';

/**
 * The whole part of a number with thousands separators, which must all be the same. Groups have three digits; in India, all groups but
 * the last have two.
 */
const groupedDigits: Readonly<Record<DecimalSign, RegExp>> = {
  point: /^[1-9]\d{0,2}(?<gap>[,\s'’_])(?:(?:\d{2}\k<gap>)*|(?:\d{3}\k<gap>)*)\d{3}$/,
  comma: /^[1-9]\d{0,2}(?<gap>[.\s'’_])(?:\d{3}\k<gap>)*\d{3}$/,
};

/** Captures the whole part, the fraction and the exponent of a number without a sign. */
const numberParts: Readonly<Record<DecimalSign, RegExp>> = {
  point: /^([^.e]*)(?:\.(\d*))?(e[+-]?\d+)?$/i,
  comma: /^([^,e]*)(?:,(\d*))?(e[+-]?\d+)?$/i,
};

/** The longest text that is read as a number. No field has nearly as many digits. */
const maxLength = 400;

/** Returns the number as JavaScript writes it, with all its digits: `-1234.50` for `(1.234,50 €)`. Returns null for any other text. */
export function parseLocalizedNumber(text: string, decimalSign: DecimalSign): string | null {
  if (text.length > maxLength) return null;
  const isAlreadyPlain = decimalSign === 'point' && /^-?\d+\.\d+$/.test(text);
  if (isAlreadyPlain) return text;

  const { sign, amount } = splitSign(text);
  const [, whole = '', fraction = '', exponent = ''] = numberParts[decimalSign].exec(amount) ?? [];
  if (whole === '' && fraction === '') return null;

  const hasSeparators = /\D/.test(whole);
  if (hasSeparators) {
    // Thousands separators must form valid groups, and cannot be combined with an exponent.
    if (exponent !== '' || !groupedDigits[decimalSign].test(whole)) return null;
  }

  const wholeDigits = whole.replace(/\D/g, '') || '0';
  const decimals = fraction === '' ? '' : `.${fraction}`;
  return sign + wholeDigits + decimals + exponent;
}

/**
 * Separates the sign from the amount, and drops a currency symbol. Accountants write a negative amount as `(5)` or `5-`. In the price `5.-`,
 * however, the dash means "no cents" and is no sign. That dash stays in the amount, so the caller refuses the text.
 */
function splitSign(text: string): { sign: '' | '-'; amount: string } {
  const startsAndEndsWithDigit = /^\d(.*\d)?$/.test(text);
  if (startsAndEndsWithDigit) return { sign: '', amount: text };

  // A symbol between digits stays, and makes the text invalid: -12€50 is not -1250.
  const hasSymbolInside = /\d.*\p{Sc}.*\d/u.test(text);
  const withoutCurrency = hasSymbolInside ? text : text.replace(/\s*\p{Sc}\s*/u, '');
  // Replaces the minus sign of Unicode and the en dash with the ASCII hyphen.
  const signed = withoutCurrency.replace(/[−–]/g, '-');
  const negative = /^-(.+)$/.exec(signed) ?? /^\((.+)\)$/.exec(signed) ?? /^(.*\d)\s*-$/.exec(signed);
  if (negative === null) return { sign: '', amount: signed.replace(/^\+\s?/, '') };

  const [, amount = ''] = negative;
  return { sign: '-', amount: amount.trim() };
}

/** The distance in Unicode between a full-width character and its ASCII form. */
const fullWidthOffset = 0xfee0;

/** Replaces the full-width digits, letters and signs of East Asian keyboards by their ASCII forms. */
export function toHalfWidth(text: string): string {
  // A test takes a fraction of the time of a replacement that finds nothing.
  if (!/[\uff01-\uff5e]/.test(text)) return text;
  return text.replaceAll(/[\uff01-\uff5e]/g, (char) =>
    String.fromCharCode(char.charCodeAt(0) - fullWidthOffset),
  );
}
