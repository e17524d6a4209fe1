/* Finds the parts of a JSON text without parsing it. The text must come from `JSON.stringify`: valid, and without white space. */

const quote = 0x22;
const comma = 0x2c;
const backslash = 0x5c;
const openBracket = 0x5b;
const closeBracket = 0x5d;
const openBrace = 0x7b;
const closeBrace = 0x7d;

/** Returns the position after the string that begins at `start`. */
export function findStringEnd(text: string, start: number): number {
  let end = text.indexOf('"', start + 1);
  while (isEscaped(text, end)) end = text.indexOf('"', end + 1);
  return end === -1 ? text.length : end + 1;
}

function isEscaped(text: string, position: number): boolean {
  let backslashes = 0;
  while (text.charCodeAt(position - backslashes - 1) === backslash) backslashes += 1;
  return backslashes % 2 === 1;
}

/** Returns the position after the value that begins at `start`. */
export function findValueEnd(text: string, start: number): number {
  let depth = 0;
  let position = start;
  while (position < text.length) {
    const code = text.charCodeAt(position);
    if (code === quote) {
      position = findStringEnd(text, position);
      continue;
    }

    if (code === openBrace || code === openBracket) {
      depth += 1;
    } else if (code === closeBrace || code === closeBracket) {
      if (depth === 0) break;
      depth -= 1;
    } else if (code === comma && depth === 0) {
      break;
    }
    position += 1;
  }
  return position;
}

/** A list in a JSON text. */
export interface ListText {
  readonly items: readonly string[];
  /** The position after the list. */
  readonly end: number;
}

/** Splits the list that begins at `start`. `readItem` returns the item at a position. */
export function splitList(text: string, start: number, readItem = readValue): ListText {
  const items: string[] = [];
  if (text.charCodeAt(start + 1) === closeBracket) return { items, end: start + 2 };

  let end = start;
  do {
    const item = readItem(text, end + 1);
    items.push(item);
    end += 1 + item.length;
  } while (text.charCodeAt(end) === comma);
  return { items, end: end + 1 };
}

export const readValue = (text: string, start: number): string =>
  text.slice(start, findValueEnd(text, start));

/** True if a list has this item at `start`. Several times faster than `readValue`. */
export function hasItemAt(text: string, start: number, item: string): boolean {
  const end = start + item.length;
  const delimiter = text.charCodeAt(end);
  return (delimiter === comma || delimiter === closeBracket) && text.slice(start, end) === item;
}
