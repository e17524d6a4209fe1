/* Decides what Enter and a closing bracket do in the GraphQL editors, so that a query comes out as it was typed. */

export interface EditorText {
  readonly text: string;
  /** The offset of the cursor. */
  readonly cursor: number;
}

export interface TextRange {
  readonly start: number;
  readonly end: number;
}

const openingByClosing: Readonly<Record<string, string>> = { '}': '{', ')': '(', ']': '[' };
const stringsAndComments = /"""[^]*?(?:"""|$)|"(?:\\.|[^"\\\n])*"?|#.*/g;

/** True if the word before the cursor is the start of a hint, and is no hint itself. */
export function isNameUnfinished({ text, cursor }: EditorText, hints: readonly string[]): boolean {
  const word = /\b\w+$/.exec(text.slice(0, cursor))?.[0];
  if (word === undefined) return false;

  const names = hints.map((hint) => /\w+/.exec(hint)?.[0] ?? '');
  if (names.includes(word)) return false;
  return names.some((name) => name.toLowerCase().startsWith(word.toLowerCase()));
}

/**
 * If the key is a closing bracket that already follows the cursor, returns the white space to remove, so that this bracket moves to the
 * cursor's line. Returns null if the key must be inserted.
 */
export function findGapToBracket({ text, cursor }: EditorText, key: string): TextRange | null {
  const opening = openingByClosing[key];
  if (opening === undefined) return null;

  const before = text.slice(0, cursor);
  const rest = text.slice(cursor).trimStart();
  const isInCode = keepCode(before + key) === keepCode(before) + key;
  if (!isInCode || !rest.startsWith(key)) return null;

  const code = keepCode(text);
  const isBracketMissing = code.split(opening).length > code.split(key).length;
  if (isBracketMissing) return null;

  const bracket = text.length - rest.length;
  const lineStart = before.lastIndexOf('\n') + 1;
  const isLineBlank = before.slice(lineStart).trim() === '';
  // Removes whole lines, so that the bracket keeps its indentation.
  if (isLineBlank) return { start: lineStart, end: text.lastIndexOf('\n', bracket) + 1 };
  return { start: cursor, end: bracket };
}

const keepCode = (text: string): string => text.replaceAll(stringsAndComments, '');
