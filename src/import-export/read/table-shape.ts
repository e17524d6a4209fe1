import { countFilledCells, isBlank, type CsvRecord } from './csv-records.js';
import { cellsForNull } from './null-markers.js';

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
}

/** Returns null if the file has no record. */
export function detectShape(starts: readonly GridStart[]): TableShape | null {
  const start = chooseDelimiter(starts);
  if (start === undefined) return null;

  const { delimiter, records } = start;
  const titleCount = countTitles(records);
  const [first, ...below] = records.slice(titleCount);
  if (first === undefined) return null;
  return { delimiter, titles: records.slice(0, titleCount), first, below, firstIs: judgeFirst(first, below) };
}

/** Returns the number that occurs most often, and how often. Among equally frequent numbers, the largest wins. */
function findMostFrequent(numbers: readonly number[]): { readonly value: number; readonly count: number } {
  const counts = new Map<number, number>();
  for (const number of numbers) counts.set(number, (counts.get(number) ?? 0) + 1);
  const [[value, count] = [0, 0]] = [...counts].toSorted(
    ([a, countA], [b, countB]) => countB - countA || b - a,
  );
  return { value, count };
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
  return records.findIndex((record, index) => !isTitle(record, index));
}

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

const isYear = (cell: string): boolean => /^(1[89]|2[01])\d\d$/.test(cell);

/** Lets each column vote on whether its first cell looks like the cells below it. */
function judgeFirst(first: CsvRecord, below: readonly CsvRecord[]): TableShape['firstIs'] {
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
