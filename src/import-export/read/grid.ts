import type { CsvHeader } from './csv-header.js';
import { countFilledCells, parseRecords, type CsvRecord } from './csv-records.js';
import { parseDump, detectDump } from './dumps.js';
import type { DecodedText } from './encoding.js';
import { UnreadableFileError, type FileReading } from './row-file.js';
import type { GridStart } from './table-shape.js';

/*
 * A "grid" is a file whose cells have positions: CSV, or a sheet of a workbook. Two kinds of CSV get special treatment. An "export" was
 * written by this program. A "dump" was written by another database, with tabs between cells and backslash escapes in place of quotes.
 */

export interface Grid {
  /** The first records, once for each delimiter that the file can have. */
  readonly starts: readonly GridStart[];
  /** Decides how the records are written, which needs the header. Rejects with UnreadableFileError. */
  openBody(header: CsvHeader): Promise<GridBody>;
}

export interface GridBody {
  readonly header: CsvHeader;
  /** True if the file has the byte order mark of UTF-8, as each export does. */
  readonly hasUtf8Mark: boolean;
  /** True if the file is written like an export, and has the header of one. In an export, the cell `NULL` is an ordinary string. */
  readonly isExport: boolean;
  readonly isDump: boolean;
  readonly isSheet: boolean;
  /** Streams all records from the start of the file, including titles, the header and blank lines. */
  readRecords(): AsyncIterable<readonly CsvRecord[]>;
}

/** How many records are searched for the header. Titles and notes above a table take only a few lines. */
export const maxStartRecords = 20;
/** How many characters are searched for the header. With a wrong delimiter, a quote can seem to stay open for the whole file. */
const maxStartLength = 256 * 1024;

const delimiters = { comma: ',', semicolon: ';', tab: '\t', pipe: '|' } as const;

/** A file with a byte order mark and commas is our export, or comes from Excel in a locale with decimal points. */
export const prefersDecimalPoint = ({ hasUtf8Mark, header }: GridBody): boolean =>
  hasUtf8Mark && header.delimiter === ',';

/** Resolves to the beginning of a text, which is enough to tell its format and to find its header. */
export async function readStart(text: DecodedText): Promise<string> {
  let start = '';
  for await (const chunk of text.readChunks()) {
    start += chunk;
    if (start.length > maxStartLength) break;
  }
  return start;
}

/** `start` is the result of `readStart`. */
export async function openCsvGrid(text: DecodedText, start: string, reading: FileReading): Promise<Grid> {
  const { options } = reading;
  const possibleDelimiters = options.delimiter ? [delimiters[options.delimiter]] : Object.values(delimiters);
  const starts: GridStart[] = [];
  for (const delimiter of possibleDelimiters)
    starts.push({ delimiter, records: await parseFirstRecords(start, delimiter) });
  return { starts, openBody: (header) => openCsvBody({ text, start }, header, reading) };
}

/** True for the name of a field in GraphQL, as the header of an export has. */
export const isNameInExport = (cell: string | null): boolean =>
  /^[a-z]([a-zA-Z\d]|_(?![a-z\d]))*$/.test(cell ?? '');

/** True if the first line is the header of an export, byte for byte. A byte order mark alone shows nothing: many programs write one. */
function beginsAsExport(start: string, { cells, delimiter }: CsvHeader): boolean {
  return cells.every(isNameInExport) && start.startsWith(`${cells.join(delimiter)}\r\n`);
}

async function openCsvBody(
  { text, start }: { readonly text: DecodedText; readonly start: string },
  header: CsvHeader,
  reading: FileReading,
): Promise<GridBody> {
  const { escapes } = reading.options;
  const { hasUtf8Mark } = text;
  const isExport = hasUtf8Mark && beginsAsExport(start, header);

  const mustDetectDump = escapes === undefined && header.delimiter === '\t' && !isExport;
  const isDump = mustDetectDump ? await detectDump(text, header, reading) : escapes === 'backslash';

  const readRecords = () =>
    isDump ? parseDump(text, header.delimiter) : parseRecords(text.readChunks(), header);
  return { header, hasUtf8Mark, isExport, isDump, isSheet: false, readRecords };
}

/** Resolves to the first records that are not empty. Stops at a syntax error. */
async function parseFirstRecords(start: string, delimiter: string): Promise<readonly CsvRecord[]> {
  // Chunks of 4,096 characters let the parser stop soon after it has enough records.
  const chunks = start.match(/[^]{1,4096}/gu) ?? [];
  const filledRecords: CsvRecord[] = [];
  try {
    for await (const records of parseRecords(chunks, { delimiter, isPadded: false })) {
      filledRecords.push(...records.filter((record) => countFilledCells(record) > 0));
      if (filledRecords.length >= maxStartRecords) break;
    }
  } catch (error) {
    // The delimiter can be the wrong one. Otherwise, the error is reported when the rows are read.
    if (!(error instanceof UnreadableFileError)) throw error;
  }
  return filledRecords.slice(0, maxStartRecords);
}
