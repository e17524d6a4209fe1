import { createHash } from 'node:crypto';
import { parseDeclaration } from '../../records/declaration/declaration.js';
import { camelCase, snakeCase } from '../../records/model/names.js';

/*
 * Derives the names of spaces and fields from the names of files and columns, which can be any text. `adopt --files` declares
 * these names, and the import of a folder finds them again. So the names depend only on the text, not on the rows.
 */

/** Leaves room for a prefix or a suffix within the 60 characters of a name. */
const maxStemLength = 48;

/** Latin letters that Unicode does not split into an ASCII letter and an accent. */
const asciiSpellings: ReadonlyMap<string, string> = new Map(
  Object.entries({ ß: 'ss', æ: 'ae', œ: 'oe', ø: 'o', ł: 'l', đ: 'd', ð: 'd', þ: 'th', ı: 'i' }),
);

/** Returns `unit_price` for `UnitPrice` and `Unit price (€)`, and the empty string for a text without ASCII letters and digits. */
function toStem(text: string): string {
  const withoutAccents = text.normalize('NFKD').replaceAll(/[\p{M}'’]/gu, '');
  const ascii = snakeCase(withoutAccents).replaceAll(
    /\p{L}/gu,
    (letter) => asciiSpellings.get(letter) ?? letter,
  );
  const words = ascii.match(/[a-z\d]+/g) ?? [];
  return words.join('_').slice(0, maxStemLength).replace(/_$/, '');
}

/** Tests names with the parser of declarations, which knows the reserved ones. */
function canDeclare(spaceName: string, fieldName: string): boolean {
  const space = { singular: 'row', plural: 'rows', fields: [{ name: fieldName, type: 'string' }] };
  return parseDeclaration({ [spaceName]: space }).problems.length === 0;
}

/** Matches the number in `01_customers`, which only sorts the files. */
const sortingPrefix = /^\d{1,3}_(?=[a-z])/;

/** `title` is the name of a file without its ending, or the name of a sheet. */
export function deriveSpaceName(title: string): string {
  const stem = toStem(title).replace(sortingPrefix, '');
  if (canDeclare(stem, 'id')) return stem;
  if (stem !== '') return `table_${stem}`;

  const hash = createHash('sha256').update(title.normalize('NFC')).digest('hex');
  return `table_${hash.slice(0, 6)}`;
}

/** Returns a different name for each header. A column whose header gives no name is named after its position: `column_3`. */
export function deriveFieldNames(headers: readonly string[]): readonly string[] {
  const takenGraphqlNames = new Set<string>();
  return headers.map((header, index) => {
    const stem = toStem(header);
    const wantedName = canDeclare('rows', stem) ? stem : `column_${stem || index + 1}`;

    let name = wantedName;
    for (let number = 2; takenGraphqlNames.has(camelCase(name)); number++) name = `${wantedName}_${number}`;
    takenGraphqlNames.add(camelCase(name));
    return name;
  });
}
