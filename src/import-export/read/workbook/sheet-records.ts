/* Reads the rows of one sheet, including its hidden rows and columns. Of merged cells, only the first has the value. */
import { isBlank, type CellKind, type CsvRecord } from '../csv-records.js';
import { createUnreadableError, formatLines, maxFileBytes, quoteExcerpt } from '../row-file.js';
import { createDamagedError, createTooLargeError } from './archive.js';
import {
  formatDateCell,
  formatNumberCell,
  generalFormat,
  isDisputedDay,
  type NumberFormat,
} from './number-formats.js';
import type { WorkbookIndex } from './parts.js';
import { parseXml, StringCollector, type Attributes, type XmlListener } from './xml.js';

/** What the cells of a sheet refer to. */
export interface SheetContext extends Pick<
  WorkbookIndex,
  'dateSystem' | 'isDateSystemKnown' | 'needsCalculation'
> {
  readonly strings: readonly string[];
  readonly formats: readonly NumberFormat[];
  readonly warnings: Set<string>;
  /** True for an export, in which a row of blank cells is a stored row. */
  readonly keepsBlankRows: boolean;
  /** True to read a row whose formulas sum other rows like any row. */
  readonly keepsTotals: boolean;
}

/** Bounds the memory, because a few bytes can put a cell into the last of 16,384 columns. */
const maxColumns = 1024;
/** The number of rows in a sheet of Excel. Bounds the time for blank rows, which no other limit counts. */
const maxRows = 2 ** 20;

interface Cell {
  readonly text: string;
  readonly kind: CellKind;
  /** The stored number, if `text` is rounded. */
  readonly float?: string;
}

const currencySymbol = /\p{Sc}/u;

const disputedDayWarning =
  'Dates before March 1900 are read as Excel shows them. If your spreadsheet shows them a day earlier, enter them as text';

/** Returns 0 for `A1`, and 27 for `AB7`. */
function parseColumnIndex(reference: string): number {
  let number = 0;
  for (let position = 0; position < reference.length; position++) {
    const letterNumber = reference.charCodeAt(position) - 64;
    if (letterNumber < 1) break;
    number = number * 26 + letterNumber;
  }
  return number - 1;
}

/** Matches the formula in the total row of an Excel table, such as `SUBTOTAL(109,Table1[Price])`. */
const tableTotal = /^SUBTOTAL\(1\d\d,[^[\]]*\[[^[\]]*\]\)$/;
/** Captures the cells of `SUM(D2:D18)` and of `SUBTOTAL(9,D2:D18)`. */
const sumFunction = /^(?:SUM\(|SUBTOTAL\(\d+,)(.*)\)$/i;

/** True if a formula sums several cells of its own column, and nothing else. `D3+$D$1` is a step in a series, and no sum. */
function sumsOwnColumn(formula: string, columnIndex: number): boolean {
  const text = formula.replace(/^[=+]+/, '');
  const terms = sumFunction.exec(text)?.[1]?.replaceAll('$', '').split(/[:,+]/) ?? text.split('+');
  const isInColumn = (term: string) => /^[A-Z]+\d+$/.test(term) && parseColumnIndex(term) === columnIndex;
  return tableTotal.test(text) || (terms.length > 1 && terms.every((term) => isInColumn(term.trim())));
}

/** Turns the XML of a sheet into records. A row without values gives no record, except in an export. */
class SheetListener implements XmlListener {
  readonly records: CsvRecord[] = [];
  /** The lines that were skipped because their formulas sum other rows. */
  readonly totalsLines: number[] = [];
  readonly #context: SheetContext;
  readonly #collector = new StringCollector();
  #line = 0;
  #rowCount = 0;
  /** The cells of the current row, by the index of their column. */
  readonly #cells = new Map<number, Cell>();
  /** The first unit in each column, such as `$` or `kg`. */
  readonly #units = new Map<number, string>();
  #columnIndex = -1;
  #cellAttributes: Attributes = {};
  /** The formula of the current cell, or null. It is empty if the cell shares the formula of an earlier cell. */
  #formula: string | null = null;
  #isInFormula = false;
  /** How many cells of the current row sum their columns, and how many have numbers without a formula. */
  #sumCount = 0;
  #constantCount = 0;
  /** The first cell of the current row whose formula has no saved result. */
  #uncalculatedCell: string | null = null;
  /** The length of all cells so far. Many cells can refer to one long string, so the size of the XML does not limit that length. */
  #totalLength = 0;

  constructor(context: SheetContext) {
    this.#context = context;
  }

  onOpen(name: string, getAttributes: () => Attributes): void {
    this.#isInFormula = name === 'f';
    if (name === 'c') this.#beginCell(getAttributes());
    else if (name === 'row') this.#beginRow(getAttributes());
    else if (name === 'f') this.#formula = '';
    else this.#collector.onOpen(name);
  }

  onText(text: string): void {
    if (this.#isInFormula) this.#formula += text;
    else this.#collector.onText(text);
  }

  onClose(name: string): void {
    this.#isInFormula = false;
    this.#collector.onClose(name);
    if (name === 'c') this.#finishCell();
    else if (name === 'row') this.#finishRow();
  }

  #finishRow(): void {
    // A row of data can have the sum of another table beside it.
    if (!this.#context.keepsTotals && this.#sumCount >= Math.max(1, this.#constantCount)) {
      this.totalsLines.push(this.#line);
      return;
    }
    if (this.#uncalculatedCell !== null) {
      const message = `The formula in ${this.#uncalculatedCell.slice(0, 10)} has no saved result: open the file in a spreadsheet, recalculate it, and save it`;
      throw createUnreadableError(this.#line, message);
    }

    const hasValue = [...this.#cells.values()].some(({ text }) => !isBlank(text));
    const hasCells = this.#columnIndex >= 0;
    if (!hasValue && !(hasCells && this.#context.keepsBlankRows)) return;

    const width = Math.max(0, ...this.#cells.keys()) + 1;
    const row = Array.from({ length: width }, (_, index) => this.#cells.get(index));
    const cells = row.map((cell) => cell?.text ?? null);
    const kinds = row.map((cell) => cell?.kind);
    const floats = row.some((cell) => cell?.float) && { floats: row.map((cell) => cell?.float) };
    this.records.push({ line: this.#line, cells, kinds, ...floats });
  }

  #beginRow({ r: number }: Attributes): void {
    const line = number === undefined ? this.#line + 1 : Number(number);
    // An import identifies a row by its line, and relies on their order.
    if (!Number.isSafeInteger(line) || line <= this.#line)
      throw createDamagedError('its rows are out of order');

    this.#rowCount += 1;
    if (this.#rowCount > maxRows) throw createDamagedError(`a sheet has more than ${maxRows} rows`);

    this.#line = line;
    this.#cells.clear();
    this.#columnIndex = -1;
    this.#sumCount = 0;
    this.#constantCount = 0;
    this.#uncalculatedCell = null;
  }

  #beginCell(attributes: Attributes): void {
    const reference = attributes['r'];
    this.#columnIndex = reference === undefined ? this.#columnIndex + 1 : parseColumnIndex(reference);
    this.#cellAttributes = attributes;
    this.#formula = null;
  }

  #finishCell(): void {
    const cell = this.#readCell(this.#collector.take());
    const index = this.#columnIndex;
    if (this.#formula === null && cell?.kind === 'number') this.#constantCount += 1;
    if (this.#formula && sumsOwnColumn(this.#formula, index)) this.#sumCount += 1;
    if (cell === null) return;

    if (index < 0) throw createDamagedError('a cell has no column');
    if (index >= maxColumns)
      throw createUnreadableError(
        this.#line,
        `The row has a value beyond the first ${maxColumns} columns: remove it`,
      );
    this.#totalLength += cell.text.length;
    if (this.#totalLength > maxFileBytes) throw createTooLargeError();

    this.#cells.set(index, cell);
  }

  /** Returns null for an empty cell. `stored` is the value in the file, which for a formula is its last result. */
  #readCell(stored: string): Cell | null {
    const { t: type = 'n', r: reference = '' } = this.#cellAttributes;
    if (type === 'inlineStr') return { text: stored, kind: 'string' };
    // The type `str` is for a formula whose result is a string, which can be empty. A program that computes nothing saves 0.
    const lacksResult = this.#context.needsCalculation
      ? /^0?$/.test(stored) && type !== 'b'
      : stored === '' && type !== 'str';
    if (this.#formula !== null && lacksResult) this.#uncalculatedCell ??= reference;
    if (stored === '') return null;

    if (type === 'n') return this.#readNumber(stored);
    if (type === 'b') return { text: String(stored === '1' || stored === 'true'), kind: 'boolean' };
    if (type === 'd') return { text: stored, kind: 'date' };
    if (type !== 's') return { text: stored, kind: 'string' };

    const text = this.#context.strings[Number(stored)];
    if (text === undefined) throw createDamagedError('a cell refers to a missing string');
    return { text, kind: 'string' };
  }

  /** A number is read without the first unit of its column, with a warning unless that is a currency. */
  #noteUnit(unit: string): void {
    const index = this.#columnIndex;
    if (this.#units.has(index)) return;

    this.#units.set(index, unit);
    if (!currencySymbol.test(unit))
      this.#context.warnings.add(
        `The numbers of column ${index + 1} are read without the ${quoteExcerpt(unit)} of their format`,
      );
  }

  #readNumber(stored: string): Cell {
    const value = Number(stored);
    if (!Number.isFinite(value)) return { text: stored, kind: 'string' };

    const { formats, dateSystem, isDateSystemKnown, warnings } = this.#context;
    const format = formats[Number(this.#cellAttributes['s'] ?? 0)] ?? generalFormat;
    if (format.kind === 'number' && format.unit) {
      this.#noteUnit(format.unit);
      // No field for numbers accepts this text, so the amounts of two units are never merged.
      if (format.unit !== this.#units.get(this.#columnIndex))
        return { text: `${formatNumberCell(value, format)} (${format.unit})`, kind: 'string' };
    }
    const isDate = format.kind !== 'number' && format.kind !== 'percent';
    const date = isDate ? formatDateCell(value, format, dateSystem) : null;
    if (!isDateSystemKnown && date?.startsWith('1900-') && isDisputedDay(value))
      warnings.add(disputedDayWarning);
    if (date !== null) return { text: date, kind: /^\d{4}-/.test(date) ? 'date' : 'string' };

    const text = formatNumberCell(value, format);
    const isRounded = format.kind !== 'percent' && Number(text) !== value;
    return isRounded ? { text, kind: 'number', float: String(value) } : { text, kind: 'number' };
  }
}

/** Streams the rows of a sheet. The line of a record is the number of its row. @throws UnreadableFileError */
export async function* parseSheet(
  chunks: AsyncIterable<string>,
  context: SheetContext,
): AsyncGenerator<readonly CsvRecord[]> {
  const listener = new SheetListener(context);
  for await (const _ of parseXml(chunks, listener)) {
    if (listener.records.length > 0) yield listener.records.splice(0);
  }

  const { totalsLines } = listener;
  if (totalsLines.length > 0)
    context.warnings.add(
      `The formulas in ${formatLines(totalsLines)} sum other rows, so these totals are skipped. To import them, use --totals keep`,
    );
}

/** Resolves to true as soon as a cell of the sheet has a value. */
export async function hasValues(chunks: AsyncIterable<string>): Promise<boolean> {
  let hasValue = false;
  const listener: XmlListener = {
    onOpen(name) {
      hasValue ||= name === 'v' || name === 'is';
    },
  };
  for await (const _ of parseXml(chunks, listener)) {
    if (hasValue) return true;
  }
  return false;
}
