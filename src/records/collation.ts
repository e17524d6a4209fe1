import type { TextSearch } from './stored-value.js';

/*
 * How texts are compared and searched: by their bytes, or by the collation `unicode_ci`, which ignores case and accents.
 * Tarantool and Node.js both take that from ICU. The nodes have the same rules in records/collation.lua.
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

/** Greater than the texts that start with the prefix: ICU sorts U+FFFF last for this purpose. */
export const endOfPrefix = (prefix: string): string => `${prefix}\uffff`;

const startsWith = (text: string, prefix: string): boolean =>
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

export const collatedSearch: TextSearch = {
  startsWith: (prefix) => (text) => startsWith(text, prefix),
  contains,
};

/** Makes a function that returns, for each text, the first equal one that it was given. JavaScript has no sort keys. */
export function firstSpellings(): (text: string) => string {
  const sorted: string[] = [];
  return (text) => {
    let [low, high] = [0, sorted.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      const known = sorted[middle] ?? '';
      const difference = compareCollated(text, known);
      if (difference === 0) return known;
      [low, high] = difference < 0 ? [low, middle] : [middle + 1, high];
    }
    sorted.splice(low, 0, text);
    return text;
  };
}
