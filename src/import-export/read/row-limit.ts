/*
 * Refuses a file with too many rows before its rows are converted. A count of single bytes shows for most files that they are within the
 * limit. Only the others are split into records. No count here refuses a file within the limit, and the check of the rows has the last word.
 */
import { isBlank, type CsvRecord } from './csv-records.js';
import type { GridBody } from './grid.js';
import type { JsonRecord } from './json-array.js';
import type { JsonRecords } from './json-records.js';
import { createTooManyRowsError, UnreadableFileError, type ByteSource } from './row-file.js';

export interface RowLimit {
  readonly source: ByteSource;
  readonly maxRows: number;
}

const lineFeed = 0x0a;
const carriageReturn = 0x0d;
const openingBrace = 0x7b;

/** Rejects with UnreadableFileError if more than `maxRows` records below the header are not blank. */
export async function assertGridWithinLimit(body: GridBody, { source, maxRows }: RowLimit): Promise<void> {
  // A sheet has its own, lower limit.
  if (body.isSheet || maxRows === Infinity) return;
  const lineCount = 1 + (await sumOverChunks(source, countLineBreaks));
  if (lineCount <= maxRows) return;

  const { header } = body;
  const firstRowLine = header.isMissing ? header.line : header.line + 1;
  const isRow = ({ line, cells }: CsvRecord) => line >= firstRowLine && !cells.every(isBlank);
  await assertRecordCount(body.readRecords(), { isRow, maxRows });
}

/** Rejects with UnreadableFileError if the file has more than `maxRows` objects. */
export async function assertJsonWithinLimit(json: JsonRecords, { source, maxRows }: RowLimit): Promise<void> {
  if (maxRows === Infinity) return;
  const braceCount = await sumOverChunks(source, (bytes) => countByte(bytes, openingBrace));
  if (braceCount <= maxRows) return;

  await assertRecordCount(json.read(), { isRow: isWholeObject, maxRows });
}

/** False for the lines of an indented object. A file of such objects must get the advice to convert it. */
const isWholeObject = ({ json }: JsonRecord): boolean => json.startsWith('{') && json.endsWith('}');

async function assertRecordCount<Item>(
  chunks: AsyncIterable<readonly Item[]>,
  { isRow, maxRows }: { isRow: (record: Item) => boolean; maxRows: number },
): Promise<void> {
  let rowCount = 0;
  try {
    for await (const records of chunks) {
      rowCount += records.filter(isRow).length;
      if (rowCount > maxRows) break;
    }
  } catch (error) {
    // The error is reported when the rows are read, after the problems of the rows before it.
    if (!(error instanceof UnreadableFileError)) throw error;
  }
  if (rowCount > maxRows) throw createTooManyRowsError(maxRows);
}

async function sumOverChunks(source: ByteSource, count: (bytes: Uint8Array) => number): Promise<number> {
  let sum = 0;
  for await (const chunk of source()) sum += count(chunk);
  return sum;
}

/** CRLF counts once. So the result is too low if a chunk mixes a lone LF and a lone CR. */
const countLineBreaks = (bytes: Uint8Array): number =>
  Math.max(countByte(bytes, lineFeed), countByte(bytes, carriageReturn));

/** Each encoding of an import has this byte in the ASCII character with that code. */
function countByte(bytes: Uint8Array, byte: number): number {
  // The search of a Buffer is native, and several times faster.
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  let count = 0;
  for (let at = buffer.indexOf(byte); at >= 0; at = buffer.indexOf(byte, at + 1)) count += 1;
  return count;
}
