import { maxRowLength, createUnreadableError } from './row-file.js';

/** The type of a cell, in the formats that have types. */
export type CellKind = 'string' | 'number' | 'boolean' | 'date' | 'json';

/** The cells of one row of a CSV file or of a sheet. A record spans several lines if a quoted cell has line breaks. */
export interface CsvRecord {
  /** The number of the line in which the record begins, from 1. */
  readonly line: number;
  /** Null for an empty cell without quotes. */
  readonly cells: readonly (string | null)[];
  /** The unparsed text of the record, for `findQuotedCells`. Missing if the record has no quote. */
  readonly raw?: string;
  /** The type of each cell. Only a sheet has types. */
  readonly kinds?: readonly (CellKind | undefined)[];
  /** The numbers of a sheet whose cells lack the error of binary arithmetic, such as 0.30000000000000004. A float field keeps it. */
  readonly floats?: readonly (string | undefined)[];
}

export const isBlank = (cell: string | null): boolean => cell === null || cell.trim() === '';
export const countFilledCells = ({ cells }: CsvRecord): number =>
  cells.filter((cell) => !isBlank(cell)).length;

export interface CsvDialect {
  readonly delimiter: string;
  /** True if spaces around cells are only layout, as in `id, name`. */
  readonly isPadded: boolean;
}

/**
 * Returns for each cell of a record whether it is enclosed in quotes. Scans by hand, because a regular expression would run out of stack
 * on millions of quotes.
 */
export function findQuotedCells(raw: string, { delimiter }: CsvDialect): readonly boolean[] {
  const isQuoted: boolean[] = [];
  let cellStart = 0;
  while (true) {
    cellStart = skipSpaces(raw, cellStart);

    const closingQuote = raw[cellStart] === '"' ? findClosingQuote(raw, cellStart + 1) : null;
    const nextDelimiter = raw.indexOf(delimiter, closingQuote ?? cellStart);
    const isLastCell = nextDelimiter < 0;
    const cellEnd = isLastCell ? raw.length : nextDelimiter;

    const endsWithClosingQuote = closingQuote !== null && raw.slice(closingQuote + 1, cellEnd).trim() === '';
    isQuoted.push(endsWithClosingQuote);
    if (isLastCell) return isQuoted;
    cellStart = cellEnd + 1;
  }
}

function skipSpaces(text: string, start: number): number {
  let position = start;
  while (text[position] === ' ') position += 1;
  return position;
}

/** Returns the position of the first quote from `start` on that is not doubled. Returns null if there is no such quote. */
function findClosingQuote(text: string, start: number): number | null {
  let position = text.indexOf('"', start);
  while (position >= 0 && text[position + 1] === '"') position = text.indexOf('"', position + 2);
  return position < 0 ? null : position;
}

const quoteAdvice = 'close it, and double each quote within the cell';

/** Captures LF, CRLF or a lone CR. A CR at the end of the text does not match, because the next chunk can complete it to a CRLF. */
const capturedLineBreak = /(\r?\n|\r(?!$))/;

/** Copies a part of a chunk. V8 would otherwise keep the whole chunk in memory for as long as a single cell is in use. */
const detach = (part: string): string => ` ${part}`.slice(1);

/**
 * Splits CSV (RFC 4180) into records, line by line. Spaces around a quoted cell are only layout. Quotes that do not enclose a whole cell
 * are ordinary characters, as in `5" disk` and `"Big" Joe`.
 */
class RecordParser {
  /** The number of the line in which the current record begins. */
  line = 1;
  readonly records: CsvRecord[] = [];
  readonly #dialect: CsvDialect;
  #nextLine = 1;
  #unfinishedLine = '';
  #endsWithCr = false;
  /** The finished cells and the finished lines of the current record. */
  #cells: (string | null)[] = [];
  #raw = '';
  /** The text of a cell whose quote is still open at the end of a line, or null. */
  #openCell: string | null = null;

  constructor(dialect: CsvDialect) {
    this.#dialect = dialect;
  }

  /** Parses the next chunk of the text. @throws UnreadableFileError */
  feed(chunk: string): void {
    this.#unfinishedLine += chunk;
    // Testing only the new chunk avoids scanning a long line again and again.
    if (!this.#endsWithCr && !/[\r\n]/.test(chunk)) return;

    const linesAndBreaks = this.#unfinishedLine.split(capturedLineBreak);
    this.#unfinishedLine = linesAndBreaks.pop() ?? '';
    this.#endsWithCr = this.#unfinishedLine.endsWith('\r');
    for (let index = 0; index < linesAndBreaks.length; index += 2)
      this.#readLine(detach(linesAndBreaks[index] ?? ''), linesAndBreaks[index + 1] ?? '');
  }

  /** Parses a last line without a line break. @throws UnreadableFileError */
  end(): void {
    if (this.#unfinishedLine !== '') this.feed('\n');
    if (this.#openCell !== null) throw this.#createQuoteError();
  }

  #readLine(text: string, lineBreak: string): void {
    let cellStart = 0;
    while (cellStart <= text.length) {
      const cellEnd =
        this.#openCell === null ? this.#readCell(text, cellStart) : this.#readQuotedCell(text, 0, 0);
      cellStart = cellEnd + 1;
    }

    this.#nextLine += 1;
    if (this.#openCell !== null) {
      this.#openCell += lineBreak;
      this.#raw += text + lineBreak;
      return;
    }

    const { line } = this;
    const cells = this.#cells;
    this.records.push(text.includes('"') ? { line, cells, raw: this.#raw + text } : { line, cells });
    this.line = this.#nextLine;
    this.#cells = [];
    this.#raw = '';
  }

  /** Returns the position after the cell. */
  #readCell(text: string, start: number): number {
    const end = this.#findCellEnd(text, start);
    const cell = this.#removePadding(text.slice(start, end));
    if (cell[skipSpaces(cell, 0)] === '"')
      return this.#readQuotedCell(text, text.indexOf('"', start) + 1, start);

    this.#cells.push(cell === '' ? null : cell);
    return end;
  }

  /** `start` is within the quotes. Returns the position after the cell, or the end of the line if the quote stays open. */
  #readQuotedCell(text: string, start: number, cellStart: number): number {
    const closingQuote = findClosingQuote(text, start);
    const part = text.slice(start, closingQuote ?? text.length);
    const content = (this.#openCell ?? '') + (part.includes('"') ? part.split('""').join('"') : part);
    if (closingQuote === null) {
      this.#openCell = content;
      return text.length;
    }

    const end = this.#findCellEnd(text, closingQuote);
    const rest = text.slice(closingQuote + 1, end);
    // A quote that is not closed in its own cell swallows all lines up to the next quote in the file.
    if (!isBlank(rest) && (this.#openCell !== null || this.#dialect.isPadded)) throw this.#createQuoteError();

    this.#openCell = null;
    this.#cells.push(isBlank(rest) ? content : `${text.slice(cellStart, start)}${content}"${rest}`);
    return end;
  }

  #findCellEnd(text: string, start: number): number {
    const position = text.indexOf(this.#dialect.delimiter, start);
    return position < 0 ? text.length : position;
  }

  #removePadding(text: string): string {
    return this.#dialect.isPadded ? text.trim() : text;
  }

  #createQuoteError(): Error {
    return createUnreadableError(this.line, `A quote does not end with its cell: ${quoteAdvice}`);
  }
}

/** Parses streamed CSV, and yields the records that each chunk completes, including empty records. @throws UnreadableFileError */
export async function* parseRecords(
  chunks: AsyncIterable<string> | Iterable<string>,
  dialect: CsvDialect,
): AsyncGenerator<readonly CsvRecord[]> {
  const parser = new RecordParser(dialect);
  let unfinishedRecordLength = 0;
  try {
    for await (const chunk of chunks) {
      parser.feed(chunk);

      unfinishedRecordLength = parser.records.length > 0 ? 0 : unfinishedRecordLength + chunk.length;
      if (unfinishedRecordLength > maxRowLength)
        throw createUnreadableError(
          parser.line,
          `The row has more than ${maxRowLength} characters. If a quote is open, ${quoteAdvice}`,
        );
      yield parser.records.splice(0);
    }
    parser.end();
  } catch (error) {
    // The records before the error are valid.
    yield parser.records;
    throw error;
  }
  yield parser.records;
}
