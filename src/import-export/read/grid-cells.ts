import { hiddenMarker, incompleteMarker, unescapeMarker, unescapeText } from '../markers.js';
import { findQuotedCells, type CellKind, type CsvRecord } from './csv-records.js';
import { unescapeDumpCell } from './dumps.js';
import type { GridBody } from './grid.js';
import { listNamedMarkers } from './null-markers.js';
import { createIncompleteExportError, type FileReadOptions } from './row-file.js';

/** True for a cell such as `'-' is a dash`. */
const isQuotation = (cell: string): boolean => /^'[^']+'(\W|$)/.test(cell);

/**
 * Tells what the records and cells of a grid stand for, as far as that depends on no field. A "null marker" is a cell such as `NULL`
 * or `\N`, which can mean null or be a real string; the option `null` decides.
 */
export class GridCells {
  readonly #body: GridBody;
  readonly #markers: readonly string[];
  /** If the user has named null markers, only these mean null, and an empty cell is the empty string. */
  readonly #emptyCell: '' | null;
  readonly #apostrophes: FileReadOptions['apostrophes'];
  /** The last record that was searched for quotes, and for each of its cells whether quotes mark it as a string. */
  #quoting: { readonly record: CsvRecord; readonly isString: readonly boolean[] } | undefined;

  constructor(body: GridBody, options: FileReadOptions) {
    this.#body = body;
    this.#apostrophes = options.apostrophes;
    const dumpMarkers = body.isDump ? ['\\N'] : [];
    const namedMarkers = listNamedMarkers(options);
    this.#markers = [...namedMarkers, ...dumpMarkers].filter((marker) => marker !== '');
    this.#emptyCell = namedMarkers.length === 0 || namedMarkers.includes('') || body.isSheet ? null : '';
  }

  /** False for the header, and for the titles above it. @throws UnreadableFileError at the last line of a failed export */
  isBelowHeader({ line, cells }: CsvRecord): boolean {
    const { header, isDump } = this.#body;
    const firstRowLine = header.isMissing ? header.line : header.line + 1;
    if (line < firstRowLine) return false;

    if (!isDump && cells[0]?.startsWith(incompleteMarker)) throw createIncompleteExportError(line);
    return true;
  }

  repeatsHeader({ cells }: CsvRecord): boolean {
    const { header } = this.#body;
    return (
      !header.isMissing && cells.length > 1 && cells.every((cell, index) => cell === header.cells[index])
    );
  }

  /** Returns the text without escapes. Null for a cell that stands for null. Undefined for a value that an export has hidden. */
  read(record: CsvRecord, index: number): string | null | undefined {
    const cell = record.cells[index] ?? null;
    if (cell === null) return this.#emptyCell;
    if (this.#isNullMarker(cell, record.kinds?.[index]) && !this.isQuotedString(record, index)) return null;
    if (this.#body.isDump) return unescapeDumpCell(cell);
    if (cell === hiddenMarker) return undefined;
    return this.#body.isSheet ? unescapeMarker(cell) : this.#readApostrophe(cell);
  }

  /** True if `read` has kept an apostrophe in this text that can also be an escape, and the user has not said which it is. */
  hasDoubtfulApostrophe(text: string): boolean {
    if (unescapeText(text) === text || this.#apostrophes !== undefined) return false;
    const { isExport, isDump, isSheet } = this.#body;
    return !(isExport || isDump || isSheet || isQuotation(text));
  }

  /** An export puts an apostrophe before a formula, and a spreadsheet saves it again. In another file, it can be part of the value. */
  #readApostrophe(cell: string): string {
    const action = this.#apostrophes ?? (this.#body.isExport ? 'remove' : 'keep');
    return action === 'remove' ? unescapeText(cell) : cell;
  }

  #isNullMarker(cell: string, kind: CellKind | undefined): boolean {
    if (this.#markers.includes(cell)) return true;
    // The format of a number in a sheet can add zeros, as in `-999.00`.
    return kind === 'number' && this.#markers.includes(cell.replace(/\.0+$|(\.\d*[1-9])0+$/, '$1'));
  }

  /** True if quotes mark a cell as a string, as in `"NULL"`. Quotes mean nothing if the file quotes every cell. */
  isQuotedString(record: CsvRecord, index: number): boolean {
    if (record.raw === undefined) return false;

    if (this.#quoting?.record !== record) {
      const { header } = this.#body;
      const isQuoted = findQuotedCells(record.raw, header);
      const quotesEveryCell = header.raw !== undefined && isQuoted.every(Boolean);
      this.#quoting = { record, isString: quotesEveryCell ? [] : isQuoted };
    }
    return this.#quoting.isString[index] === true;
  }
}
