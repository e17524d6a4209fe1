import type { SpaceField } from '../../records/model/space.js';
import { fieldTypes } from '../../records/values/field-types.js';
import { toNameStem } from '../folder/derived-names.js';
import type { BoundColumn } from './csv-columns.js';
import { findQuotedCells, type CsvRecord } from './csv-records.js';
import type { GridBody } from './grid.js';
import { getFilledField } from './headers.js';
import { createUnreadableError, formatLines, readChoices, type FileReading } from './row-file.js';
import { TotalsFinder, type TotalsColumns } from './totals-finder.js';

/* Keeps rows of totals out of a table. As stored rows, they would double each sum. A sheet has skipped those with formulas already. */

type ColumnRoles = Omit<TotalsColumns, 'decimal'>;

/** Tells the roles of columns that have no fields. Tables have their ids in the first column, or in the column `id`. */
export function guessColumnRoles({ header }: GridBody): ColumnRoles {
  const names = header.cells.map((cell) => toNameStem(cell ?? ''));
  return {
    amounts: names.flatMap((name, index) => (index === 0 || /(^|_)id$/.test(name) ? [] : index)),
    keys: names.flatMap((name, index) => (index === 0 || name === 'id' ? [[index]] : [])),
  };
}

/** `keys` are the unique keys of the space. */
export function findColumnRoles(
  body: GridBody,
  columns: readonly (BoundColumn | null)[],
  keys: readonly (readonly SpaceField[])[],
): ColumnRoles {
  const fields = columns.map((column) => column && getFilledField(column.target));
  const keyFields = keys.flat();
  const isAmount = (field: SpaceField) =>
    fieldTypes[field.type].numberKind !== undefined &&
    field.references === null &&
    !keyFields.includes(field);
  const keyColumns = keys.map((key) => key.map((field) => fields.indexOf(field)));

  const guessed = guessColumnRoles(body);
  const hasNoField = (index: number) => !fields[index];
  return {
    amounts: [...fields.keys()].filter((index) =>
      fields[index] ? isAmount(fields[index]) : guessed.amounts.includes(index),
    ),
    keys: [
      ...keyColumns.filter((key) => !key.includes(-1)),
      ...guessed.keys.filter((key) => key.every(hasNoField)),
    ],
  };
}

/**
 * Returns the body without the records that look like totals. Unless the option `totals` says what they are, its reader rejects with
 * UnreadableFileError after the last record.
 */
export function skipTotals(body: GridBody, roles: ColumnRoles, { options, warnings }: FileReading): GridBody {
  const { header, isExport, isSheet } = body;
  if (options.totals === 'keep' || roles.amounts.length === 0 || (isExport && isSheet)) return body;

  const decimal = options.decimal ?? (header.delimiter === ';' ? 'comma' : 'point');
  const firstRowLine = header.isMissing ? header.line : header.line + 1;

  /** Returns a function that takes the next chunk, and returns the lines that have totals if no other chunk follows. */
  function startSearch(): (records: readonly CsvRecord[]) => readonly number[] {
    const finder = new TotalsFinder({ ...roles, decimal });
    let hasOnlyRows = false;
    return (records) => {
      hasOnlyRows ||= records.some(
        (record) => record.line >= firstRowLine && finder.add(record) && isMarkedAsRow(record),
      );
      if (hasOnlyRows) return [];
      // An export cannot mark its first row, because it does not know the later rows by then.
      const leadingLine = isExport ? undefined : finder.findLeadingLine();
      return leadingLine === undefined ? finder.listLines() : [leadingLine];
    };
  }

  /** An export puts needless quotes around the numbers of a row that adds up. A spreadsheet that saves the file again drops them. */
  function isMarkedAsRow({ raw, cells }: CsvRecord): boolean {
    const isQuoted = isExport && raw !== undefined ? findQuotedCells(raw, header) : [];
    return roles.amounts.some((index) => isQuoted[index] && !cells[index]?.includes(header.delimiter));
  }

  async function searchWholeFile(): Promise<ReadonlySet<number>> {
    const search = startSearch();
    let lines: readonly number[] = [];
    for await (const records of body.readRecords()) lines = search(records);
    if (options.totals === 'skip' && lines.length > 0)
      warnings.add(`The totals in ${formatLines(lines)} are skipped`);
    return new Set(lines);
  }

  let totalsLines: ReadonlySet<number> | undefined;
  async function* readRecords(): AsyncGenerator<readonly CsvRecord[]> {
    if (options.totals === 'skip') totalsLines ??= await searchWholeFile();

    // The search goes along with the first pass, so a file without totals is not read once more.
    const search = startSearch();
    for await (const records of body.readRecords()) {
      if (totalsLines === undefined && search(records).length > 0) totalsLines = await searchWholeFile();
      yield totalsLines?.size ? records.filter(({ line }) => !totalsLines?.has(line)) : records;
    }
    totalsLines ??= new Set();
    if (options.totals === undefined && totalsLines.size > 0) throw askAboutTotals([...totalsLines]);
  }
  return { ...body, readRecords };
}

function askAboutTotals(lines: readonly number[]): Error {
  const fact = `The sums of other rows are in ${formatLines(lines)}`;
  const advice = 'use --totals skip to leave out such totals, or --totals keep to import them as rows';
  return createUnreadableError(lines[0] ?? null, `${fact}: ${advice}`, {
    option: 'totals',
    choices: readChoices.totals,
  });
}
