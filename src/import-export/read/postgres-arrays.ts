/*
 * Parses an array as PostgreSQL writes or reads it, such as `{a,"b c",NULL}` or `{ a, b c }`. Broken JSON such as `{a: 1}` is no array.
 * The library postgres-array does not validate, and is meant only for the output of a server.
 */

/** The text does not say which type the items had, so they are all strings. */
type Item = string | null | readonly Item[];

export interface PostgresArray {
  readonly items: readonly Item[];
  /** True if an index does not start at 1, as in `[0:1]={a,b}`. */
  readonly hasOtherBounds: boolean;
}

/** The limit of PostgreSQL. It also bounds the recursion. */
const maxDimensions = 6;

const bounds = /^(?:\[-?\d+:-?\d+\]){1,6}\s*=/;
/** Matches `{NULL;(1,1),(0,0)}` up to its first box. Of the built-in types, only `box` has semicolons between its items. */
const firstBox = /^[{};NUL]+\([\d.e+-]+,[\d.e+-]+\),\([\d.e+-]+,[\d.e+-]+\)[;}]/;
/** White space that PostgreSQL ignores around items. It has no character beyond ASCII. */
const spaces = new Set(' \t\n\r\v\f');

/** Returns null if the text is no array of PostgreSQL. */
export function parsePostgresArray(text: string): PostgresArray | null {
  const boundsText = bounds.exec(text)?.[0] ?? '';
  const items = new ArrayParser(text.slice(boundsText.length)).parse();
  return items === undefined ? null : { items, hasOtherBounds: /\[(?!1:)/.test(boundsText) };
}

/** Each method returns undefined at a syntax error. */
class ArrayParser {
  readonly #text: string;
  readonly #delimiter: string;
  #position = 0;

  constructor(text: string) {
    this.#text = text;
    this.#delimiter = firstBox.test(text) ? ';' : ',';
  }

  parse(): readonly Item[] | undefined {
    if (!this.#skip('{')) return undefined;
    const items = this.#readList(1);
    return this.#position === this.#text.length ? items : undefined;
  }

  /** Begins behind the opening brace. */
  #readList(dimension: number): readonly Item[] | undefined {
    if (dimension > maxDimensions) return undefined;
    if (this.#skip('}')) return [];

    const items: Item[] = [];
    do {
      const item = this.#readItem(dimension);
      if (item === undefined) return undefined;
      items.push(item);
    } while (this.#skip(this.#delimiter));
    return this.#skip('}') ? items : undefined;
  }

  #readItem(dimension: number): Item | undefined {
    if (this.#skip('{')) return this.#readList(dimension + 1);
    return this.#skip('"') ? this.#readQuotedItem() : this.#readUnquotedItem();
  }

  /** Begins behind the opening quote. */
  #readQuotedItem(): string | undefined {
    const item = this.#readUntil('"');
    return this.#skip('"') ? unescapeItem(item) : undefined;
  }

  #readUnquotedItem(): string | null | undefined {
    const text = this.#readUntil(`{}"${this.#delimiter}`);
    let end = text.length;
    while (spaces.has(text.charAt(end - 1)) && text[end - 2] !== '\\') end -= 1;

    const item = text.slice(0, end);
    if (item === '' || item.includes(': ')) return undefined;
    return /^null$/i.test(item) ? null : unescapeItem(item);
  }

  /** Returns the text up to the first of these characters that no backslash escapes. */
  #readUntil(characters: string): string {
    const start = this.#position;
    while (this.#position < this.#text.length && !characters.includes(this.#text.charAt(this.#position)))
      this.#position += this.#text[this.#position] === '\\' ? 2 : 1;
    return this.#text.slice(start, this.#position);
  }

  /** Moves behind white space, and then behind the next character if it is the given one. Says whether it was. */
  #skip(character: string): boolean {
    while (spaces.has(this.#text.charAt(this.#position))) this.#position += 1;
    if (this.#text[this.#position] !== character) return false;
    this.#position += 1;
    return true;
  }
}

const unescapeItem = (item: string): string => item.replaceAll(/\\(.)/gs, '$1');
