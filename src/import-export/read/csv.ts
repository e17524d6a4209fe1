import { hiddenMarker, incompleteMarker, unescapeText } from '../markers.js';
import { isOptional } from './cells.js';
import { report, type Draft } from './columns.js';
import { bindColumns, type BoundColumn, type CsvScope } from './csv-columns.js';
import { isBlank, type Header } from './csv-header.js';
import { findQuoted, parseRecords, type CsvRecord } from './csv-records.js';
import { decideDump, parseDump, unescapeCell, type DumpDecision } from './dumps.js';
import type { Text } from './encoding.js';
import { positionName } from './ignored-columns.js';
import { askAboutNull, nullMarkers } from './null-markers.js';
import { incompleteFile, maxProblemsOfLine, Mistake, quote, type Pass } from './row-file.js';

/** Rejects with UnreadableFileError. */
export async function csvPass(text: Text, header: Header, scope: CsvScope): Promise<Pass> {
  const { columns, options } = scope;
  const bound = bindColumns(header, scope);
  const isExport = text.hasUtf8Mark && header.line === 1 && header.cells.every(isNameInExport);
  let dump: DumpDecision = { isDump: options.escapes === 'backslash' };
  if (options.escapes === undefined && header.delimiter === '\t' && !isExport)
    dump = await decideDump(text, header, options);
  if (dump.warning !== undefined) columns.warnings.add(dump.warning);
  for (const { line, cells } of header.titles) {
    const title = cells.filter((cell) => !isBlank(cell)).join(header.delimiter);
    if (!/^sep=/i.test(title)) columns.warnings.add(`Line ${line} is skipped as a title: ${quote(title)}`);
  }
  const layout = { header, bound, isExport, isDump: dump.isDump, hasUtf8Mark: text.hasUtf8Mark };
  const reader = new RowReader(layout, scope);
  return async function* () {
    const chunks = dump.isDump ? parseDump(text, header.delimiter) : parseRecords(text.chunks(), header);
    for await (const records of chunks) yield () => reader.readRows(records);
  };
}

/** An export has the names of GraphQL, without quotes or spaces. */
const isNameInExport = (cell: string | null): boolean => /^[a-z][A-Za-z\d]*$/.test(cell ?? '');

interface Layout {
  readonly header: Header;
  readonly bound: readonly (BoundColumn | null)[];
  readonly hasUtf8Mark: boolean;
  /** True if the file begins as an export does, in which `NULL` is a string. */
  readonly isExport: boolean;
  readonly isDump: boolean;
}

/** Makes rows of the records of one file. */
class RowReader {
  readonly #layout: Layout;
  readonly #scope: CsvScope;
  /** An export of one column has an empty line for null. */
  readonly #isList: boolean;

  constructor(layout: Layout, scope: CsvScope) {
    this.#layout = layout;
    this.#scope = scope;
    const fields = [...scope.columns.headers.keys()];
    this.#isList = layout.bound.length === 1 && fields.every(({ isNullable }) => isNullable);
  }

  /** Empty rows are layout, except in an export, whose texts can be blank. */
  readRows(records: readonly CsvRecord[]): readonly Draft[] {
    const { header, hasUtf8Mark } = this.#layout;
    const rows = [];
    for (const record of records) {
      if (record.line <= header.line) continue;
      const row = this.#readRow(record);
      if (
        !record.cells.every(isBlank) ||
        (hasUtf8Mark && (this.#isList || row.values.some((value) => value !== null)))
      )
        rows.push(row);
    }
    return rows;
  }

  #readRow(record: CsvRecord): Draft {
    const { line, cells } = record;
    const { header, bound, isDump } = this.#layout;
    if (!isDump && cells[0]?.startsWith(incompleteMarker)) throw incompleteFile(line);
    const row: Draft = { line, values: [], problems: [] };
    if (cells.length > 1 && cells.every((cell, at) => cell === header.cells[at])) {
      row.problems.push({ line, column: null, message: 'This line repeats the header: remove it' });
      return row;
    }
    const nullText = this.#scope.options.null;
    // A file with a marker for null has empty cells for empty strings.
    const empty = nullText ? '' : null;
    let plainCells: readonly boolean[] | undefined;
    for (let at = 0; at < cells.length && row.problems.length < maxProblemsOfLine; at++) {
      const cell = cells[at] ?? null;
      const column = bound[at];
      if (cell === hiddenMarker && !isDump) continue;
      if (!column) {
        if (!isBlank(cell)) report(row, positionName(at), cell ?? '', strayCell(at, header));
      } else if (cell === null) column.read(row, empty);
      else if (this.#isMarker(cell) && (plainCells ??= this.#findPlainCells(record))[at])
        this.#readMarker(row, column, cell);
      else column.read(row, this.#unescape(cell));
    }
    return row;
  }

  #unescape(cell: string): string {
    return this.#layout.isDump ? unescapeCell(cell) : unescapeText(cell);
  }

  #isMarker(cell: string): boolean {
    if (this.#layout.isDump && cell === '\\N') return true;
    const given = this.#scope.options.null;
    return given === undefined ? nullMarkers.includes(cell) : cell === given && given !== '';
  }

  /** Quotes tell the string `"NULL"` from the marker, unless the file has them around every cell. */
  #findPlainCells({ cells, raw }: CsvRecord): readonly boolean[] {
    const { header } = this.#layout;
    const quoted = raw === undefined ? [] : findQuoted(raw, header);
    const quotesAll = header.raw !== undefined && quoted.every(Boolean);
    return cells.map((_, at) => quotesAll || quoted[at] !== true);
  }

  #readMarker(row: Draft, { name, target, read }: BoundColumn, marker: string): void {
    const { options, columns } = this.#scope;
    if (options.null !== undefined) return read(row, null);
    const problemCount = row.problems.length;
    read(row, marker);
    // Numbers, dates and the like read a marker as null anyway.
    if (typeof target !== 'object' || target.isKey || !isOptional(target)) return;
    if (row.values[target.index] === null || target.values?.includes(marker)) return;
    if (this.#layout.isExport) {
      const fact = `${quote(marker)} in the column ${quote(name)} is read as a string, as in an export`;
      columns.warnings.add(`${fact}. If it stands for no value, name it with --null`);
      return;
    }
    row.values[target.index] = undefined;
    row.problems.length = problemCount;
    report(row, name, marker, askAboutNull(marker));
  }
}

function strayCell(index: number, { cells, delimiter }: Header): Mistake {
  if (index >= cells.length)
    return new Mistake(
      `is beyond the ${cells.length} columns of the header: put quotes around a value that contains ${quote(delimiter)}`,
    );
  const name = positionName(index);
  return new Mistake(
    `is in a column without a header: name its field, or skip it with --ignore ${quote(name)}`,
    { option: 'ignore', choices: [name] },
  );
}
