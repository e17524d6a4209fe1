import type { TypeName } from '../../records/values/field-types.js';

/*
 * Rewrites the regional spellings of spreadsheets into spellings that the parsers know. Only a cell that its parser has refused is
 * rewritten, so a rule costs ordinary cells nothing, and cannot change their values.
 */

type Rule = readonly [pattern: RegExp, replacement: string];

const currencyWords = [
  ...Intl.supportedValuesOf('currency'),
  ...String.raw`[A-Z]{1,2}\$ zł Kč kr Ft lei Fr Rp RM Rs TL руб грн лв 円 元 원`.split(' '),
];

/** Matches a currency: a symbol such as `€`, a code such as `CHF`, or an abbreviation such as `zł`. */
export const currencyPattern = new RegExp(
  String.raw`(?<!\p{L})(?:${currencyWords.join('|')})(?!\p{L})\.?|\p{Sc}`,
  'u',
);

const directionMarks: Rule = [/[\u061C\u200E\u200F]/g, ''];

const numberRules: readonly Rule[] = [
  directionMarks,
  [currencyPattern, '¤'],
  // An accounting format shows zero as a dash beside its currency.
  [/^(¤\s*-|-\s*¤)$/, '0'],
];

const dateRules: readonly Rule[] = [
  directionMarks,
  [/^(\d{4})[年년] ?(\d\d?)[月월] ?(\d\d?)[日일]/, '$1-$2-$3'],
  [/(?<=\d{4}) ?г\./, ''],
  [/ (?:午前|上午|오전) ?([\d:]+)$/, ' $1 AM'],
  [/ (?:午後|下午|오후) ?([\d:]+)$/, ' $1 PM'],
  [/([ap])\.\sm\.$/, '$1m'],
  // Finnish and Danish times have points, as in `24.3.2025 klo 13.05.00`.
  [/(?<=[./-]\d{4}) (?:klo )?(\d\d?)\.(?=\d\d(\.\d\d)?$)/, ' $1:'],
  [/( \d\d?:\d\d)\.(\d\d)$/, '$1:$2'],
  // PostgreSQL's date style "Postgres" has the year behind the time.
  [/( \d\d:\d\d:[\d.]+)( \d{4})\b/, '$2$1'],
];

const rulesByType: Readonly<Partial<Record<TypeName, readonly Rule[]>>> = {
  unsigned: numberRules,
  integer: numberRules,
  number: numberRules,
  double: numberRules,
  decimal: numberRules,
  date: dateRules,
  datetime: dateRules,
  // PostgreSQL's `encode` breaks Base64 into lines.
  varbinary: [[/\r?\n/g, '']],
};

/** Returns the text unchanged if no rule applies. */
export function respell(text: string, type: TypeName): string {
  let respelled = text;
  for (const [pattern, replacement] of rulesByType[type] ?? [])
    respelled = respelled.replace(pattern, replacement);
  return respelled.trim();
}
