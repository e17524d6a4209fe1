import { isBlank, type CsvRecord } from './csv-records.js';
import type { GridBody } from './grid.js';
import { listNamedMarkers } from './null-markers.js';
import { UnreadableFileError, type FileReading } from './row-file.js';

/*
 * Where all columns are nullable, a line of empty cells can be a row of nulls. At the end of a file it is not: editors leave empty lines
 * there, and spreadsheets save each row that once had a value or a format.
 */

/** True for a line that has an empty cell in each column of the header. */
export const isRowOfNulls = ({ cells }: CsvRecord, { header }: GridBody): boolean =>
  !header.isMissing && cells.length === header.cells.length && cells.every((cell) => cell === null);

/** True if each line of empty cells is a stored row. A spreadsheet can save CSV that looks like an export, with lines such as `,,`. */
export const hasRowsOfNulls = ({ isExport, isSheet, header }: GridBody): boolean =>
  isExport && (isSheet || header.cells.length === 1);

/** Returns the body without the rows of nulls at its end. */
export function skipEmptyEnd(body: GridBody, { options, warnings }: FileReading): GridBody {
  if (hasRowsOfNulls(body) || (body.isExport && listNamedMarkers(options).includes(''))) return body;

  const advice = body.isExport ? ". If they are rows of nulls, add --null ''" : '';
  let lastFilledLine: number | undefined;
  async function* readRecords(): AsyncGenerator<readonly CsvRecord[]> {
    for await (const records of body.readRecords()) {
      if (!records.some((record) => isRowOfNulls(record, body))) {
        yield records;
        continue;
      }

      const end = (lastFilledLine ??= await findLastFilledLine(body));
      const isSkipped = (record: CsvRecord) => record.line > end && isRowOfNulls(record, body);
      if (records.some(isSkipped)) warnings.add(`The empty lines below line ${end} are skipped${advice}`);
      yield records.filter((record) => !isSkipped(record));
    }
  }
  return { ...body, readRecords };
}

async function findLastFilledLine(body: GridBody): Promise<number> {
  let line = 0;
  try {
    for await (const records of body.readRecords())
      line = records.findLast(({ cells }) => !cells.every(isBlank))?.line ?? line;
  } catch (error) {
    // The error is reported when the rows are read, after the problems of the rows before it.
    if (!(error instanceof UnreadableFileError)) throw error;
  }
  return line;
}
