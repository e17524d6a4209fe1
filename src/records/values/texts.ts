import type { FieldLimits } from './stored-value.js';

/*
 * Normalizes and validates strings. They are stored in one form: Unicode NFC, with \n as line break, and trimmed. The
 * gateway validates that form, but sends the original string, which the Tarantool nodes normalize (values/texts.lua).
 * The reason is that a retry must send the same request, even through a gateway of another version that normalizes differently.
 */

/** Matches printable ASCII without a space at either end. Such a string is already normalized. */
const trimmedAscii = /^[!-~](?:[ -~]*[!-~])?$/;
/** Matches all line breaks other than \n. Office programs use \v as a soft line break. */
const lineBreaks = /\r\n?|[\v\f\u0085\u2028\u2029]/g;
/** Matches strings without a visible character. U+2800 is the blank Braille pattern. */
const invisibleText = /^[\s\p{Default_Ignorable_Code_Point}\u2800]*$/u;
/** Includes the zero-width space, which is often pasted from web pages. */
const spaceCharacter = /[\s\u200b]/;

const normalizeEncoding = (text: string): string => text.replace(lineBreaks, '\n').normalize('NFC');

/** Returns a string in the form in which it is stored. The result is empty if no character is visible. */
export function normalizeText(text: string): string {
  if (trimmedAscii.test(text)) return text;
  const normalized = normalizeEncoding(text);
  if (invisibleText.test(normalized)) return '';

  let start = 0;
  let end = normalized.length;
  while (spaceCharacter.test(normalized.charAt(start))) start += 1;
  while (spaceCharacter.test(normalized.charAt(end - 1))) end -= 1;
  return normalized.slice(start, end);
}

/** Like `normalizeText`, but keeps leading and trailing whitespace. */
export function normalizeWithoutTrimming(text: string): string {
  const normalized = normalizeEncoding(text);
  return invisibleText.test(normalized) ? '' : normalized;
}

/**
 * Lists the forms in which a string can have been stored by writers that do not normalize, such as other programs.
 */
export function listStoredTextForms(text: string): readonly string[] {
  const normal = normalizeText(text);
  return [...new Set([text, normal, normal.normalize('NFD'), `${normal} `, ` ${normal}`])];
}

/**
 * Lists the Unicode encodings in which a substring can have been stored. Its leading and trailing spaces are
 * significant.
 */
export function listSubstringForms(part: string): readonly string[] {
  const composed = normalizeEncoding(part);
  return [...new Set([part, composed, composed.normalize('NFD')])];
}

const controlCharacter = /\p{Cc}/u;
const newlinesAndTabs = /[\n\t]/g;

/** Matches half of a surrogate pair, which UTF-8 cannot encode: a node would receive U+FFFD instead. */
export const loneSurrogate = /\p{Cs}/u;
const surrogateMessage = 'must not contain half of a surrogate pair';

const surrogatePairs = /[\uD800-\uDBFF][\uDC00-\uDFFF]/g;

/** Counts characters, not UTF-16 units. */
export function countCodePoints(text: string): number {
  const pairCount = text.match(surrogatePairs)?.length ?? 0;
  return text.length - pairCount;
}

/** Returns why a filter cannot have this text, or null. */
export const findSearchTextProblem = (text: string): string | null =>
  loneSurrogate.test(text) ? surrogateMessage : null;

/** Returns why a string cannot be stored, or null. The limits apply to its normalized form. */
export function findTextProblem(
  given: string,
  { min, max, isMultiline, keepsEnds }: FieldLimits,
): string | null {
  const minLength = min ?? 0;
  const maxLength = max ?? Infinity;
  // The fast path for most strings.
  if (given.length >= minLength && given.length <= maxLength && trimmedAscii.test(given)) return null;
  if (loneSurrogate.test(given)) return surrogateMessage;

  const text = keepsEnds ? normalizeWithoutTrimming(given) : normalizeText(given);
  const isBlank = text === '' && given !== '';
  if (isBlank && minLength > 0) return 'must not be blank';

  // A character has at most two UTF-16 units, so a string beyond twice the limit need not be counted.
  const length = text.length > 2 * maxLength ? Infinity : countCodePoints(text);
  if (length < minLength || length > maxLength) return describeLengthLimits(minLength, max);

  return findControlCharacterProblem(isMultiline ? text.replace(newlinesAndTabs, '') : text);
}

export const multilineAdvice = ': that needs a field with type: text';

/** Returns an error message about the first control character in a string, or null if it has no such character. */
function findControlCharacterProblem(text: string): string | null {
  const char = controlCharacter.exec(text)?.[0];
  if (char === undefined) return null;

  if (char === '\n' || char === '\t') {
    const name = char === '\n' ? 'a line break' : 'a tab';
    return `must not contain ${name}${multilineAdvice}`;
  }
  const code = char.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0');
  return `must not contain the control character U+${code}`;
}

/** Returns why a string cannot be stored in a field that does not normalize its values, or null. */
export function findVerbatimTextProblem(text: string, { min, max }: FieldLimits): string | null {
  if (loneSurrogate.test(text)) return surrogateMessage;
  const length = countCodePoints(text);
  if (length >= (min ?? 0) && length <= (max ?? Infinity)) return null;
  return describeLengthLimits(min, max);
}

function describeLengthLimits(min: number | null, max: number | null): string {
  if (min === max) return `must be ${min} characters long`;
  if (max === null) return `must be ${min} or more characters long`;
  return `must be ${min} to ${max} characters long`;
}
