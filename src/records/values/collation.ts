import { binarySearch } from '../../base/binary-search.js';
import type { TextSearch } from './stored-value.js';

/*
 * How texts are compared and searched: by their bytes, or by the collation `unicode_ci`, which ignores case and accents.
 * Tarantool and Node.js both take that from ICU. The nodes have the same rules in values/collation.lua.
 */

/** The order of UTF-8, which differs from that of JavaScript beyond U+FFFF. */
export function compareBytes(a: string, b: string): number {
  if (a === b) return 0;
  let at = 0;
  while (a[at] === b[at]) at += 1;
  return (a.codePointAt(at) ?? -1) - (b.codePointAt(at) ?? -1);
}

/** Created on first use, which takes milliseconds. English has no rules of its own. */
let collator: Intl.Collator | undefined;

export const compareCollated = (a: string, b: string): number =>
  (collator ??= new Intl.Collator('en', { sensitivity: 'base' })).compare(a, b);

/** The usual Latin, Greek and Cyrillic letters. All versions of ICU compare these, and ASCII, alike. */
const portableLetters = 'A-Za-zÀ-ÖØ-öø-ľŁ-ňŌ-žΆΈ-ΊΌΎ-ΡΣ-ώЀ-џ';

export const isPortable = new RegExp(`^[ -~${portableLetters}]*$`);

const eachPortableLetter = new RegExp(`[${portableLetters}]`, 'g');

export const removePortableLetters = (text: string): string => text.replace(eachPortableLetter, '');

/** Greater than the texts that start with the prefix: ICU sorts U+FFFF last for this purpose. */
export const endOfPrefix = (prefix: string): string => `${prefix}\uffff`;

export const startsWith = (text: string, prefix: string): boolean =>
  compareCollated(text, prefix) >= 0 && compareCollated(text, endOfPrefix(prefix)) < 0;

const startAlike = (a: string, b: string): boolean => startsWith(a, b) || startsWith(b, a);

const isAscii = /^[ -~]*$/;

/** A text contains a part if it starts with it from one of its characters on. */
function contains(part: string): (text: string) => boolean {
  if (compareCollated(part, '') === 0) return () => true;
  const lowerPart = isAscii.test(part) ? part.toLowerCase() : null;
  // Two characters can count as one letter, as и and a breve do.
  const [initial = ''] = part.normalize('NFD');
  const canStart = (char: string): boolean =>
    (startAlike(char, part) || compareCollated(char, initial) === 0) && compareCollated(char, '') !== 0;
  return (text) => {
    if (lowerPart !== null && isAscii.test(text)) return text.toLowerCase().includes(lowerPart);
    const chars = Array.from(text);
    const starts = new Set([...new Set(chars)].filter(canStart));
    // Each comparison copies its texts, so a short piece goes first.
    const isAt = (at: number): boolean =>
      startAlike(chars.slice(at, at + 2 * part.length + 8).join(''), part) &&
      startsWith(chars.slice(at).join(''), part);
    return chars.some((char, at) => starts.has(char) && isAt(at));
  };
}

export const exactSearch: TextSearch = {
  startsWith: (prefix) => (text) => text.startsWith(prefix),
  contains: (part) => (text) => text.includes(part),
};

/**
 * Filters also ignore differences that ICU keeps. The upper case of ı is I, and that of ᾳ is ΑΙ. Keyboards choose the
 * apostrophe, and only newer versions of ICU take them as equal.
 */
const fold = (text: string): string =>
  text.replace(/[ı\u1f80-\u1ffc]|\u0345/g, (char) => char.toUpperCase()).replace(/[‘’]/g, "'");

const withFolded = (text: string): readonly string[] => [...new Set([text, fold(text)])];

export const isEqualCollated = (a: string, b: string): boolean =>
  withFolded(a).some((one) => withFolded(b).some((other) => compareCollated(one, other) === 0));

/** The inverse of `fold` for letters: splits a text, and lists what a stored one can have in place of each piece. */
export const piecesOf = (text: string): readonly (readonly string[])[] =>
  text
    .toUpperCase()
    .normalize('NFD')
    .split(/(I|(?<=[ΑΗΩ]\p{M}*)Ι)/u)
    .map((piece, at) => (at % 2 === 0 ? [piece] : [piece, piece === 'I' ? 'ı' : '']));

/**
 * The characters that ICU joins with the end of a prefix, and sorts elsewhere: Thai เ goes behind the next consonant, and и
 * with a breve is й. Except for the breve, they are in the same block of 256 code points.
 */
export function continuationsOf(prefix: string): readonly string[] {
  const tail = /.?\P{ASCII}$/u.exec(prefix)?.[0] ?? '';
  const last = Array.from(tail).at(-1)?.codePointAt(0);
  if (last === undefined) return [];
  const block = Array.from({ length: 256 }, (_, at) => String.fromCodePoint(last - (last % 256) + at));
  const found = [...block, '\u0306'].filter((char) => char !== '\uffff' && !startsWith(tail + char, tail));
  // A vowel sign of Kannada or Sinhala can have three parts. The dozens of consonants are final.
  if (found.length > 3) return found;
  return found.flatMap((char) => [char, ...continuationsOf(tail + char).map((more) => char + more)]);
}

/** Extends a search to folded texts, and to those that continue the part with a character that ICU joins with it. */
const tolerant = (search: TextSearch['contains']) => (given: string) => {
  const tests = withFolded(given).flatMap((part) =>
    ['', ...continuationsOf(part)].map((char) => ({ char, holds: search(part + char) })),
  );
  return (text: string) =>
    withFolded(text).some((form) => tests.some(({ char, holds }) => form.includes(char) && holds(form)));
};

export const collatedSearch: TextSearch = {
  startsWith: tolerant((prefix) => (text) => startsWith(text, prefix)),
  contains: tolerant(contains),
};

/** Makes a function that returns, for each text, the first equal one that it was given. JavaScript has no sort keys. */
export function firstSpellings(): (text: string) => string {
  const sorted: string[] = [];
  return (text) => {
    const position = binarySearch(
      0,
      sorted.length,
      (index) => compareCollated(text, sorted[index] ?? '') <= 0,
    );
    const known = sorted[position];
    if (known !== undefined && compareCollated(text, known) === 0) return known;
    sorted.splice(position, 0, text);
    return text;
  };
}
