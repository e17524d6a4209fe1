import { parseLocalizedNumber } from '../../base/localized-numbers.js';
import { isBlank, type CsvRecord } from './csv-records.js';
import type { GridBody } from './grid.js';
import { createUnreadableError, readChoices } from './row-file.js';

/* Recognizes the rows of totals in a table. As stored rows, they would double each sum. */

const totalsLabel =
  /^\s*(grand |sub-?)?(totals?|sum|(zwischen|gesamt)?summe|gesamt|totale|totaal)(?![\p{L}\d_])/iu;

/** A file can have rounded numbers, and the sum of their exact values. */
const sumTolerance = 0.001;

/** True if the first filled cell begins with a word such as `Total`. */
export function hasTotalsLabel(cells: readonly (string | null | undefined)[]): boolean {
  return totalsLabel.test(cells.find((cell) => !isBlank(cell ?? null)) ?? '');
}

/** Streams the records of a grid. After the last record, rejects with UnreadableFileError if a record sums up the rows above it. */
export async function* readRecordsWithoutTotals(body: GridBody): AsyncGenerator<readonly CsvRecord[]> {
  let width = 0;
  for await (const records of body.readRecords()) {
    for (const { cells } of records) if (hasTotalsLabel(cells)) width = Math.max(width, cells.length);
    yield records;
  }

  // The label alone proves nothing: a company or a translated word can be `Total`.
  const line = width === 0 ? null : await findLineWithSum(body, width);
  if (line === null) return;
  throw createUnreadableError(
    line,
    'This line has the totals of the rows above it: remove all such lines. If it is a row, move it up',
  );
}

class Sum {
  #value = 0;
  #count = 0;

  add(number: number): void {
    this.#value += number;
    if (number !== 0) this.#count += 1;
  }

  /** A single number above an equal number is no sum. */
  equals(number: number): boolean {
    return (
      number !== 0 &&
      this.#count > 1 &&
      Math.abs(this.#value - number) <= sumTolerance * Math.abs(this.#value)
    );
  }
}

/** Resolves to the first line with a label that has a sum of one of the first columns: of all rows, or of those since the last label. */
async function findLineWithSum(body: GridBody, width: number): Promise<number | null> {
  const columns = readChoices.decimal.flatMap((decimalSign) =>
    Array.from({ length: width }, (_, index) => ({
      index,
      decimalSign,
      total: new Sum(),
      subtotal: new Sum(),
    })),
  );

  const { header } = body;
  const isRow = ({ line }: CsvRecord) => (header.isMissing ? line >= header.line : line > header.line);
  for await (const records of body.readRecords()) {
    for (const { line, cells } of records.filter(isRow)) {
      const hasLabel = hasTotalsLabel(cells);
      for (const column of columns) {
        const number = Number(
          parseLocalizedNumber(cells[column.index]?.trim() ?? '', column.decimalSign) ?? 0,
        );
        if (!hasLabel) {
          column.total.add(number);
          column.subtotal.add(number);
        } else if (column.total.equals(number) || column.subtotal.equals(number)) return line;
        else column.subtotal = new Sum();
      }
    }
  }
  return null;
}
