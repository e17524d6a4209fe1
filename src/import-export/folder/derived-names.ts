import { createHash } from 'node:crypto';
import anyAscii from 'any-ascii';
import { parseDeclaration } from '../../records/declaration/declaration.js';
import { camelCase, snakeCase } from '../../records/model/names.js';

/*
 * Derives the names of spaces and fields from the names of files and columns, which can be any text. `adopt --files` declares
 * these names, and the import finds them again. So the names depend only on the text, not on the rows.
 */

/** Leaves room for a prefix or a suffix within the 60 characters of a name. */
const maxStemLength = 40;
const hashLength = 5;

const hashText = (text: string): string =>
  createHash('sha256').update(text.normalize('NFC')).digest('hex').slice(0, hashLength);

/** Latin letters that Unicode does not split into an ASCII letter and an accent. */
const asciiSpellings: ReadonlyMap<string, string> = new Map(
  Object.entries({ ß: 'ss', æ: 'ae', œ: 'oe', ø: 'o', ł: 'l', đ: 'd', ð: 'd', þ: 'th', ı: 'i' }),
);

/** Turns a text into the main part of a name. */
export type Naming = (text: string) => string;

function simplifyLatinLetters(text: string): string {
  const withoutAccents = text.normalize('NFKD').replaceAll(/[\p{M}'’]/gu, '');
  return snakeCase(withoutAccents).replaceAll(/\p{L}/gu, (letter) => asciiSpellings.get(letter) ?? letter);
}

const nonAsciiLetter = /(?![a-z])\p{L}/u;

/** Matches the places where a word can end without a space: before a capital letter, and around a Chinese character. */
const wordBoundaries = /(?<=[\p{Ll}\p{Lo}\p{Lm}])(?=\p{Lu})|(?=\p{sc=Han})|(?<=\p{sc=Han})/gu;

/** Matches the prefix of a unit such as `µg`. As a Greek letter, it would turn micrograms into `mg`. */
const microPrefix = /\u03BC(?=[a-zA-Z])/g;

function transliterate(text: string): string {
  const words = text.normalize('NFKC').replaceAll(microPrefix, 'u').replaceAll(wordBoundaries, ' ');
  // The library writes some letters as punctuation, which would split their word.
  return words.replaceAll(/[\p{L}\p{M}\p{N}]+/gu, (word) =>
    anyAscii(word).replaceAll(/\W/g, '').toLowerCase(),
  );
}

/** Returns `unit_price` for `UnitPrice` and `Unit price (€)`, and `data_rozhdeniya` for `Дата рождения`. */
export function toNameStem(text: string): string {
  if (!nonAsciiLetter.test(simplifyLatinLetters(text))) return toLatinStem(text);
  return toLatinStem(transliterate(text) || text);
}

/** Like `toNameStem`, but a hash of the text stands for the letters of other scripts. */
export function toLatinStem(text: string): string {
  const latin = simplifyLatinLetters(text);
  const words = latin.match(/[a-z\d]+/g) ?? [];
  const stem = words.join('_').slice(0, maxStemLength).replace(/_$/, '');

  const isIncomplete = nonAsciiLetter.test(latin) || (stem === '' && text !== '');
  if (!isIncomplete) return stem;

  const hash = hashText(text);
  // A name cannot begin with a digit, so a bare hash always gets the prefix `table_` or `column_`.
  return stem === '' ? `0${hash}` : `${stem}_${hash}`;
}

/** Tests names with the parser of declarations, which knows the reserved ones. */
function canDeclare(spaceName: string, fieldName: string): boolean {
  const space = { singular: 'row', plural: 'rows', fields: [{ name: fieldName, type: 'string' }] };
  return parseDeclaration({ [spaceName]: space }).problems.length === 0;
}

/** Matches the number in `01_customers`, which only sorts the files. */
const sortingPrefix = /^\d{1,3}_(?=[a-z])/;

/** `title` is the name of a file without its ending, or the name of a sheet. */
export function deriveSpaceName(title: string, toStem: Naming = toNameStem): string {
  const stem = toStem(title).replace(sortingPrefix, '');
  return canDeclare(stem, 'id') ? stem : `table_${stem || 0}`;
}

const symbolWords: Readonly<Record<string, string>> = { '€': 'eur', $: 'usd', '£': 'gbp', '%': 'percent' };

/** Returns the names that a header can have, each more specific than the last: `price`, `price_eur` and `price_4f1c2` for `Price (€)`. */
export function listHeaderStems(header: string): readonly [plain: string, spelled: string, hashed: string] {
  const stem = toNameStem(header);
  const spelledHeader = header.replaceAll(/[€$£%]/g, (symbol) => ` ${symbolWords[symbol]} `);
  return [stem, toNameStem(spelledHeader), `${stem}_${hashText(header)}`];
}

/** Returns the first name of a header that no other header can have. */
function chooseStem(header: string, headers: readonly string[]): string {
  const [plain, spelled, hashed] = listHeaderStems(header);
  if (header === '' || header === 'id') return header;

  const others = headers
    .filter((other) => other !== header)
    .map((other) => listHeaderStems(other).map(camelCase));
  if (others.some(([, otherSpelled]) => otherSpelled === camelCase(spelled))) return hashed;
  return others.some(([otherPlain]) => otherPlain === camelCase(plain)) ? spelled : plain;
}

/** Returns a different name for each header. Only equal headers (`price_2`) and missing headers (`column_3`) are numbered by position. */
export function deriveFieldNames(headers: readonly string[]): readonly string[] {
  const takenGraphqlNames = new Set<string>();
  return headers.map((header, index) => {
    const stem = chooseStem(header, headers);
    const wantedName = canDeclare('rows', stem) ? stem : `column_${stem || index + 1}`;

    let name = wantedName;
    for (let number = 2; takenGraphqlNames.has(camelCase(name)); number++) name = `${wantedName}_${number}`;
    takenGraphqlNames.add(camelCase(name));
    return name;
  });
}
