import { binarySearch } from '../../base/binary-search.js';
import type { TextSearch } from './stored-value.js';

/*
 * Compares and searches strings: by their bytes, or by the collation `unicode_ci`, which ignores case and accents.
 * Tarantool and Node.js both take that collation from the library ICU, possibly in different versions. The Tarantool
 * nodes have the same rules in values/collation.lua.
 */

/** Compares strings by their UTF-8 bytes. JavaScript's own order differs from this one beyond U+FFFF. */
export function compareBytes(a: string, b: string): number {
  if (a === b) return 0;
  let index = 0;
  while (a[index] === b[index]) index += 1;
  // A string that ends here has no code point, and sorts first.
  return (a.codePointAt(index) ?? -1) - (b.codePointAt(index) ?? -1);
}

/** Created on first use, because that takes milliseconds. */
let collator: Intl.Collator | undefined;

/** Compares strings, ignoring case and accents. */
export function compareCollated(a: string, b: string): number {
  // English adds no language-specific rules to the default order of ICU.
  collator ??= new Intl.Collator('en', { sensitivity: 'base' });
  return collator.compare(a, b);
}

/** The usual Latin, Greek and Cyrillic letters. All versions of ICU compare these, and ASCII, alike. */
const portableLetters = 'A-Za-zÀ-ÖØ-öø-ľŁ-ňŌ-žΆΈ-ΊΌΎ-ΡΣ-ώЀ-џ';

/** Matches strings that consist only of printable ASCII and `portableLetters`. */
export const portableTextPattern = new RegExp(`^[ -~${portableLetters}]*$`);

/** Returns a string that sorts after all strings with this prefix. ICU sorts U+FFFF last for this purpose. */
export const getPrefixUpperBound = (prefix: string): string => `${prefix}\uffff`;

/** True if the text starts with the prefix, ignoring case and accents. */
export const startsWithCollated = (text: string, prefix: string): boolean =>
  compareCollated(text, prefix) >= 0 && compareCollated(text, getPrefixUpperBound(prefix)) < 0;

const isEitherPrefix = (a: string, b: string): boolean =>
  startsWithCollated(a, b) || startsWithCollated(b, a);

/** True if the collation treats the string as empty, as it does a lone accent. */
const isIgnorable = (text: string): boolean => compareCollated(text, '') === 0;

/** Matches the portable start of a string. It leaves out a letter before a combining mark, because the two can be another letter. */
const portableStart = new RegExp(`^[ -~${portableLetters}]*(?!\\p{M})`, 'u');

/** Like `compareCollated`, but returns null if the result depends on characters that versions of ICU can sort differently. */
export function compareIfPortable(a: string, b: string): number | null {
  if (a === b) return 0;
  const startOfA = portableStart.exec(a)?.[0] ?? '';
  const startOfB = portableStart.exec(b)?.[0] ?? '';
  const areWhole = startOfA === a && startOfB === b;
  return areWhole || !isEitherPrefix(startOfA, startOfB) ? compareCollated(startOfA, startOfB) : null;
}

const printableAscii = /^[ -~]*$/;

/** True if `part` occurs in `chars` at the index `start`, ignoring case and accents. */
function occursAt(part: string, chars: readonly string[], start: number): boolean {
  // Each comparison copies its strings, so a short sample rules out most positions before the whole rest is compared.
  // The sample is longer than the part, to leave room for accents that are separate characters.
  const sampleLength = 2 * part.length + 8;
  const sample = chars.slice(start, start + sampleLength).join('');
  if (!isEitherPrefix(sample, part)) return false;

  return startsWithCollated(chars.slice(start).join(''), part);
}

/** Returns a function that tests whether a string contains `part`, ignoring case and accents. */
function createContainsTest(part: string): (text: string) => boolean {
  if (isIgnorable(part)) return () => true;

  const lowerAsciiPart = printableAscii.test(part) ? part.toLowerCase() : null;
  // A string can spell the first letter of the part with two characters, such as и and a breve for й.
  const [firstBaseLetter = ''] = part.normalize('NFD');
  const canStartPart = (char: string): boolean => {
    const matchesStart = isEitherPrefix(char, part) || compareCollated(char, firstBaseLetter) === 0;
    return matchesStart && !isIgnorable(char);
  };

  return (text) => {
    if (lowerAsciiPart !== null && printableAscii.test(text))
      return text.toLowerCase().includes(lowerAsciiPart);

    const chars = Array.from(text);
    const distinctChars = [...new Set(chars)];
    const startChars = new Set(distinctChars.filter(canStartPart));
    return chars.some((char, index) => startChars.has(char) && occursAt(part, chars, index));
  };
}

export const exactSearch: TextSearch = {
  startsWith: (prefix) => (text) => text.startsWith(prefix),
  contains: (part) => (text) => text.includes(part),
};

/** Matches the dotless ı, the block of Greek letters with an iota subscript (ᾳ), and that subscript alone. */
const lettersToUpperCase = /[ı\u1f80-\u1ffc]|\u0345/g;

/**
 * Removes differences that ICU keeps, but that filters ignore: ı becomes its upper case I, and ᾳ becomes ΑΙ. Curly
 * apostrophes become straight, because the keyboard chooses between them, and only newer versions of ICU treat them as
 * equal.
 */
const fold = (text: string): string =>
  text.replace(lettersToUpperCase, (char) => char.toUpperCase()).replace(/[‘’]/g, "'");

const listOriginalAndFolded = (text: string): readonly string[] => [...new Set([text, fold(text)])];

/** True if the collation treats the strings as equal, either as they are or after `fold`. */
export const isEqualCollated = (a: string, b: string): boolean =>
  listOriginalAndFolded(a).some((formA) =>
    listOriginalAndFolded(b).some((formB) => compareCollated(formA, formB) === 0),
  );

/** Captures a letter that `fold` can have produced: a Latin I, or a Greek iota after Α, Η or Ω and their accents. */
const foldedLetter = /(I|(?<=[ΑΗΩ]\p{M}*)Ι)/u;

/**
 * Inverts `fold` for letters. Splits a string into pieces, and lists the spellings that a stored string can have for each
 * piece: `kit` -> `[['K'], ['I', 'ı'], ['T']]`.
 */
export function splitIntoSpellingVariants(text: string): readonly (readonly string[])[] {
  const pieces = text.toUpperCase().normalize('NFD').split(foldedLetter);
  return pieces.map((piece, index) => {
    // `split` puts the captured letters at the odd indexes.
    if (index % 2 === 0) return [piece];
    // A captured iota was an iota subscript before `fold`. The collation ignores that subscript, so the empty string matches it.
    const unfolded = piece === 'I' ? 'ı' : '';
    return [piece, unfolded];
  });
}

const combiningBreve = '\u0306';
const blockSize = 256;
/** Matches the last two characters of a string, or its only one, if the last is not ASCII. */
const nonAsciiTail = /.?\P{ASCII}$/u;
/**
 * At most this many different characters can continue a vowel sign. If more characters join a prefix, they are consonants, as after
 * Thai เ, and no further character joins after them.
 */
const maxVowelContinuations = 3;

/** Lists the aligned block of `blockSize` characters that contains a code point. */
function listCharsInBlock(codePoint: number): readonly string[] {
  const blockStart = codePoint - (codePoint % blockSize);
  return Array.from({ length: blockSize }, (_, offset) => String.fromCodePoint(blockStart + offset));
}

/**
 * Returns the suffixes that ICU joins with the end of a prefix into one unit that sorts elsewhere, so that a plain
 * prefix search misses them. For example, и followed by a breve is й, and Thai เ sorts after the consonant that follows
 * it.
 */
export function findJoiningSuffixes(prefix: string): readonly string[] {
  const tail = nonAsciiTail.exec(prefix)?.[0] ?? '';
  const lastCodePoint = Array.from(tail).at(-1)?.codePointAt(0);
  if (lastCodePoint === undefined) return [];

  // Except for the breve, characters only join others of their own block.
  const candidates = [...listCharsInBlock(lastCodePoint), combiningBreve];
  const joiningChars = candidates.filter(
    (char) => char !== '\uffff' && !startsWithCollated(tail + char, tail),
  );
  if (joiningChars.length > maxVowelContinuations) return joiningChars;

  // A vowel sign of Kannada or Sinhala can have three parts, so a further character can join.
  return joiningChars.flatMap((char) => {
    const longerSuffixes = findJoiningSuffixes(tail + char).map((rest) => char + rest);
    return [char, ...longerSuffixes];
  });
}

/**
 * Like `createTest(part)`, but the test also passes if the strings match only after `fold`, or if the text continues
 * the part with a suffix that ICU joins with it.
 */
function createTolerantTest(part: string, createTest: TextSearch['contains']): (text: string) => boolean {
  const variants = listOriginalAndFolded(part).flatMap((form) => {
    const suffixes = ['', ...findJoiningSuffixes(form)];
    return suffixes.map((suffix) => ({ suffix, matches: createTest(form + suffix) }));
  });
  const matchesAnyVariant = (text: string): boolean =>
    variants.some(({ suffix, matches }) => text.includes(suffix) && matches(text));

  return (text) => listOriginalAndFolded(text).some(matchesAnyVariant);
}

function createPrefixTest(prefix: string): (text: string) => boolean {
  return (text) => startsWithCollated(text, prefix);
}

/** Searches strings, ignoring case and accents. */
export const collatedSearch: TextSearch = {
  startsWith: (prefix) => createTolerantTest(prefix, createPrefixTest),
  contains: (part) => createTolerantTest(part, createContainsTest),
};

/**
 * Returns a function that maps all strings that are equal in the collation to the first spelling it has seen: after
 * `Ann`, it returns `Ann` for `ANN`. The results can be keys of a Map, in place of the ICU sort keys that JavaScript
 * lacks.
 */
export function createSpellingUnifier(): (text: string) => string {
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

/** Matches the characters that some version of ICU, or `fold`, can equate with other characters than this process does. */
const unsteadyChar = /[\p{Cn}Ŀŀŉ\u1f80-\u1ffc\u{1d6a4}]|\u0345/u;

/**
 * Like `createSpellingUnifier`, but strings with different results also differ in the filters and indexes of a node. The result is null
 * if only a node can tell.
 */
export function createCoarseUnifier(): (text: string) => string | null {
  const unifySpelling = createSpellingUnifier();
  return (text) => (unsteadyChar.test(text) ? null : unifySpelling(fold(text)));
}
