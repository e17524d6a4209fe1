import { hiddenMarker, incompleteMarker, unescapeText } from '../markers.js';
import { report, type Column, type Columns, type Draft } from './columns.js';
import { parseRecords, type CsvRecord, type Dialect } from './csv-records.js';
import type { Text } from './encoding.js';
import { problemWithDuplicate, type Headers, type Target } from './headers.js';
import {
  incompleteFile,
  maxProblemsOfLine,
  Mistake,
  quote,
  unreadable,
  UnreadableFileError,
  type Choice,
  type Pass,
  type Problem,
} from './row-file.js';

const delimiters = { comma: ',', semicolon: ';', tab: '\t', pipe: '|' } as const;

/** Titles and notes above a table take a few lines. */
const maxHeaderRecords = 20;
/** With a wrong delimiter, a quote can seem to stay open for the whole file. */
const maxHeaderLength = 256 * 1024;

export interface Header extends CsvRecord, Dialect {}

const isBlank = (cell: string | null): boolean => cell === null || cell.trim() === '';
const countFilled = ({ cells }: CsvRecord): number => cells.filter((cell) => !isBlank(cell)).length;

/** The record, and the delimiter, with which most cells name a field. Excel's `sep=;` is one more title. @throws UnreadableFileError */
export async function findHeader(
  text: Text,
  headers: Headers,
  given: Choice<'delimiter'> | undefined,
): Promise<Header> {
  let start = '';
  for await (const chunk of text.chunks()) if ((start += chunk).length > maxHeaderLength) break;
  if (/^\s*(\{\s*"|\[\s*\{)/.test(start))
    throw unreadable(1, 'The file is JSON, not CSV: import JSON Lines as .jsonl');
  const candidates = [];
  for (const delimiter of given ? [delimiters[given]] : Object.values(delimiters)) {
    const records = await firstRecords(start, delimiter);
    for (const [at, record] of records.entries()) {
      const known = record.cells.filter((cell) => cell !== null && headers.find(cell) !== undefined).length;
      candidates.push({ ...record, delimiter, known, above: records.slice(0, at) });
    }
  }
  const [best] = candidates.toSorted((a, b) => b.known - a.known);
  if (start.trim() === '')
    throw unreadable(null, `The file is empty: it needs a header with fields such as ${headers.list()}`);
  if (best === undefined || best.known === 0) {
    const first = quote(
      start
        .trim()
        .split(/[\r\n]/, 1)
        .join(),
    );
    throw unreadable(
      1,
      `The file begins with ${first}, and has no header: name its columns as in ${headers.list()}, with commas, semicolons or tabs between them`,
    );
  }
  const row = best.above.find((record) => countFilled(record) >= Math.max(3, countFilled(best)));
  if (row !== undefined)
    throw unreadable(
      row.line,
      `This row is above the header in line ${best.line}: move it below, or remove it`,
    );
  const { line, cells, delimiter } = best;
  return {
    line,
    cells,
    delimiter,
    isPadded: cells.length > 1 && cells.slice(1).every((cell) => cell?.startsWith(' ')),
  };
}

async function firstRecords(start: string, delimiter: string): Promise<readonly CsvRecord[]> {
  const found: CsvRecord[] = [];
  try {
    for await (const records of parseRecords(start.match(/[^]{1,4096}/gu) ?? [], {
      delimiter,
      isPadded: false,
    }))
      if (found.push(...records.filter(countFilled)) >= maxHeaderRecords) break;
  } catch (error) {
    // With the right delimiter, the pass over the rows reports it.
    if (!(error instanceof UnreadableFileError)) throw error;
  }
  return found.slice(0, maxHeaderRecords);
}

/** Null for a column without a header, which must be empty. @throws UnreadableFileError */
function bindColumns(
  { line, cells }: Header,
  headers: Headers,
  columns: Columns,
): readonly (Column | null)[] {
  const named = cells.map((cell, at) => {
    const name = cell?.trim() || unnamed(at);
    return { name, target: headers.find(name), isNamed: !isBlank(cell) };
  });
  const unknown = named
    .filter(({ target, isNamed }) => target === undefined && isNamed)
    .slice(0, maxProblemsOfLine)
    .map(({ name }) => name);
  const problems: Problem[] = unknown.map((name) => headers.problemWithUnknown(name, line, unknown));
  const seen = new Map<Target, string>();
  for (const { name, target } of named) {
    if (target === undefined || target === 'skipped') continue;
    const first = seen.get(target);
    if (first === undefined) seen.set(target, name);
    else if (problems.length < maxProblemsOfLine) problems.push(problemWithDuplicate(name, first, line));
  }
  if (problems.length > 0) throw new UnreadableFileError(problems);
  return named.map(({ name, target }) => (target === undefined ? null : columns.add(name, target)));
}

const unnamed = (index: number): string => `#${index + 1}`;

function strayCell(index: number, { cells, delimiter }: Header): Mistake {
  if (index >= cells.length)
    return new Mistake(
      `is beyond the ${cells.length} columns of the header: put quotes around a value that contains ${quote(delimiter)}`,
    );
  const name = unnamed(index);
  return new Mistake(
    `is in a column without a header: name its field, or skip it with --ignore ${quote(name)}`,
    { option: 'ignore', choices: [name] },
  );
}

/** @throws UnreadableFileError */
export function csvPass(
  text: Text,
  header: Header,
  { headers, columns }: { headers: Headers; columns: Columns },
): Pass {
  const bound = bindColumns(header, headers, columns);
  // An export of one column has an empty line for null.
  const isList = bound.length === 1 && [...columns.headers.keys()].every(({ isNullable }) => isNullable);

  /** Empty rows are layout, except in an export, whose texts can be blank. */
  function toRows(records: readonly CsvRecord[]): readonly Draft[] {
    const rows = [];
    for (const record of records) {
      if (record.line <= header.line) continue;
      const row = toRow(record);
      if (
        !record.cells.every(isBlank) ||
        (text.hasUtf8Mark && (isList || row.values.some((value) => value !== null)))
      )
        rows.push(row);
    }
    return rows;
  }

  function toRow({ line, cells }: CsvRecord): Draft {
    if (cells[0]?.startsWith(incompleteMarker)) throw incompleteFile(line);
    const row: Draft = { line, values: [], problems: [] };
    if (cells.length > 1 && cells.every((cell, at) => cell === header.cells[at])) {
      row.problems.push({ line, column: null, message: 'This line repeats the header: remove it' });
      return row;
    }
    for (let at = 0; at < cells.length; at++) {
      const cell = cells[at] ?? null;
      const column = bound[at];
      if (row.problems.length >= maxProblemsOfLine) break;
      if (cell === hiddenMarker) continue;
      if (column) column(row, cell && unescapeText(cell));
      else if (!isBlank(cell)) report(row, unnamed(at), cell ?? '', strayCell(at, header));
    }
    return row;
  }

  return async function* () {
    for await (const records of parseRecords(text.chunks(), header)) yield () => toRows(records);
  };
}
