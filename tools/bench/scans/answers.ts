import { asObject } from '../../../src/base/json.js';

/** A read of one list of the gateway. */
export interface ListQuery {
  readonly list: string;
  readonly args?: string;
  /** One of `totalCount`, `nodes` and `groups`. */
  readonly selection: string;
}

export interface Question extends ListQuery {
  readonly name: string;
  /** Has the columns in the order of the selection. Without `order by`, the order of the rows is not compared. */
  readonly sql: string;
  /** True for a request that reads no rows, and only times the way to the server. */
  readonly isEmpty?: boolean;
}

/** Rows of values. PostgreSQL's values are all strings, with `null` for null. */
export type Answer = readonly (readonly unknown[])[];

/** A sum of floats depends on the order of its additions. */
const floatTolerance = 1e-9;

/** Turns the value of a list into rows. */
export function parseAnswer(list: unknown): Answer {
  const [selected] = Object.values(asObject(list));
  return [selected].flat().map(listLeaves);
}

function listLeaves(value: unknown): readonly unknown[] {
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(listLeaves) : [value];
}

/** Counts the values that a table without rows could not give: all but null and zero. */
export function countValues(answer: Answer): number {
  return answer.flat().filter((value) => !['null', '0'].includes(normalize(value))).length;
}

/** Describes the first difference; null if the answers are equal. */
export function findDifference(
  { sql }: Pick<Question, 'sql'>,
  answers: { readonly actual: Answer; readonly expected: Answer },
): string | null {
  const arrange = (rows: Answer) => (sql.includes('order by') ? rows : rows.toSorted(compareRows));
  const actual = arrange(answers.actual);
  const expected = arrange(answers.expected);
  if (actual.length !== expected.length) return `${actual.length} rows instead of ${expected.length}`;
  for (const [index, row] of actual.entries()) {
    const other = expected[index] ?? [];
    if (row.length !== other.length || !row.every((value, column) => isEqual(value, other[column])))
      return `row ${index + 1} is ${JSON.stringify(row)} instead of ${JSON.stringify(other)}`;
  }
  return null;
}

function isEqual(actual: unknown, expected: unknown): boolean {
  if (typeof actual === 'number')
    return Math.abs(actual - Number(expected)) <= Math.abs(actual) * floatTolerance;
  return normalize(actual) === normalize(expected);
}

/** Drops the trailing zeros of a decimal. */
function normalize(value: unknown): string {
  const text = String(value);
  return /^-?\d+\.\d+$/.test(text) ? text.replace(/\.?0+$/, '') : text;
}

function compareRows(a: readonly unknown[], b: readonly unknown[]): number {
  return a.map(normalize).join().localeCompare(b.map(normalize).join(), 'en');
}
