import { CsvError, Parser } from 'csv-parse';
import { countLineBreaks } from './encoding.js';
import { maxRowLength, unreadable } from './row-file.js';

export interface CsvRecord {
  readonly line: number;
  /** Null for an empty cell without quotes. */
  readonly cells: readonly (string | null)[];
  /** The text of the record, if it has a quote: for `findQuoted`. */
  readonly raw?: string;
}

export interface Dialect {
  readonly delimiter: string;
  /** True if spaces around cells are only layout, as in `id, name`. */
  readonly isPadded: boolean;
}

/** For each cell of a record, whether it is enclosed in quotes. Not a pattern, which runs out of stack on millions of quotes. */
export function findQuoted(raw: string, { delimiter, isPadded }: Dialect): readonly boolean[] {
  const quoted: boolean[] = [];
  let at = 0;
  while (true) {
    if (isPadded) while (raw[at] === ' ') at += 1;
    const closing = raw[at] === '"' ? findClosingQuote(raw, at) : -1;
    const end = raw.indexOf(delimiter, Math.max(at, closing));
    quoted.push(closing >= 0 && raw.slice(closing + 1, end < 0 ? undefined : end).trim() === '');
    if (end < 0) return quoted;
    at = end + 1;
  }
}

/** Returns -1 if the quote at `opening` is never closed. */
function findClosingQuote(raw: string, opening: number): number {
  let at = raw.indexOf('"', opening + 1);
  while (at >= 0 && raw[at + 1] === '"') at = raw.indexOf('"', at + 2);
  return at;
}

const quoteRule = 'close it, and double each quote within the cell';

/** Collects the records of a chunk. The options `info` and `cast` would tell lines and quotes too, but are several times slower. */
class RecordParser extends Parser {
  /** Where the next record begins. */
  line = 1;
  readonly records: CsvRecord[] = [];
  readonly #dialect: Dialect;

  constructor({ delimiter, isPadded }: Dialect) {
    const lenient = { relax_quotes: true, relax_column_count: true, record_delimiter: ['\r\n', '\n', '\r'] };
    super({ ...lenient, delimiter, trim: isPadded, raw: true });
    this.#dialect = { delimiter, isPadded };
    // The callbacks of `write` and `end` get the error.
    this.on('error', () => {});
  }

  override push(parsed: { readonly record: readonly string[]; readonly raw: string } | null): boolean {
    if (parsed === null) return super.push(null);
    const { record, raw } = parsed;
    const hasQuote = raw.includes('"');
    const breaks = hasQuote ? countLineBreaks(record.join()) : 0;
    const quoted = breaks > 0 || raw.includes('""') ? findQuoted(raw, this.#dialect) : [];
    // Such a cell has swallowed the lines up to the next quote.
    if (breaks > 0 && record.some((cell, at) => /[\r\n]/.test(cell) && quoted[at] !== true))
      throw new CsvError('CSV_QUOTE_NOT_CLOSED', 'A quote is not closed');
    const cells = record.map((cell, at) => (cell === '' && quoted[at] !== true ? null : cell));
    this.records.push(hasQuote ? { line: this.line, cells, raw } : { line: this.line, cells });
    this.line += 1 + breaks;
    // The library creates an Error for each record whose length is not that of the first, such as a title.
    Object.assign(this.info, { records: 0 });
    return true;
  }

  /** Null ends the text. */
  feed(chunk: string | null): Promise<void> {
    return new Promise((resolve, reject) => {
      const settle = (error?: Error | null) => (error ? reject(error) : resolve());
      if (chunk === null) this.end(settle);
      else this.write(chunk, settle);
    });
  }
}

/** All records, also the empty ones, in a list for each chunk. @throws UnreadableFileError */
export async function* parseRecords(
  chunks: AsyncIterable<string> | Iterable<string>,
  dialect: Dialect,
): AsyncGenerator<readonly CsvRecord[]> {
  const parser = new RecordParser(dialect);
  let unfinishedLength = 0;
  try {
    for await (const chunk of chunks) {
      await parser.feed(chunk);
      unfinishedLength = parser.records.length > 0 ? 0 : unfinishedLength + chunk.length;
      if (unfinishedLength > maxRowLength)
        throw unreadable(
          parser.line,
          `The row has more than ${maxRowLength} characters. If a quote is open, ${quoteRule}`,
        );
      yield parser.records.splice(0);
    }
    await parser.feed(null);
  } catch (error) {
    yield parser.records.splice(0);
    throw error instanceof CsvError
      ? unreadable(parser.line, `A quote does not end with its cell: ${quoteRule}`)
      : error;
  }
  yield parser.records;
}
