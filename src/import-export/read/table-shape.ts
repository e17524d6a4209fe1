import { toNameStem } from '../folder/derived-names.js';
import { countFilledCells, isBlank, type CsvRecord } from './csv-records.js';
import { cellsForNull } from './null-markers.js';
import { createUnreadableError, quoteExcerpt, type FileReadOptions } from './row-file.js';

/* Finds the delimiter, the titles and the header of a file from the look of its first records, without knowing any field. */

/** The first records of a file that are not empty, if the file has this delimiter. */
export interface GridStart {
  readonly delimiter: string;
  readonly records: readonly CsvRecord[];
}

export interface TableShape {
  readonly delimiter: string;
  readonly titles: readonly CsvRecord[];
  /** The record below the titles: the header, or the first row. */
  readonly first: CsvRecord;
  /** The sampled records below `first`. */
  readonly below: readonly CsvRecord[];
  /** What `first` is. `unclear` if nothing tells a header from a row, as in a file that has only words. */
  readonly firstIs: 'header' | 'row' | 'unclear';
  /** True if `first` counts as a row, but a header can look the same, as `Item,1,2` does. */
  readonly isDoubtfulRow: boolean;
  /** The last of the titles, as far as they can also be rows with few values, such as `Alice,,,`. */
  readonly sparseRows: readonly CsvRecord[];
}

/** Returns null if the file has no record. @throws UnreadableFileError if `header` is a number, and no record has that line */
export function detectShape(
  starts: readonly GridStart[],
  header: FileReadOptions['header'],
): TableShape | null {
  const start = chooseDelimiter(starts);
  if (start === undefined) return null;

  const { delimiter, records } = start;
  const titleCount =
    typeof header === 'number' ? records.findIndex(({ line }) => line === header) : countTitles(records);
  if (titleCount < 0 && records.length > 0)
    throw createUnreadableError(
      null,
      `Line ${header} is not among the first ${records.length} lines with cells: correct --header`,
    );
  const [first, ...below] = records.slice(titleCount);
  if (first === undefined) return null;

  const titles = records.slice(0, titleCount);
  const sparseRows = titles.slice(titles.findLastIndex((title) => !fitsTable(title, first)) + 1);
  const firstIs = judgeFirst(first, below);
  const isDoubtfulRow = firstIs === 'row' && canBeHeader(first, below);
  return { delimiter, titles, first, below, firstIs, isDoubtfulRow, sparseRows };
}

/** True if a record has as many cells as a row of the table, and words only where that row has words. */
function fitsTable({ cells }: CsvRecord, row: CsvRecord): boolean {
  const fitsColumn = (cell: string | null, index: number) =>
    isBlank(cell) || classifyCell(cell) === classifyCell(row.cells[index]);
  return cells.length === row.cells.length && cells.every(fitsColumn) && !/^sep=/i.test(cells[0] ?? '');
}

/** For a record that most columns take for a row. True if the columns disagree, or their evidence is weak. */
function canBeHeader(first: CsvRecord, below: readonly CsvRecord[]): boolean {
  if (below.length === 0) return false;

  const classes = first.cells.map(classifyCell);
  const hasOnlyWords = classes.every((cellClass) => cellClass === 'word');
  const differsFromColumn = classes.some((cellClass, index) => {
    if (cellClass === 'missing') return false;

    const column = below
      .map(({ cells }) => classifyCell(cells[index]))
      .filter((other) => other !== 'missing');
    const isUnlike = column.length > 0 && !column.includes(cellClass);
    return isUnlike && !column.includes('word');
  });
  return hasOnlyWords || differsFromColumn || (numbersColumns(first) && !below.every(numbersColumns));
}

/** True for a word, followed by numbers that count up, as in `Item,1,2` and `Item,2024,2025`. */
function numbersColumns({ cells }: CsvRecord): boolean {
  const numbers = cells.filter((cell) => classifyCell(cell) === 'number').map(Number);
  const countsUp = numbers.every((number, index) => number - index === numbers[0]);
  return classifyCell(cells[0]) === 'word' && numbers.length > 1 && countsUp;
}

/** Returns the number that occurs most often, and how often. Among equally frequent numbers, the largest wins. */
function findMostFrequent(numbers: readonly number[]): { readonly value: number; readonly count: number } {
  const counts = new Map<number, number>();
  for (const number of numbers) counts.set(number, (counts.get(number) ?? 0) + 1);
  const entries = Array.from(counts, ([value, count]) => ({ value, count }));
  const [mostFrequent] = entries.toSorted((a, b) => b.count - a.count || b.value - a.value);
  return mostFrequent ?? { value: 0, count: 0 };
}

/** Chooses the delimiter with which most records have the same number of cells. */
function chooseDelimiter(starts: readonly GridStart[]): GridStart | undefined {
  const declared = starts.find(({ records }) => /^sep=$/i.test(records[0]?.cells[0] ?? ''));
  if (declared !== undefined) return declared;

  const rated = starts.map((start) => {
    const { value: width, count } = findMostFrequent(start.records.map(({ cells }) => cells.length));
    // A tie goes against the comma, which also stands in numbers, as in `1,5;2,5`.
    const commaPenalty = start.delimiter === ',' ? 0.001 : 0;
    return { start, rating: width > 1 ? count / start.records.length - commaPenalty : 0 };
  });
  return rated.toSorted((a, b) => b.rating - a.rating)[0]?.start;
}

/** Counts the records at the top that have far fewer cells than the table below them. */
function countTitles(records: readonly CsvRecord[]): number {
  const { value: usualCount } = findMostFrequent(records.map(countFilledCells));
  const maxTitleCells = Math.min(2, usualCount / 2);
  const isTitle = (record: CsvRecord, index: number): boolean => {
    if (countFilledCells(record) > maxTitleCells) return false;

    // A sparse row of data, such as `1,,,`, is no title.
    const hasOnlyWords = record.cells.every((cell) => classifyCell(cell) !== 'number');
    // Neither is the header `,name`, whose first column has no name.
    const isNarrowHeader = usualCount === 2 && isBlank(record.cells[0] ?? null);
    return hasOnlyWords && !isNarrowHeader && index < records.length - 1;
  };
  const titleCount = records.findIndex((record, index) => !isTitle(record, index));
  return titleCount + countNotes(records.slice(titleCount));
}

const measureWidth = ({ cells }: CsvRecord): number => cells.findLastIndex((cell) => !isBlank(cell)) + 1;

/** Counts the records above a header that has two of three signs: it is wider than they are, follows a blank line, or stands above numbers. */
function countNotes(records: readonly CsvRecord[]): number {
  const { value: tableWidth } = findMostFrequent(records.map(measureWidth));
  for (const [index, record] of records.slice(0, -1).entries()) {
    const above = records.slice(0, index);
    const previous = above.at(-1);
    if (above.filter((note) => measureWidth(note) >= tableWidth).length > 1) break;
    if (previous === undefined || record.cells.some((cell) => classifyCell(cell) !== 'word')) continue;

    const signs = [
      above.every((note) => measureWidth(note) < measureWidth(record)),
      record.line > previous.line + 1,
      judgeFirst(record, records.slice(index + 1)) === 'header',
    ];
    if (signs.filter(Boolean).length > 1) return index;
  }
  return 0;
}

/** Matches a word that many headers have, but hardly any row. */
const headerWord = /(^|_)(id|name|title|code|text|note|description|e_?mail|sku|type|date)(_|$)/;

/** True if nothing shows that the first record is a header, as with `France,Paris` above `Italy,Rome`. */
export const canBeRow = ({ first, firstIs }: TableShape): boolean =>
  firstIs !== 'header' && !first.cells.some((cell) => headerWord.test(toNameStem(cell ?? '')));

type CellClass = 'missing' | 'number' | 'date' | 'boolean' | 'address' | 'uuid' | 'word';

const cellPatterns: readonly (readonly [CellClass, RegExp])[] = [
  ['date', /^\d{1,4}([-/.]) ?(\d\d?|\p{L}{3})\1 ?\d{1,4}([ T,].*)?$/u],
  ['number', /^[-+(\p{Sc} ]*[.,]?\d[\d.,' \u00A0\u202F]*(e[-+]?\d+)?[)%\p{Sc} ]*$/iu],
  ['boolean', /^(true|false)$/i],
  ['address', /^(https?:\/\/\S+|[^\s@]+@[^\s@]+)$/],
  ['uuid', /^[\da-f]{8}-[\da-f-]{27}$/i],
];
/** A longer cell counts as words, so that the patterns stay fast. */
const maxClassifiedLength = 200;

function classifyCell(cell: string | null | undefined): CellClass {
  const text = cell?.trim() ?? '';
  if (text === '' || cellsForNull.includes(text)) return 'missing';
  if (text.length > maxClassifiedLength) return 'word';
  return cellPatterns.find(([, pattern]) => pattern.test(text))?.[0] ?? 'word';
}

/** @throws UnreadableFileError if the first row has words wherever the rows below it have numbers or dates, as a row of units does */
export function assertNoUnits({ below: [first, ...rows] }: TableShape): void {
  if (first === undefined || rows.length < 2) return;
  const cellsAboveValues = first.cells.filter((cell, index) => {
    const classes = rows.map(({ cells }) => classifyCell(cells[index])).filter((each) => each !== 'missing');
    const hasValues = classes.length > 0 && classes.every((each) => each === 'number' || each === 'date');
    return hasValues && classifyCell(cell) !== 'missing';
  });
  const [unit] = cellsAboveValues;
  if (unit == null || cellsAboveValues.some((cell) => classifyCell(cell) !== 'word')) return;
  throw createUnreadableError(
    first.line,
    `This line has words, such as ${quoteExcerpt(unit)}, above numbers. If they are units or notes, remove the line. If it is the header, add --header ${first.line}. If it is a row, add --header yes`,
  );
}

const isYear = (cell: string): boolean => /^(1[89]|2[01])\d\d$/.test(cell);

/** Lets each column vote on whether its first cell looks like the cells below it. */
export function judgeFirst(first: CsvRecord, below: readonly CsvRecord[]): TableShape['firstIs'] {
  const hasYearHeaders = hasRunOfYears(first);
  const votes = first.cells.map((cell, index) => {
    const column = below.map(({ cells }) => cells[index]?.trim() ?? '');
    return judgeCell(cell?.trim() ?? '', column, { hasYearHeaders });
  });

  const forHeader = votes.filter((vote) => vote === 'header').length;
  const forRow = votes.filter((vote) => vote === 'row').length;
  if (forRow > forHeader) return 'row';
  return forHeader > forRow ? 'header' : 'unclear';
}

/** True if the record has several years that rise or fall, as in `Country,2019,2020`. */
function hasRunOfYears({ cells }: CsvRecord): boolean {
  const years = cells.map((cell) => cell?.trim() ?? '').filter(isYear);
  const steps = years.slice(1).map((year, index) => Math.sign(Number(year) - Number(years[index])));
  return steps.length > 0 && steps.every((step) => step !== 0 && step === steps[0]);
}

function judgeCell(
  cell: string,
  column: readonly string[],
  { hasYearHeaders }: { readonly hasYearHeaders: boolean },
): TableShape['firstIs'] {
  const cellClass = classifyCell(cell);
  if (cellClass === 'missing') return cell === '' ? 'unclear' : 'row';

  const values = column.filter((value) => classifyCell(value) !== 'missing');
  const isMostly = (matches: (value: string) => boolean) =>
    values.filter(matches).length > 0.8 * values.length;

  if (isYear(cell) && values.length > 0 && !values.some(isYear)) {
    const isAboveFractions = isMostly((value) => /\d[.,]\d/.test(value));
    if (hasYearHeaders || isAboveFractions) return 'header';
  }
  if (cellClass !== 'word') return 'row';
  if (isMostly((value) => classifyCell(value) !== 'word')) return 'header';
  return values.includes(cell) ? 'row' : 'unclear';
}
