/* The special cells that an export writes and an import recognizes, and the escaping that keeps ordinary strings apart from them. */

/** Stands in CSV for a value that the caller may not read. An import keeps the stored value. In JSON Lines, the key is omitted. */
export const hiddenMarker = '#HIDDEN';

/** Begins the last line of an export that has failed. In JSON Lines, it is the only key of that line. */
export const incompleteMarker = '#INCOMPLETE';

/** The prefixes of a cell that a spreadsheet would run as a formula: https://owasp.org/www-community/attacks/CSV_Injection */
const formulaStart = '[\\t\\r\\n]|\\s*[-=+@－＝＋＠]';

/**
 * Matches a formula or a marker, also after leading apostrophes. So the string `'=1` is escaped as `''=1`, and cannot be confused with
 * the escaped form of `=1`. Other strings that begin with an apostrophe, such as `'t Hooft`, do not match.
 */
const needsEscaping = new RegExp(`^'*(?:${formulaStart}|${hiddenMarker}$|${incompleteMarker})`);

/** Returns the CSV cell for a string: with an apostrophe in front if the string looks like a formula or a marker. */
export const escapeText = (text: string): string => (needsEscaping.test(text) ? `'${text}` : text);

const looksLikeMarker = new RegExp(`^'*(?:${hiddenMarker}$|${incompleteMarker})`);

/** Returns the cell of a workbook for a string. Such a cell has a type and is never run, so only a marker needs the apostrophe. */
export const escapeMarker = (text: string): string => (looksLikeMarker.test(text) ? `'${text}` : text);

/** Removes the apostrophe that `escapeMarker` has added, if any. */
export const unescapeMarker = (cell: string): string =>
  cell.startsWith("'") && looksLikeMarker.test(cell) ? cell.slice(1) : cell;

/** Removes the apostrophe that `escapeText` has added, if any. */
export const unescapeText = (cell: string): string =>
  cell.startsWith("'") && needsEscaping.test(cell) ? cell.slice(1) : cell;
