/* What an export writes beside values, and an import reads back. */

/** The cell of a value that a rule hides. An import leaves the stored value alone. In JSON Lines, the key is omitted. */
export const hiddenMarker = '#HIDDEN';

/** Begins the last line of an export that has failed. In JSON Lines, it is the only key of that line. */
export const incompleteMarker = '#INCOMPLETE';

/**
 * What a spreadsheet would run (https://owasp.org/www-community/attacks/CSV_Injection), and the markers. Also after
 * apostrophes, so that escaping can be undone; other texts with an apostrophe, such as `'t Hooft`, stay as they are.
 */
const special = new RegExp(`^'*(?:[\\t\\r\\n]|\\s*[-=+@－＝＋＠]|${hiddenMarker}$|${incompleteMarker})`);

/** The CSV cell of a text. */
export const escapeText = (text: string): string => (special.test(text) ? `'${text}` : text);

/** The text of a CSV cell that is no marker. */
export const unescapeText = (cell: string): string =>
  cell.startsWith("'") && special.test(cell) ? cell.slice(1) : cell;
