import { parseRecords, type CsvRecord, type Dialect } from './csv-records.js';
import type { Text } from './encoding.js';
import { looseName, type Headers } from './headers.js';
import { isPositionName } from './ignored-columns.js';
import { quote, unreadable, UnreadableFileError, type ReadOptions } from './row-file.js';

const delimiters = { comma: ',', semicolon: ';', tab: '\t', pipe: '|' } as const;

/** Titles and notes above a table take a few lines. */
const maxHeaderRecords = 20;
/** With a wrong delimiter, a quote can seem to stay open for the whole file. */
const maxHeaderLength = 256 * 1024;

export interface Header extends CsvRecord, Dialect {
  /** The records above it that are not empty. */
  readonly titles: readonly CsvRecord[];
}

export const isBlank = (cell: string | null): boolean => cell === null || cell.trim() === '';
const countFilled = ({ cells }: CsvRecord): number => cells.filter((cell) => !isBlank(cell)).length;

/** The record, and the delimiter, with which most cells name a field. Excel's `sep=;` is one more title. @throws UnreadableFileError */
export async function findHeader(
  text: Text,
  headers: Headers,
  { delimiter: given, ignore = [] }: ReadOptions,
): Promise<Header> {
  let start = '';
  for await (const chunk of text.chunks()) if ((start += chunk).length > maxHeaderLength) break;
  if (/^\s*(\{\s*"|\[\s*\{)/.test(start))
    throw unreadable(1, 'The file is JSON, not CSV: import JSON Lines as .jsonl');
  const ignored = new Set(ignore.filter((name) => !isPositionName(name.trim())).map(looseName));
  const candidates = [];
  for (const delimiter of given ? [delimiters[given]] : Object.values(delimiters)) {
    const records = await firstRecords(start, delimiter);
    for (const [at, record] of records.entries()) {
      const names = record.cells.filter((cell) => cell !== null);
      const others = names.filter((name) => headers.find(name) === undefined);
      const fields = names.length - others.length;
      // Ignored names alone make no header: a row can have them as values.
      const known = fields === 0 ? 0 : fields + others.filter((name) => ignored.has(looseName(name))).length;
      candidates.push({ ...record, delimiter, known, above: records.slice(0, at) });
    }
  }
  const [best] = candidates.toSorted(
    (a, b) => b.known - a.known || a.line - b.line || b.cells.length - a.cells.length,
  );
  if (start.trim() === '')
    throw unreadable(null, `The file is empty: it needs a header with fields such as ${headers.list()}`);
  if (best === undefined || best.known === 0) {
    const first = quote(
      start
        .trim()
        .split(/[\r\n]/, 1)
        .join(),
    );
    throw unreadable(
      1,
      `The file begins with ${first}, and has no header: name its columns as in ${headers.list()}, with commas, semicolons or tabs between them`,
    );
  }
  const row = best.above.find((record) => countFilled(record) >= Math.max(3, countFilled(best)));
  if (row !== undefined)
    throw unreadable(
      row.line,
      `This row is above the header in line ${best.line}: move it below, or remove it`,
    );
  const { known: _, above, ...record } = best;
  const { cells } = record;
  return {
    ...record,
    titles: above,
    isPadded: cells.length > 1 && cells.slice(1).every((cell) => cell?.startsWith(' ')),
  };
}

async function firstRecords(start: string, delimiter: string): Promise<readonly CsvRecord[]> {
  const found: CsvRecord[] = [];
  try {
    for await (const records of parseRecords(start.match(/[^]{1,4096}/gu) ?? [], {
      delimiter,
      isPadded: false,
    }))
      if (found.push(...records.filter(countFilled)) >= maxHeaderRecords) break;
  } catch (error) {
    // With the right delimiter, the pass over the rows reports it.
    if (!(error instanceof UnreadableFileError)) throw error;
  }
  return found.slice(0, maxHeaderRecords);
}
