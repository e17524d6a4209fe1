/*
 * The words of a text, for `search`. The nodes have the same rules in values/words.lua, which describes them. They name their
 * characters by ranges, so that the result does not depend on the version of ICU.
 */

/** From ranges of code points, such as '9-d 20'. */
const among = (ranges: string): RegExp =>
  new RegExp(`^[${ranges.replace(/\w+/g, '\\u{$&}').replaceAll(' ', '')}]`, 'u');

const ignored = among(
  'ad 300-36f 483-489 591-5bd 5bf 5c1-5c2 5c4-5c5 5c7 610-61a 61c 640 64b-65f 670 1ab0-1aff 1dc0-1dff 200c-200f ' +
    '202a-202e 2060-206f 20d0-20ff 3099-309a fe00-fe0f fe20-fe2f feff e0000-e0fff',
);
const separator = among(
  '1-2 80-bf d7 f7 2b9-2ff 374-375 384-385 55a-55f 589-58a 5be 5c0 5c3 5f3-5f4 600-60f 61b-61f 66a-66d 6d4 ' +
    '964-965 e3f e4f e5a-e5b f04-f14 104a-104b 1360-1368 1680 17d4-17d6 1800-180a 2000-2bff 2e00-2e7f 3000-3004 3008-3020 3030 ' +
    '30a0 30fb e000-f8ff fe10-fe6f ff5f-ff65 ffe0-ffff 1f000-1faff',
);
const unspaced = among(
  'e00-eff 1000-109f 1780-17ff 3005-3007 3040-312f 31f0-31ff 3400-9fff f900-faff ff66-ff9f 20000-3ffff',
);
const recent = among('1c89-1c8a 2c2f 2c5f a7ba-a7f6 10500-1dfff');
const wide = among('ff01-ff5e');

const plain: Readonly<Record<string, string>> = {
  æ: 'ae',
  œ: 'oe',
  ø: 'o',
  ł: 'l',
  đ: 'd',
  ð: 'd',
  ħ: 'h',
  ς: 'σ',
};
/** They enclose each character of a script without spaces, and are removed between neighbors. */
const [open, close] = ['\x01', '\x02'];
const special = new RegExp(`[${open}${close}\\P{ASCII}]`, 'gu');
/** Characters. More than a language has. */
const maxCached = 20_000;

function foldPart(char: string): string {
  if (ignored.test(char)) return '';
  if (separator.test(char)) return ' ';
  if (unspaced.test(char)) return open + char + close;
  if (wide.test(char)) return char.normalize('NFKC').toLowerCase();
  if (recent.test(char)) return char;
  // By way of the upper case, ß is ss, and ı is i.
  const lower = char.toLowerCase().toUpperCase().toLowerCase();
  return lower.replace(special, (letter) => plain[letter] ?? letter);
}

const foldedChars = new Map<string, string>();

function foldChar(char: string): string {
  const known = foldedChars.get(char);
  if (known !== undefined) return known;
  const folded = Array.from(recent.test(char) ? char : char.normalize('NFD'), foldPart).join('');
  if (foldedChars.size < maxCached) foldedChars.set(char, folded);
  return folded;
}

/** Without case and accents. */
function fold(text: string): string {
  const folded = text.replace(special, foldChar).replaceAll(close + open, '');
  return folded.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());
}

/** The words of a text, without case and accents. */
export const wordsOf = (text: string): readonly string[] => fold(text).match(/[a-z\d\P{ASCII}]+/gu) ?? [];

/** A text in the form that `searchFor` tests. It also has its words without their apostrophes. */
export function searchableOf(text: string): string {
  const joined = text.replace(/['’]/g, '');
  return ` ${wordsOf(joined === text ? text : `${text} ${joined}`).join(' ')} `;
}

/** Makes the test for all words of a search. A word at the very end is a prefix. Without a word, nothing matches. */
export function searchFor(text: string): (searchable: string) => boolean {
  const parts = wordsOf(text).map((word, at, { length }) => {
    if (unspaced.test(word)) return word;
    const isPrefix = at === length - 1 && fold(text).endsWith(word);
    return isPrefix ? ` ${word}` : ` ${word} `;
  });
  return (searchable) => parts.length > 0 && parts.every((part) => searchable.includes(part));
}
