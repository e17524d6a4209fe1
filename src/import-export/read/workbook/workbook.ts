import type { CsvHeader } from '../csv-header.js';
import { countFilledCells, type CsvRecord } from '../csv-records.js';
import { isNameInExport, maxStartRecords, type Grid, type GridBody } from '../grid.js';
import { createUnreadableError, quoteExcerpt, type ByteSource, type FileReadOptions } from '../row-file.js';
import { Archive } from './archive.js';
import { declaredTextFormat } from './number-formats.js';
import { readNumberFormats, readSharedStrings, readWorkbookIndex, type SheetEntry } from './parts.js';
import { hasValues, parseSheet, type SheetContext } from './sheet-records.js';

/*
 * Reads a sheet of an .xlsx workbook as a grid. The sheet is unpacked and parsed in small chunks, as fast as its rows are consumed. So
 * only the packed file and the shared strings are in memory, and the event loop is never occupied for long.
 */

/** Resolves to the names of the visible sheets that have cells. Rejects with UnreadableFileError. */
export async function listFilledSheetNames(source: ByteSource): Promise<readonly string[]> {
  const archive = await Archive.open(source);
  const { sheets } = await readWorkbookIndex(archive);
  const filledSheets = await findFilledSheets(archive, sheets);
  return filledSheets.map(({ name }) => name);
}

/** Opens the sheet that the option `sheet` names, or the only sheet with cells. Rejects with UnreadableFileError. */
export async function openSheetGrid(
  source: ByteSource,
  options: FileReadOptions,
  warnings: Set<string>,
): Promise<Grid> {
  const archive = await Archive.open(source);
  const { sheets, stringsPath, stylesPath, ...settings } = await readWorkbookIndex(archive);
  const sheet = await chooseSheet(archive, sheets, options.sheet);
  for (const { name } of sheets.filter((other) => !other.isVisible && other !== sheet))
    warnings.add(`The hidden sheet ${quoteExcerpt(name)} is left out`);

  const strings = await readSharedStrings(archive, stringsPath);
  const formats = await readNumberFormats(archive, stylesPath);
  const context = { ...settings, strings, formats, warnings, keepsTotals: options.totals === 'keep' };
  const readSheet = ({ keepsBlankRows }: Pick<SheetContext, 'keepsBlankRows'>) =>
    parseSheet(archive.readText(sheet.path), { ...context, keepsBlankRows });

  async function openBody(header: CsvHeader): Promise<GridBody> {
    const listedWidth = header.isMissing ? (options.columns?.length ?? 0) : 0;
    const width = Math.max(header.cells.length, listedWidth);
    const hasNamesOfExport = header.cells.every((cell) =>
      isNameInExport(cell?.replace(' (UTC)', '') ?? null),
    );
    // Unlike spreadsheets, an export has no shared list of strings, and declares the format of its header.
    const isWrittenAsExport = stringsPath === undefined && formats[1] === declaredTextFormat;
    const isExport = isWrittenAsExport && header.line === 1 && hasNamesOfExport;

    async function* readRecords(): AsyncGenerator<readonly CsvRecord[]> {
      for await (const records of readSheet({ keepsBlankRows: isExport }))
        yield records.map((record) => padRecord(record, width));
    }
    return { header, hasUtf8Mark: false, isExport, isDump: false, isSheet: true, readRecords };
  }

  // A sheet has no delimiter. Messages join its cells with commas.
  const records = await readFirstRecords(readSheet({ keepsBlankRows: false }));
  return { starts: [{ delimiter: ',', records }], openBody };
}

/** A sheet does not store the empty cells at the end of a row. They must count as empty, and not as missing columns. */
function padRecord(record: CsvRecord, width: number): CsvRecord {
  if (record.cells.length >= width) return record;
  return { ...record, cells: Array.from({ length: width }, (_, index) => record.cells[index] ?? null) };
}

async function readFirstRecords(chunks: AsyncIterable<readonly CsvRecord[]>): Promise<readonly CsvRecord[]> {
  const filledRecords: CsvRecord[] = [];
  for await (const records of chunks) {
    filledRecords.push(...records.filter((record) => countFilledCells(record) > 0));
    if (filledRecords.length >= maxStartRecords) break;
  }

  const firstRecords = filledRecords.slice(0, maxStartRecords);
  const width = Math.max(0, ...firstRecords.map(({ cells }) => cells.length));
  return firstRecords.map((record) => padRecord(record, width));
}

async function findFilledSheets(
  archive: Archive,
  sheets: readonly SheetEntry[],
): Promise<readonly SheetEntry[]> {
  const filledSheets: SheetEntry[] = [];
  const seenPaths = new Set<string>();
  for (const sheet of sheets) {
    if (!sheet.isVisible || seenPaths.has(sheet.path.toLowerCase())) continue;
    seenPaths.add(sheet.path.toLowerCase());
    if (await hasValues(archive.readText(sheet.path))) filledSheets.push(sheet);
  }
  return filledSheets;
}

async function chooseSheet(
  archive: Archive,
  sheets: readonly SheetEntry[],
  givenName: string | undefined,
): Promise<SheetEntry> {
  // The names of the sheets of one workbook differ in more than case.
  const namedSheet = sheets.find(({ name }) => name.toLowerCase() === givenName?.toLowerCase());
  if (namedSheet !== undefined) return namedSheet;

  const filledSheets = await findFilledSheets(archive, sheets);
  const [first] = filledSheets;
  if (first === undefined)
    throw createUnreadableError(null, 'The workbook is empty: no visible sheet has a cell');
  if (givenName === undefined && filledSheets.length === 1) return first;

  const choices = filledSheets.map(({ name }) => name);
  const fact = givenName === undefined ? 'several sheets' : `no sheet ${quoteExcerpt(givenName)}`;
  const advice = `choose one of ${choices.map(quoteExcerpt).join(', ')} with --sheet`;
  throw createUnreadableError(null, `The workbook has ${fact}: ${advice}`, { option: 'sheet', choices });
}
