import type { Limits } from './stored-value.js';

/*
 * Texts are stored in one form: Unicode NFC, with \n as line break, and trimmed. The nodes normalize them (values/texts.lua), so
 * that gateways of all versions send the same request for a retry. The gateway only checks the normalized text.
 */

/** Matches texts that need no conversion. */
const isPlain = /^[!-~](?:[ -~]*[!-~])?$/;
// \v is a soft line break of Office programs.
const lineBreaks = /\r\n?|[\v\f\u0085\u2028\u2029]/g;
const isInvisible = /^[\s\p{Default_Ignorable_Code_Point}\u2800]*$/u;
// Includes the zero-width space, which is often pasted from web pages.
const isSpace = /[\s\u200b]/;

const toNfc = (text: string): string => text.replace(lineBreaks, '\n').normalize('NFC');

/** The text as it is stored. Empty without a visible character. */
export function normalText(text: string): string {
  if (isPlain.test(text)) return text;
  const settled = toNfc(text);
  if (isInvisible.test(settled)) return '';
  let [start, end] = [0, settled.length];
  while (isSpace.test(settled.charAt(start))) start += 1;
  while (isSpace.test(settled.charAt(end - 1))) end -= 1;
  return settled.slice(start, end);
}

/** The same for a field that keeps the ends of its texts. */
export function untrimmedText(text: string): string {
  const settled = toNfc(text);
  return isInvisible.test(settled) ? '' : settled;
}

/** The forms in which other programs and version 0.3 can have stored a text. */
export function formsOfText(text: string): readonly string[] {
  const normal = normalText(text);
  return [...new Set([text, normal, normal.normalize('NFD'), `${normal} `, ` ${normal}`])];
}

/** The same for a part of a text, whose spaces count. */
export const formsOfPart = (part: string): readonly string[] => [
  ...new Set([part, toNfc(part), toNfc(part).normalize('NFD')]),
];

const control = /\p{Cc}/u;
const allowedInLines = /[\n\t]/g;

/** UTF-8 cannot encode it: a node would receive U+FFFD. */
export const loneSurrogate = /\p{Cs}/u;
const surrogateRule = 'must not contain half of a surrogate pair';

/** Counts characters, not UTF-16 units. */
export const lengthOf = (text: string): number =>
  text.length - (text.match(/[\uD800-\uDBFF][\uDC00-\uDFFF]/g)?.length ?? 0);

/** Returns why a filter cannot have this text, or null. */
export const problemWithSearchText = (text: string): string | null =>
  loneSurrogate.test(text) ? surrogateRule : null;

/** Returns why a text cannot be stored, or null. */
export function problemWithText(given: string, { min, max, isMultiline, keepsEnds }: Limits): string | null {
  const [shortest, longest] = [min ?? 0, max ?? Infinity];
  if (given.length >= shortest && given.length <= longest && isPlain.test(given)) return null;
  if (loneSurrogate.test(given)) return surrogateRule;
  const text = keepsEnds ? untrimmedText(given) : normalText(given);
  if (text === '' && given !== '' && shortest > 0) return 'must not be blank';
  // A character has two UTF-16 units at most.
  const length = text.length > 2 * longest ? Infinity : lengthOf(text);
  if (length < shortest || length > longest) return lengthRule(shortest, max);
  const [char] = control.exec(isMultiline ? text.replace(allowedInLines, '') : text) ?? [];
  if (char === undefined) return null;
  if (char !== '\n' && char !== '\t') {
    const code = char.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0');
    return `must not contain the control character U+${code}`;
  }
  const name = char === '\n' ? 'a line break' : 'a tab';
  return `must not contain ${name}: that needs a field with multiline: true`;
}

/** The same for a text that is stored as it is given. */
export function problemWithVerbatimText(text: string, { min, max }: Limits): string | null {
  if (loneSurrogate.test(text)) return surrogateRule;
  const length = lengthOf(text);
  if (length >= (min ?? 0) && length <= (max ?? Infinity)) return null;
  return lengthRule(min, max);
}

function lengthRule(min: number | null, max: number | null): string {
  const upTo = max === null ? ' or more' : ` to ${max}`;
  return `must be ${min}${min === max ? '' : upTo} characters long`;
}
