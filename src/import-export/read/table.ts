import { isZipArchive, loadWorkbookReader, openContent, type ContentOptions } from './content.js';
import { chooseHeaderByShape, listTitleWarnings, describeAssumedHeader } from './csv-header.js';
import { findQuotedCells, isBlank, type CellKind, type CsvRecord } from './csv-records.js';
import { hasRowsOfNulls, isRowOfNulls, skipEmptyEnd } from './empty-end.js';
import { GridCells } from './grid-cells.js';
import { prefersDecimalPoint, type Grid } from './grid.js';
import { isJsonNull, maxKeys, type JsonObject, type JsonRecords } from './json-records.js';
import { emptyLineMessage, listNamedMarkers } from './null-markers.js';
import { CellMistake, createUnreadableError, type ByteSource, type FileReadOptions } from './row-file.js';
import { assertNoUnits, detectShape, canBeRow } from './table-shape.js';
import { guessColumnRoles, skipTotals } from './totals.js';

/* Reads a file without a space, by the code that also reads it for an import. */

export type { CellKind };

export interface TableRecord {
  readonly line: number;
  /**
   * One per column, as the import's cell readers would get them. Null for JSON null, a dump's `\N`, and the markers of the option
   * `null`, or without that option for an empty cell. Other markers such as `NULL` stay text. Undefined for a hidden value, and for a
   * key that an object lacks.
   */
  readonly cells: readonly (string | null | undefined)[];
  /** Only for formats whose cells have types: JSON and xlsx. A cell of the kind `number` always has a decimal point, never a comma. */
  readonly kinds?: readonly (CellKind | undefined)[];
}

export interface Table {
  /**
   * The header of each column, trimmed; '' for a column without one. Null if the file has no header. For JSON, the keys; the list
   * grows while records are read.
   */
  readonly headers: readonly string[] | null;
  readonly isJson: boolean;
  /** Null for JSON and for a sheet. */
  readonly delimiter: string | null;
  /** The positions of the CSV columns that have a value without quotes. The set grows while records are read. */
  readonly unquotedColumns: ReadonlySet<number>;
  /** As the import would set it in CellSettings for this file. */
  readonly prefersDecimalPoint: boolean;
  readonly warnings: ReadonlySet<string>;
  /** Streams the data records (no titles, header or blank lines) in chunks, from the start at each call. */
  records(): AsyncIterable<readonly TableRecord[]>;
}

/** Detects the format, the encoding, the delimiter and the header of a file. Rejects with UnreadableFileError. */
export async function openTable(source: ByteSource, options: ContentOptions): Promise<Table> {
  const content = await openContent(source, options);
  const { warnings } = content;
  if (content.kind === 'json') return openJsonTable(content.json, options, warnings);
  return openGridTable(content.grid, options, warnings);
}

/** Resolves to the names of the visible sheets that have cells. The list is empty if the file is no workbook. Rejects with UnreadableFileError. */
export async function listSheetNames(source: ByteSource): Promise<readonly string[]> {
  if (!(await isZipArchive(source))) return [];
  const { listFilledSheetNames } = await loadWorkbookReader();
  return listFilledSheetNames(source);
}

async function openGridTable(grid: Grid, options: FileReadOptions, warnings: Set<string>): Promise<Table> {
  const shape = detectShape(grid.starts, options.header);
  if (shape === null) throw createUnreadableError(null, 'The file is empty');
  const header = chooseHeaderByShape(shape, options.header ?? (shape.firstIs === 'row' ? 'no' : 'yes'));
  if (options.header === undefined && !header.isMissing) assertNoUnits(shape);
  const body = await grid.openBody(header);
  for (const warning of listTitleWarnings(header)) warnings.add(warning);
  if (options.header === undefined && (header.isMissing || canBeRow(shape)))
    warnings.add(describeAssumedHeader(header));

  const isSingleColumn = header.cells.length === 1;
  const filledBody = isSingleColumn ? skipEmptyEnd(body, { options, warnings }) : body;
  const table = skipTotals(filledBody, guessColumnRoles(body), { options, warnings });
  const gridCells = new GridCells(body, options);
  function isRow(record: CsvRecord): boolean {
    if (!gridCells.isBelowHeader(record) || gridCells.repeatsHeader(record)) return false;
    const { line, cells } = record;
    const canBeNull = isSingleColumn && isRowOfNulls(record, body);
    if (!canBeNull) return !cells.every(isBlank);
    if (options.null === undefined && !hasRowsOfNulls(body))
      throw createUnreadableError(line, emptyLineMessage);
    return true;
  }

  const unquotedColumns = new Set<number>();
  function noteUnquotedCells({ raw, cells }: CsvRecord): void {
    const isQuoted = raw === undefined ? [] : findQuotedCells(raw, header);
    for (const [index, cell] of cells.entries()) {
      if (cell !== null && isQuoted[index] !== true) unquotedColumns.add(index);
    }
  }

  function toTableRecord(record: CsvRecord): TableRecord {
    const { line, kinds } = record;
    // As in an import, a cell beyond the header is a surplus cell, even if it stands for null.
    const width = header.isMissing ? Infinity : header.cells.length;
    const cells = record.cells.map((cell, index) => (index < width ? gridCells.read(record, index) : cell));
    return kinds === undefined ? { line, cells } : { line, cells, kinds };
  }

  return {
    headers: header.isMissing ? null : header.cells.map((cell) => cell?.trim() ?? ''),
    isJson: false,
    delimiter: body.isSheet ? null : header.delimiter,
    unquotedColumns,
    prefersDecimalPoint: prefersDecimalPoint(body),
    warnings,
    async *records() {
      for await (const records of table.readRecords()) {
        const rows = records.filter(isRow);
        if (!body.isSheet) for (const row of rows) noteUnquotedCells(row);
        if (rows.length > 0) yield rows.map(toTableRecord);
      }
    },
  };
}

/** Reads the objects of a JSON file as a table whose columns are the keys, in the order of their first use. */
export function openJsonTable(json: JsonRecords, options: FileReadOptions, warnings: Set<string>): Table {
  const headers: string[] = [];
  const indexesByHeader = new Map<string, number>();
  const markers = listNamedMarkers(options);

  function toTableRecord(line: number, { values, unrounded }: JsonObject): TableRecord {
    const cells: (string | null | undefined)[] = headers.map(() => undefined);
    const kinds: (CellKind | undefined)[] = headers.map(() => undefined);
    for (const [key, value] of Object.entries(values)) {
      const header = key.trim();
      if (!indexesByHeader.has(header) && headers.length < maxKeys) {
        indexesByHeader.set(header, headers.length);
        headers.push(header);
      }
      const index = indexesByHeader.get(header);
      if (index === undefined) continue;

      const kind = isJsonNull(value, markers) ? undefined : getJsonKind(value);
      kinds[index] = kind;
      if (kind === undefined) cells[index] = null;
      else cells[index] = typeof value === 'string' ? value : JSON.stringify(unrounded[key]);
    }
    return { line, cells, kinds };
  }

  async function* records(): AsyncGenerator<readonly TableRecord[]> {
    for await (const chunk of json.read()) {
      const rows = chunk.flatMap((record) => {
        const object = json.parse(record);
        // An import reports each invalid record with its line.
        return object instanceof CellMistake ? [] : [toTableRecord(record.line, object)];
      });
      if (rows.length > 0) yield rows;
    }
  }

  return {
    headers,
    isJson: true,
    delimiter: null,
    unquotedColumns: new Set(),
    prefersDecimalPoint: true,
    warnings,
    records,
  };
}

function getJsonKind(value: unknown): CellKind {
  if (typeof value === 'string') return 'string';
  if (typeof value === 'number') return 'number';
  return typeof value === 'boolean' ? 'boolean' : 'json';
}
