import { createUnreadableError, maxRowLength } from './row-file.js';

/** The text of one element of a JSON array, or of one line of JSON Lines. */
export interface JsonRecord {
  readonly line: number;
  readonly json: string;
}

/** Matches the characters that matter for finding the elements. Within a string, only quotes and backslashes do. */
const structuralCharacters = /["\\[\]{},\n]/g;

/** Cuts the text of a JSON array into the texts of its elements, chunk by chunk. The elements are neither parsed nor validated. */
class ArraySplitter {
  #line = 1;
  #depth = 0;
  #isInString = false;
  /** True if the previous chunk has ended with a backslash that escapes the next character. */
  #startsEscaped = false;
  #isClosed = false;
  /** The text since the last comma of the array, and the line in which that text begins. */
  #pending = '';
  #pendingLine = 1;
  #lastRecordLine = 0;

  /** Returns the elements that the chunk completes. @throws UnreadableFileError */
  split(chunk: string): readonly JsonRecord[] {
    const records: JsonRecord[] = [];
    let elementStart = 0;
    let escapedIndex = this.#startsEscaped ? 0 : -1;

    for (const { 0: character, index } of chunk.matchAll(structuralCharacters)) {
      if (this.#isClosed) break;
      if (character === '\n') this.#line += 1;
      if (index === escapedIndex) continue;

      if (character === '"') this.#isInString = !this.#isInString;
      else if (this.#isInString && character === '\\') escapedIndex = index + 1;
      else if (!this.#isInString && this.#passBoundary(character)) {
        this.#finishElement(chunk.slice(elementStart, index), records);
        elementStart = index + 1;
      }
    }

    this.#startsEscaped = escapedIndex === chunk.length;
    this.#keepRest(chunk.slice(elementStart));
    return records;
  }

  /** @throws UnreadableFileError if the array is not closed */
  finish(): void {
    if (this.#isClosed) return;
    throw createUnreadableError(
      this.#line,
      'The JSON array does not end: the file is cut off, or a quote is open',
    );
  }

  /** Tracks the depth. True for the brackets and commas of the array itself, which stand between its elements. */
  #passBoundary(character: string): boolean {
    if (character === '[' || character === '{') {
      this.#depth += 1;
      return this.#depth === 1;
    }
    if (character === ']' || character === '}') {
      this.#depth -= 1;
      this.#isClosed = this.#depth === 0;
      return this.#isClosed;
    }
    return character === ',' && this.#depth === 1;
  }

  #finishElement(end: string, records: JsonRecord[]): void {
    const text = this.#pending + end;
    const json = text.trim();
    if (json !== '') {
      const leadingLineBreaks = text.slice(0, text.search(/\S/)).split('\n').length - 1;
      // An import identifies a row by its line. So elements that share a line get the following numbers.
      this.#lastRecordLine = Math.max(this.#pendingLine + leadingLineBreaks, this.#lastRecordLine + 1);
      records.push({ line: this.#lastRecordLine, json });
    }
    this.#pending = '';
    this.#pendingLine = this.#line;
  }

  #keepRest(rest: string): void {
    if (this.#isClosed) {
      if (rest.trim() === '') return;
      throw createUnreadableError(this.#line, 'The file goes on after its JSON array: keep only one array');
    }

    this.#pending += rest;
    if (this.#pending.length > maxRowLength)
      throw createUnreadableError(
        this.#pendingLine,
        `An element of the array has more than ${maxRowLength} characters: close its quotes and brackets`,
      );
  }
}

/** Streams the elements of a text that begins with `[`. @throws UnreadableFileError */
export async function* splitJsonArray(chunks: AsyncIterable<string>): AsyncGenerator<readonly JsonRecord[]> {
  const splitter = new ArraySplitter();
  for await (const chunk of chunks) {
    if (chunk !== '') yield splitter.split(chunk);
  }
  splitter.finish();
}
