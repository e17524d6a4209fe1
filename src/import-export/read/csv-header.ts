import { formatPositionName, isPositionName, type ColumnMapping } from './column-mapping.js';
import { countFilledCells, isBlank, type CsvRecord, type CsvDialect } from './csv-records.js';
import { normalizeHeader, type HeaderMatcher } from './headers.js';
import { quoteExcerpt, createUnreadableError, type FileReadOptions, type ReadChoice } from './row-file.js';
import { detectShape, judgeFirst, canBeRow, type GridStart, type TableShape } from './table-shape.js';

export interface CsvHeader extends CsvRecord, CsvDialect {
  /** The records above the header, without the empty ones. Excel's line `sep=;` counts as a title. */
  readonly titles: readonly CsvRecord[];
  /** True if the file has no header. `line` is then the line of the first row, and each cell is null. */
  readonly isMissing: boolean;
}

export interface HeaderChoice {
  readonly header: CsvHeader;
  /** True if the header can also be the first row, so that the user must decide. */
  readonly isUnclear: boolean;
  /** Says what was assumed about the first line of the table. */
  readonly warning?: string;
}

interface HeaderSearch {
  readonly headers: HeaderMatcher;
  readonly mapping: ColumnMapping;
  readonly options: FileReadOptions;
}

/** A record that can be the header, if the file has this delimiter. */
interface Candidate {
  readonly record: CsvRecord;
  readonly delimiter: string;
  readonly knownNameCount: number;
  readonly recordsAbove: readonly CsvRecord[];
  readonly recordsBelow: readonly CsvRecord[];
}

/**
 * Finds the header and the delimiter of a file. Where names say what the columns are, the header is the record in which most cells are
 * known names. Otherwise the shape of the first records decides.
 * @throws UnreadableFileError
 */
export function findHeader(starts: readonly GridStart[], search: HeaderSearch): HeaderChoice {
  const { headers, mapping, options } = search;
  const shape = detectShape(starts, options.header);
  const isHeaderKnown = options.header === 'no' || typeof options.header === 'number';
  const named = isHeaderKnown ? undefined : findBestCandidate(starts, search);
  const isByPosition = mapping.columns.length > 0 && !mapping.usesHeaders;
  // Fields such as `column_1` were proposed for a file without a header.
  const hasNumberedFields = shape?.firstIs === 'row' && headers.findDerived('1') !== undefined;
  if (named !== undefined && (!(isByPosition || hasNumberedFields) || outweighsShape(named, search)))
    return chooseNamedHeader(named, shape, search);

  if (shape === null) {
    const message = `The file is empty: it needs a header with fields such as ${headers.formatFieldNames()}`;
    throw createUnreadableError(null, message);
  }

  const mustAsk = isByPosition && shape.isDoubtfulRow;
  const hasHeader = options.header ?? (mustAsk ? undefined : guessWhetherHeader(shape, headers));
  const header = chooseHeaderByShape(shape, hasHeader ?? 'yes');
  const choice = { header, isUnclear: hasHeader === undefined };
  if (header.line < shape.first.line) {
    const role = header.isMissing ? 'a row' : 'the header';
    return { ...choice, warning: `Line ${header.line} is read as ${role}. If it is a title, remove it` };
  }

  const isExpected = header.isMissing ? isByPosition : countFieldNames(header, headers) > 0;
  return isExpected || options.header !== undefined
    ? choice
    : { ...choice, warning: describeAssumedHeader(header) };
}

const countFieldNames = ({ cells }: CsvRecord, headers: HeaderMatcher): number =>
  cells.filter((cell) => cell !== null && headers.find(cell) !== undefined).length;

const namesMostFields = (record: CsvRecord, headers: HeaderMatcher): boolean =>
  countFieldNames(record, headers) > countFilledCells(record) / 2;

/** A file that is mapped by position can lack a header, and any row can have a word such as `note`. So one name is not enough. */
function outweighsShape({ record, recordsBelow }: Candidate, { headers, mapping }: HeaderSearch): boolean {
  const hasManyNames = countFieldNames(record, headers) > 1 && namesMostFields(record, headers);

  const isMapped = (index: number) =>
    mapping.columns.some(({ source }) => source === formatPositionName(index));
  const namesUnmappedColumn = record.cells.some(
    (cell, index) => cell !== null && !isMapped(index) && headers.find(cell) !== undefined,
  );
  return hasManyNames || namesUnmappedColumn || judgeFirst(record, recordsBelow) === 'header';
}

/** Returns undefined if neither the shape nor the names of the fields tell. */
function guessWhetherHeader(
  { first, firstIs }: TableShape,
  headers: HeaderMatcher,
): ReadChoice<'header'> | undefined {
  if (firstIs === 'header' || namesMostFields(first, headers)) return 'yes';
  return firstIs === 'row' && countFieldNames(first, headers) === 0 ? 'no' : undefined;
}

export function chooseHeaderByShape(shape: TableShape, hasHeader: ReadChoice<'header'> | number): CsvHeader {
  const { below, delimiter } = shape;
  // Only a header clearly separates titles from rows.
  const isFirstARow = hasHeader === 'no' || (hasHeader === 'yes' && shape.firstIs === 'row');
  const first = (isFirstARow ? shape.sparseRows[0] : undefined) ?? shape.first;
  const titles = shape.titles.filter(({ line }) => line < first.line);
  const header = {
    ...first,
    delimiter,
    titles,
    isPadded: isPadded(shape.first, below, delimiter),
    isMissing: false,
  };
  if (hasHeader !== 'no') return header;

  const width = Math.max(...[first, ...below].map(({ cells }) => cells.length));
  return { ...header, cells: Array.from({ length: width }, () => null), isMissing: true };
}

/** True if the spaces around cells are only layout: after each delimiter, as in `id, name`, or in the header and most rows, to align them. */
function isPadded(header: CsvRecord, below: readonly CsvRecord[], delimiter: string): boolean {
  // The parser has removed the spaces around quotes, so this looks at the unparsed text.
  const split = ({ raw, cells }: CsvRecord) => raw?.replaceAll(/"[^"]*"/g, '"').split(delimiter) ?? cells;
  const laterCells = split(header).slice(1);
  if (laterCells.length > 0 && laterCells.every((cell) => cell?.startsWith(' '))) return true;

  const hasPadding = (record: CsvRecord) =>
    split(record).some((cell) => cell !== null && cell !== cell.trim());
  return hasPadding(header) && below.filter(hasPadding).length > below.length / 2;
}

/** Returns undefined if no record names a field or a mapped column. */
function findBestCandidate(starts: readonly GridStart[], search: HeaderSearch): Candidate | undefined {
  const countKnownNames = createNameCounter(search);
  const candidates = starts.flatMap(({ delimiter, records }) =>
    records.map((record, index): Candidate => {
      const knownNameCount = countKnownNames(record);
      return {
        record,
        delimiter,
        knownNameCount,
        recordsAbove: records.slice(0, index),
        recordsBelow: records.slice(index + 1),
      };
    }),
  );

  const [best] = candidates.toSorted(compareCandidates);
  return best?.knownNameCount === 0 ? undefined : best;
}

/** @throws UnreadableFileError */
function chooseNamedHeader(
  candidate: Candidate,
  shape: TableShape | null,
  { headers, options }: HeaderSearch,
): HeaderChoice {
  const { record, delimiter, recordsAbove, recordsBelow } = candidate;
  const header = {
    ...record,
    delimiter,
    titles: recordsAbove,
    isPadded: isPadded(record, recordsBelow, delimiter),
    isMissing: false,
  };
  const fitsShape = shape?.first === record;
  if (!fitsShape) assertNoRowAbove(candidate);

  // The names prove nothing if the fields can have been proposed from this very line.
  const namesAllFields = record.cells.length >= headers.listTargetNames().length - 1;
  const isAssumed = fitsShape && namesAllFields && options.header === undefined && canBeRow(shape);
  return { header, isUnclear: false, ...(isAssumed && { warning: describeAssumedHeader(header) }) };
}

export function describeAssumedHeader({ line, cells, delimiter, isMissing }: CsvHeader): string {
  if (isMissing) return `Line ${line} is read as a row. If it is the header, use --header yes`;
  return `Line ${line} is skipped as the header: ${quoteExcerpt(cells.join(delimiter))}. If it is a row, use --header no`;
}

const toNameSet = (names: readonly string[]) =>
  new Set(names.filter((name) => !isPositionName(name.trim())).map(normalizeHeader));

/** Returns a function that counts the cells that name a field, or a column that the user has mapped or wants ignored. */
function createNameCounter({ headers, mapping, options }: HeaderSearch): (record: CsvRecord) => number {
  const ignoredNames = toNameSet(options.ignore ?? []);
  const mappedNames = toNameSet(mapping.columns.map(({ source }) => source));
  const isUsed = (name: string) => headers.find(name) !== undefined || mappedNames.has(normalizeHeader(name));

  return ({ cells }) => {
    const names = cells.filter((cell) => cell !== null);
    const otherNames = names.filter((name) => !isUsed(name));
    const usedCount = names.length - otherNames.length;
    // A header must name at least one field. Ignored names are not enough, because a row of data can have them as values.
    if (usedCount === 0) return 0;

    return usedCount + otherNames.filter((name) => ignoredNames.has(normalizeHeader(name))).length;
  };
}

/** Sorts the best candidate first: by most known names, then by the earliest line, then by most cells. */
function compareCandidates(a: Candidate, b: Candidate): number {
  if (a.knownNameCount !== b.knownNameCount) return b.knownNameCount - a.knownNameCount;
  if (a.record.line !== b.record.line) return a.record.line - b.record.line;
  return b.record.cells.length - a.record.cells.length;
}

/**
 * Throws if a record above the header looks like data, because skipping it as a title would lose a row. A record looks like data if it
 * has at least three filled cells, and no fewer than the header.
 */
function assertNoRowAbove({ record: header, recordsAbove }: Candidate): void {
  const minCellsInRow = Math.max(3, countFilledCells(header));
  const row = recordsAbove.find((record) => countFilledCells(record) >= minCellsInRow);
  if (row !== undefined)
    throw createUnreadableError(
      row.line,
      `This row is above the header in line ${header.line}: move it below, or skip it with --header ${header.line}`,
    );
}

/** Returns a warning for each line above the header, because such lines are skipped. */
export function listTitleWarnings({ titles, delimiter }: CsvHeader): readonly string[] {
  return titles.flatMap(({ line, cells }) => {
    const title = cells.filter((cell) => !isBlank(cell)).join(delimiter);
    const isExcelDelimiterHint = /^sep=/i.test(title);
    return isExcelDelimiterHint ? [] : [`Line ${line} is skipped as a title: ${quoteExcerpt(title)}`];
  });
}
