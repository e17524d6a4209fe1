import { parseLocalizedNumber } from '../../base/localized-numbers.js';
import { isBlank, type CsvRecord } from './csv-records.js';
import type { GridBody } from './grid.js';
import { createUnreadableError, readChoices } from './row-file.js';

/* Recognizes the row of totals below a table. As a stored row, it would double each sum. */

const totalsLabel = /^\s*(grand |sub)?(totals?|sum|summe|gesamt|totale|totaal)\s*:?\s*$/i;

/** A file can have rounded numbers, and the sum of their exact values. */
const sumTolerance = 0.001;

/** True if the first filled cell is a word such as `Total`. */
export function hasTotalsLabel(cells: readonly (string | null | undefined)[]): boolean {
  return totalsLabel.test(cells.find((cell) => !isBlank(cell ?? null)) ?? '');
}

/** Streams the records of a grid. After the last record, rejects with UnreadableFileError if that record sums up the rows above it. */
export async function* readRecordsWithoutTotals(body: GridBody): AsyncGenerator<readonly CsvRecord[]> {
  let last: CsvRecord | undefined;
  for await (const records of body.readRecords()) {
    last = records.findLast(({ cells }) => !cells.every(isBlank)) ?? last;
    yield records;
  }

  // The label alone proves nothing: a company or a translated word can be `Total`.
  if (last === undefined || !hasTotalsLabel(last.cells) || !(await hasSumOfRowsAbove(last, body))) return;
  throw createUnreadableError(
    last.line,
    'This line has the totals of the rows above it: remove it. If it is a row, move it up',
  );
}

async function hasSumOfRowsAbove(last: CsvRecord, body: GridBody): Promise<boolean> {
  const candidates = [...last.cells.keys()].flatMap((index) =>
    readChoices.decimal.flatMap((decimalSign) => {
      const parse = ({ cells }: CsvRecord) =>
        Number(parseLocalizedNumber(cells[index]?.trim() ?? '', decimalSign) ?? 0);
      return parse(last) === 0 ? [] : [{ parse, sum: 0, count: 0 }];
    }),
  );

  const { header } = body;
  const isSummed = ({ line, cells }: CsvRecord) =>
    (header.isMissing ? line >= header.line : line > header.line) && !hasTotalsLabel(cells);
  for await (const records of body.readRecords()) {
    for (const record of records.filter(isSummed)) {
      for (const candidate of candidates) {
        const number = candidate.parse(record);
        candidate.sum += number;
        if (number !== 0) candidate.count += 1;
      }
    }
  }

  // A single number above an equal number is no sum.
  return candidates.some(
    ({ parse, sum, count }) => count > 1 && Math.abs(sum - parse(last)) <= sumTolerance * Math.abs(sum),
  );
}
