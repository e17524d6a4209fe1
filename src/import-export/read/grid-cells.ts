import { hiddenMarker, incompleteMarker, unescapeMarker, unescapeText } from '../markers.js';
import { findQuotedCells, type CellKind, type CsvRecord } from './csv-records.js';
import { unescapeDumpCell } from './dumps.js';
import type { GridBody } from './grid.js';
import { listNamedMarkers, nullMarkers } from './null-markers.js';
import { createIncompleteExportError, type FileReadOptions } from './row-file.js';

/**
 * Tells what the records and cells of a grid stand for, as far as that depends on no field. A "null marker" is a cell such as `NULL`
 * or `\N`, which can mean null or be a real string; the option `null` decides.
 */
export class GridCells {
  readonly #body: GridBody;
  readonly #markers: readonly string[];
  /** Returns the text of a cell without the escapes of its format. */
  readonly unescape: (cell: string) => string;

  constructor(body: GridBody, options: FileReadOptions) {
    this.#body = body;
    const markers = options.null === undefined ? nullMarkers : listNamedMarkers(options);
    const dumpMarkers = body.isDump ? ['\\N'] : [];
    this.#markers = [...markers, ...dumpMarkers].filter((marker) => marker !== '');

    if (body.isDump) this.unescape = unescapeDumpCell;
    else this.unescape = body.isSheet ? unescapeMarker : unescapeText;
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

  /** An export has `#HIDDEN` for a value that its user may not read. */
  isHidden(cell: string | null): boolean {
    return cell === hiddenMarker && !this.#body.isDump;
  }

  /** True for a marker that the user has named or, without the option `null`, for a marker that dumps use. */
  looksLikeNullMarker(cell: string, kind: CellKind | undefined): boolean {
    if (this.#markers.includes(cell)) return true;
    // The format of a number in a sheet can add zeros, as in `-999.00`.
    return kind === 'number' && this.#markers.includes(cell.replace(/\.0+$|(\.\d*[1-9])0+$/, '$1'));
  }

  /** Returns for each cell whether quotes mark it as a string, as in `"NULL"`. Quotes mean nothing if the file quotes every cell. */
  findQuotedStrings({ cells, raw }: CsvRecord): readonly boolean[] {
    const { header } = this.#body;
    // A record has `raw` only if it contains a quote.
    const isQuoted = raw === undefined ? [] : findQuotedCells(raw, header);
    const headerHasQuotes = header.raw !== undefined;
    const quotesEveryCell = headerHasQuotes && isQuoted.every(Boolean);
    return cells.map((_, index) => !quotesEveryCell && isQuoted[index] === true);
  }
}
