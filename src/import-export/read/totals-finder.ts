import { parseLocalizedNumber, toHalfWidth } from '../../base/localized-numbers.js';
import type { CsvRecord } from './csv-records.js';
import type { ReadChoice } from './row-file.js';

/*
 * Finds the rows of totals in a table by their arithmetic, in one pass. A row "adds up" if one of its amounts is the sum of the rows above
 * it: of all rows, or of those below an earlier row that adds up. A row can also add up by chance, as in 1, 2, 3. So each such row only
 * starts a possible reading of the table, and later rows are tried against several readings. The first line can also have the
 * sums of all rows below it.
 */

export interface TotalsColumns {
  /** The positions of the columns whose numbers can be summed: no keys, and no references. */
  readonly amounts: readonly number[];
  /** The positions of the columns of each unique key. A row with an id of its own is no row of totals. */
  readonly keys: readonly (readonly number[])[];
  /** How a number such as `1,234` is read, until another number of its column shows that. */
  readonly decimal: ReadChoice<'decimal'>;
}

/** Has two items for each column of amounts: a sum, and how many of its terms are not zero. */
type Tally = readonly number[];

/** A reading of the table in which this line and those of `previous` have totals, and all other lines are rows. */
interface Reading {
  readonly line: number;
  readonly previous: Reading | null;
  /** The tally of the totals up to this line, and that of the rows. */
  readonly totals: Tally;
  readonly rows: Tally;
  /** How many lines with amounts the table has up to this line. */
  readonly position: number;
  /** The most terms that one of its totals has. A single term is no sum. */
  readonly termCount: number;
  /** How many of its lines look unlike rows, minus how many look like rows. */
  readonly evidence: number;
}

/** The sum that a line has, if `previous` is the right reading of the lines above it. `error` is relative. */
type Match = Pick<Reading, 'termCount'> & { readonly previous: Reading; readonly error: number };

/** The rows that an amount in `cells` is compared with. `column` counts only the columns of amounts. */
interface Terms extends Pick<CsvRecord, 'cells'> {
  readonly sum: number;
  readonly termCount: number;
  readonly column: number;
}

/** A file can have rounded numbers, and the sum of their exact values. */
const tolerance = 0.001;
/** Small numbers can be further off, as in 0.33 + 0.33 + 0.33 = 1.00, if the rounding of their last digits explains that. */
const toleranceOfRounding = 0.05;
const floatNoise = 1e-12;
/** Bound the work for each row. */
const maxReadings = 8;
const maxGroupsInSubtotal = 200;
/** So many lines, such as a tax or an average, can follow totals that have more terms than that. */
const maxFooterLines = 3;

/** True for a cell such as `17` or `A-1`, and false for a label in any language. */
const isId = (cell: string | null | undefined): boolean =>
  cell != null && /\d/.test(cell) && !/\s/.test(cell.trim());

const countPlaces = (cell: string | null | undefined): number =>
  /[.,](\d+)\D*$/.exec(cell ?? '')?.[1]?.length ?? 0;

export class TotalsFinder {
  readonly #columns: TotalsColumns;
  readonly #decimalSigns: ReadChoice<'decimal'>[];
  /** The amounts of the current record. This code runs for each row of an import, so it allocates nothing for an ordinary row. */
  readonly #amounts: number[];
  /** The tally of all lines so far. */
  readonly #tally: number[];
  /** The reading without any totals. */
  readonly #start: Reading;
  readonly #readings: Reading[];
  /** The last reading whose line lacks a value that all rows have, and the column of that value. */
  #withGap: { readonly reading: Reading; readonly index: number } | null = null;
  /** The positions of the columns that have a value in each row. */
  #filledColumns: readonly number[] | null = null;
  #cellsAbove: CsvRecord['cells'] = [];
  #position = 0;
  #first: { readonly record: CsvRecord; readonly amounts: readonly number[] } | null = null;
  /** The positions of the columns in which only the first line has no value. */
  #gapsOfFirst: readonly number[] = [];

  constructor(columns: TotalsColumns) {
    this.#columns = columns;
    this.#decimalSigns = columns.amounts.map(() => columns.decimal);
    this.#amounts = columns.amounts.map(() => 0);
    const zeros = columns.amounts.flatMap(() => [0, 0]);
    this.#tally = [...zeros];
    this.#start = {
      line: 0,
      previous: null,
      totals: zeros,
      rows: zeros,
      position: 0,
      termCount: 0,
      evidence: 0,
    };
    this.#readings = [this.#start];
  }

  /** Takes the next record below the header. Returns true if it adds up. */
  add(record: CsvRecord): boolean {
    const { line, cells } = record;
    const amounts = this.#amounts;
    if (!this.#parseAmounts(record)) return false;

    this.#compareWithFirst(record);
    const gap = this.#findGap(cells);
    const hasGap = gap !== undefined;
    const match = this.#findSum(amounts, cells);
    const isUnlikeRows = match !== null && (hasGap || this.#extendsLabelAbove(cells));
    const addsUp = match !== null && (match.termCount > 1 || isUnlikeRows);

    this.#position += 1;
    this.#cellsAbove = cells;
    if (addsUp) {
      const { previous, termCount } = match;
      const rows = this.#tally.map((item, at) => item - (previous.totals[at] ?? 0));
      const totals = addAmounts([...previous.totals], amounts);
      const reading = {
        line,
        previous,
        rows,
        totals,
        position: this.#position,
        termCount: Math.max(termCount, previous.termCount),
        evidence: previous.evidence + (isUnlikeRows ? 1 : -1),
      };
      if (this.#readings.push(reading) > maxReadings) this.#readings.splice(1, 1);
      if (hasGap && reading.termCount > 1) this.#withGap = { reading, index: gap };
    } else {
      if (hasGap || this.#filledColumns === null)
        this.#filledColumns = (this.#filledColumns ?? [...cells.keys()]).filter((index) => cells[index]);
      // A gap shows nothing if an ordinary row has it too.
      const isBelowFooter = this.#position - (this.#withGap?.reading.position ?? 0) > maxFooterLines;
      if (this.#withGap !== null && isBelowFooter && !cells[this.#withGap.index]) this.#withGap = null;
    }
    addAmounts(this.#tally, amounts);
    return addsUp;
  }

  /** Returns the lines that look like totals if the table ends here. To add up is not enough for an ordinary line amid the table. */
  listLines(): readonly number[] {
    const atEnd = this.#readings.findLast(({ position, termCount }) => {
      const footerLines = termCount > maxFooterLines ? maxFooterLines : 0;
      return termCount > 1 && this.#position - position <= footerLines;
    });

    const lines = [];
    for (let reading = atEnd ?? this.#withGap?.reading; reading?.previous; reading = reading.previous)
      lines.push(reading.line);
    return lines.toReversed();
  }

  /** Returns the first line if it has the sums of all others. Sorted rows such as 3, 2, 1 do that too, so one sum needs a gap beside it. */
  findLeadingLine(): number | undefined {
    if (this.#first === null || this.#hasId(this.#first.record.cells)) return undefined;

    const { record, amounts } = this.#first;
    const sums = amounts.filter((amount, column) => {
      const sum = (this.#tally[2 * column] ?? 0) - amount;
      const termCount = (this.#tally[2 * column + 1] ?? 0) - 1;
      return termCount > 1 && this.#isSum(amount, { sum, termCount, column, cells: record.cells });
    });
    return sums.length > (this.#gapsOfFirst.length > 0 ? 0 : 1) ? record.line : undefined;
  }

  #compareWithFirst(record: CsvRecord): void {
    const { cells } = record;
    if (this.#first === null) {
      this.#first = { record, amounts: [...this.#amounts] };
      this.#gapsOfFirst = [...cells.keys()].filter((index) => !cells[index]);
    } else if (this.#gapsOfFirst.some((index) => !cells[index])) {
      this.#gapsOfFirst = this.#gapsOfFirst.filter((index) => cells[index]);
    }
  }

  /** Whole numbers count as exact, and two terms meet a rounded sum too often by chance. */
  #isSum(amount: number, { sum, termCount, column, cells }: Terms): boolean {
    const error = Math.abs(amount / sum - 1);
    if (error <= tolerance) return true;
    if (!(error <= toleranceOfRounding)) return false;

    const index = this.#columns.amounts[column] ?? 0;
    const places = Math.max(countPlaces(cells[index]), countPlaces(this.#cellsAbove[index]));
    return places > 0 && termCount > 2 && Math.round(Math.abs(amount - sum) * 10 ** places) <= termCount / 2;
  }

  /** Returns the reading in which an amount is closest to a sum. Among equally close readings, the evidence decides. */
  #findSum(amounts: readonly number[], cells: CsvRecord['cells']): Match | null {
    let best: Match | null = null;
    for (const previous of this.#readings) {
      // A sum begins below the last totals, or at the top. Directly below totals, it can also span several groups.
      let groupsLeft = previous.position === this.#position ? maxGroupsInSubtotal : 1;
      for (let from: Reading | null = previous; from !== null; from = from.previous) {
        if (groupsLeft === 0) from = this.#start;
        groupsLeft -= 1;

        let error = Infinity;
        let termCount = 0;
        for (let column = 0; column < amounts.length; column++) {
          const amount = amounts[column] ?? 0;
          const sum = this.#tallyRows(2 * column, previous, from);
          const columnError = Math.abs(amount / sum - 1);
          if (!(columnError <= toleranceOfRounding)) continue;

          const terms = { sum, termCount: this.#tallyRows(2 * column + 1, previous, from), column, cells };
          if (!this.#isSum(amount, terms)) continue;
          error = Math.min(error, columnError);
          termCount = Math.max(termCount, terms.termCount);
        }
        const isCloser = error < (best?.error ?? Infinity) - floatNoise;
        const isAsClose = best !== null && error < best.error + floatNoise;
        if (isCloser || (isAsClose && previous.evidence >= (best?.previous.evidence ?? 0)))
          best = { previous, termCount, error };
      }
    }
    return best === null || this.#hasId(cells) ? null : best;
  }

  #hasId(cells: CsvRecord['cells']): boolean {
    return this.#columns.keys.some((key) => key.every((index) => isId(cells[index])));
  }

  /** Returns the position of an empty cell whose column has a value in each row. */
  #findGap(cells: CsvRecord['cells']): number | undefined {
    for (const index of this.#filledColumns ?? []) if (!cells[index]) return index;
    return undefined;
  }

  /** Returns false if all amounts are zero. */
  #parseAmounts(record: CsvRecord): boolean {
    const { amounts: indexes } = this.#columns;
    let hasAmount = false;
    for (let column = 0; column < indexes.length; column++) {
      const amount = this.#parseAmount(record, indexes[column] ?? 0, column);
      this.#amounts[column] = amount;
      hasAmount ||= amount !== 0;
    }
    return hasAmount;
  }

  /** Returns one item of the tally of the rows below the line of `from`. */
  #tallyRows(item: number, reading: Reading, from: Reading): number {
    return (this.#tally[item] ?? 0) - (reading.totals[item] ?? 0) - (from.rows[item] ?? 0);
  }

  /** True for `West Total` below `West`, as a spreadsheet labels the subtotal of a group. */
  #extendsLabelAbove(cells: CsvRecord['cells']): boolean {
    return this.#cellsAbove.some(
      (above, index) => above && cells[index] !== above && cells[index]?.includes(above),
    );
  }

  /** Returns 0 for a cell without a number. */
  #parseAmount({ cells, kinds }: CsvRecord, index: number, column: number): number {
    const cell = cells[index];
    if (cell == null) return 0;
    const sign = kinds?.[index] === 'number' ? 'point' : (this.#decimalSigns[column] ?? 'point');
    const plainNumber = sign === 'point' || !cell.includes('.') ? Number(cell) : Number.NaN;
    if (Number.isFinite(plainNumber)) return plainNumber;

    const text = toHalfWidth(cell).replace('%', '').trim();
    const otherSign = sign === 'point' ? 'comma' : 'point';
    const number = parseLocalizedNumber(text, sign);
    const otherNumber = number === null ? parseLocalizedNumber(text, otherSign) : null;
    if (otherNumber !== null) this.#decimalSigns[column] = otherSign;
    return Number(number ?? otherNumber);
  }
}

function addAmounts(tally: number[], amounts: readonly number[]): Tally {
  for (let column = 0; column < amounts.length; column++) {
    const amount = amounts[column] ?? 0;
    tally[2 * column] = (tally[2 * column] ?? 0) + amount;
    tally[2 * column + 1] = (tally[2 * column + 1] ?? 0) + (amount === 0 ? 0 : 1);
  }
  return tally;
}
