import { CsvError, Parser } from 'csv-parse';
import { countLineBreaks } from './encoding.js';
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
export function findQuotedCells(raw: string, { delimiter, isPadded }: CsvDialect): readonly boolean[] {
  const isQuoted: boolean[] = [];
  let cellStart = 0;
  while (true) {
    if (isPadded) {
      while (raw[cellStart] === ' ') cellStart += 1;
    }

    const closingQuote = raw[cellStart] === '"' ? findClosingQuote(raw, cellStart) : null;
    const nextDelimiter = raw.indexOf(delimiter, closingQuote ?? cellStart);
    const isLastCell = nextDelimiter < 0;
    const cellEnd = isLastCell ? raw.length : nextDelimiter;

    const endsWithClosingQuote = closingQuote !== null && raw.slice(closingQuote + 1, cellEnd).trim() === '';
    isQuoted.push(endsWithClosingQuote);
    if (isLastCell) return isQuoted;
    cellStart = cellEnd + 1;
  }
}

/** Returns the position of the closing quote, skipping doubled quotes. Returns null if the quote is never closed. */
function findClosingQuote(raw: string, openingQuote: number): number | null {
  let position = raw.indexOf('"', openingQuote + 1);
  while (position >= 0 && raw[position + 1] === '"') position = raw.indexOf('"', position + 2);
  return position < 0 ? null : position;
}

const quoteAdvice = 'close it, and double each quote within the cell';

/**
 * A parser of the library csv-parse that collects its records in a list, with their line numbers, and tells `""` from an empty cell.
 * The library's options `info` and `cast` would report lines and quotes too, but are several times slower.
 */
class RecordParser extends Parser {
  /** The number of the line in which the next record begins. */
  line = 1;
  readonly records: CsvRecord[] = [];
  readonly #dialect: CsvDialect;

  constructor({ delimiter, isPadded }: CsvDialect) {
    const lenient = { relax_quotes: true, relax_column_count: true, record_delimiter: ['\r\n', '\n', '\r'] };
    super({ ...lenient, delimiter, trim: isPadded, raw: true });
    this.#dialect = { delimiter, isPadded };
    // The callbacks of `write` and `end` get the error.
    this.on('error', () => {});
  }

  /** The library calls this with each record, and with null at the end. */
  override push(parsed: { readonly record: readonly string[]; readonly raw: string } | null): boolean {
    if (parsed === null) return super.push(null);

    const { record, raw } = parsed;
    const hasQuote = raw.includes('"');
    const lineBreakCount = hasQuote ? countLineBreaks(record.join()) : 0;
    // Quoting matters only for cells with line breaks, and for empty cells.
    const quotingMatters = lineBreakCount > 0 || raw.includes('""');
    const isQuoted = quotingMatters ? findQuotedCells(raw, this.#dialect) : [];

    // A quote that is not closed in its own cell swallows all lines up to the next quote in the file.
    const hasSwallowedLines =
      lineBreakCount > 0 && record.some((cell, index) => /[\r\n]/.test(cell) && !isQuoted[index]);
    if (hasSwallowedLines) throw new CsvError('CSV_QUOTE_NOT_CLOSED', 'A quote is not closed');

    const cells = record.map((cell, index) => (cell === '' && !isQuoted[index] ? null : cell));
    this.records.push(hasQuote ? { line: this.line, cells, raw } : { line: this.line, cells });
    this.line += 1 + lineBreakCount;

    // The library creates an Error, which is slow, for each record that has another number of cells than the first record. Below a
    // title, that would be every record. Resetting the library's counter makes it treat each record as the first.
    Object.assign(this.info, { records: 0 });
    return true;
  }

  /** Removes and returns the records collected so far. */
  takeRecords(): readonly CsvRecord[] {
    return this.records.splice(0);
  }

  /** Parses the next chunk of the text. Null ends the text. */
  feed(chunk: string | null): Promise<void> {
    return new Promise((resolve, reject) => {
      const settle = (error?: Error | null) => (error ? reject(error) : resolve());
      if (chunk === null) this.end(settle);
      else this.write(chunk, settle);
    });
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
      await parser.feed(chunk);

      unfinishedRecordLength = parser.records.length > 0 ? 0 : unfinishedRecordLength + chunk.length;
      if (unfinishedRecordLength > maxRowLength)
        throw createUnreadableError(
          parser.line,
          `The row has more than ${maxRowLength} characters. If a quote is open, ${quoteAdvice}`,
        );
      yield parser.takeRecords();
    }
    await parser.feed(null);
  } catch (error) {
    // The records before the error are valid.
    yield parser.takeRecords();
    throw error instanceof CsvError
      ? createUnreadableError(parser.line, `A quote does not end with its cell: ${quoteAdvice}`)
      : error;
  }
  yield parser.records;
}
