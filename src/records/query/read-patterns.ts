import { BadInputError } from '../../base/errors.js';
import { formatId, listIdParts, parseId, type Id } from '../model/ids.js';
import type { Space } from '../model/space.js';

/*
 * Most code begins by reading the rows that its arguments name, one after the other: the customer, and then the product of each line.
 * A pattern says where the ids of such reads stand in the arguments, so that later calls can read ahead (store/transaction/read-ahead.ts).
 * A wrong pattern only wastes a read, and is then forgotten.
 */

export interface RowAddress {
  readonly space: Space;
  readonly id: Id;
}

/** The strings and numbers among the arguments, by their path. The items of a list share one path, such as `.lines.item`. */
export type ArgumentValues = ReadonlyMap<string, readonly string[]>;

type KeySource = { readonly path: string } | { readonly constant: string };

interface Pattern {
  readonly space: Space;
  /** One for each field of the primary key. */
  readonly sources: readonly KeySource[];
  /** The number of runs that have followed this pattern. */
  runCount: number;
}

/** Small numbers are often equal by chance, but seldom this many times in a row. */
const trustedRunCount = 4;
/** These limits keep the work for one call far below that of the reads which it saves. */
const maxPatterns = 20;
const maxCandidates = 30;
const maxListItems = 100;
const maxVisitedValues = 1_000;

/** Returns the paths of outer values first. */
export function collectArgumentValues(args: object): ArgumentValues {
  const byPath = new Map<string, string[]>();
  // The loop also visits the values that it appends.
  const queue: { path: string; value: unknown }[] = [{ path: '', value: args }];
  for (const { path, value } of queue) {
    if (typeof value === 'string' || typeof value === 'number') {
      const values = byPath.get(path) ?? [];
      values.push(String(value));
      byPath.set(path, values);
    } else if (queue.length >= maxVisitedValues || ArrayBuffer.isView(value)) {
      continue;
    } else if (Array.isArray(value)) {
      for (const item of value.slice(0, maxListItems)) queue.push({ path, value: item });
    } else if (typeof value === 'object' && value !== null) {
      // Getters are left alone: that of a row throws for an invalid value.
      for (const name of Object.keys(value).slice(0, maxListItems))
        queue.push({ path: `${path}.${name}`, value: Object.getOwnPropertyDescriptor(value, name)?.value });
    }
  }
  return byPath;
}

/** What the runs of one operation have shown. */
export class ReadPatterns {
  #patterns: Pattern[] = [];

  get isEmpty(): boolean {
    return this.#patterns.length === 0;
  }

  /** Lists the rows that a call with these arguments will probably read first. */
  predict(values: ArgumentValues): readonly RowAddress[] {
    const rows: RowAddress[] = [];
    for (const pattern of this.#patterns) {
      if (pattern.runCount < trustedRunCount) continue;
      for (const text of listIds(pattern, values)) {
        const id = tryToParseId(pattern.space, text);
        if (id !== null) rows.push({ space: pattern.space, id });
      }
    }
    return rows;
  }

  /**
   * Forgets the patterns that a run has not followed, and adds one for its first unexplained read. So nothing is learned beyond a read
   * that cannot be predicted: code may have a reason to read a hot row late.
   */
  learn(values: ArgumentValues, reads: readonly RowAddress[]): void {
    const unexplained = new Map(reads.map((read) => [toAddressKey(read), read]));
    const readKeys = new Set(unexplained.keys());
    const followed: Pattern[] = [];
    for (const pattern of this.#patterns) {
      const keys = listKeys(pattern, values);
      if (!keys.every((key) => readKeys.has(key))) continue;
      if (keys.length > 0) pattern.runCount += 1;
      for (const key of keys) unexplained.delete(key);
      followed.push(pattern);
    }

    const [firstUnexplained] = unexplained.values();
    const added = firstUnexplained && findWidestPattern(firstUnexplained, values, readKeys);
    if (added !== undefined && followed.length < maxPatterns) followed.push(added);
    this.#patterns = followed;
  }
}

/** Identifies a row. A renamed space has other rows under each of its names. */
export const toAddressKey = ({ space, id }: RowAddress): string => `${space.name} ${formatId(id)}`;

const listKeys = (pattern: Pattern, values: ArgumentValues): readonly string[] =>
  listIds(pattern, values).map((id) => toAddressKey({ space: pattern.space, id }));

/** Pairs the items of lists by their position. A single value stands in each id. */
function listIds({ sources }: Pattern, values: ArgumentValues): readonly string[] {
  const columns = sources.map((source) =>
    'path' in source ? (values.get(source.path) ?? []) : [source.constant],
  );
  if (columns.some((column) => column.length === 0)) return [];
  const longest = columns.reduce((a, b) => (b.length > a.length ? b : a));
  if (columns.length === 1) return longest;
  return longest.map((_value, index) => formatId(columns.map((column) => column[index] ?? column[0])));
}

function tryToParseId(space: Space, text: string): Id | null {
  try {
    return parseId(space, text, 'id');
  } catch (error) {
    if (error instanceof BadInputError) return null;
    throw error;
  }
}

/** Finds the pattern that explains a read and the most other reads, and names no unread row. */
function findWidestPattern(
  { space, id }: RowAddress,
  values: ArgumentValues,
  readKeys: ReadonlySet<string>,
): Pattern | undefined {
  let widest: Pattern | undefined;
  let widestCount = 0;
  for (const sources of listCandidates(id, values)) {
    const pattern = { space, sources, runCount: 1 };
    const keys = listKeys(pattern, values);
    const isFollowed = keys.includes(toAddressKey({ space, id })) && keys.every((key) => readKeys.has(key));
    const count = new Set(keys).size;
    if (!isFollowed || count <= widestCount) continue;
    widest = pattern;
    widestCount = count;
  }
  return widest;
}

/** Lists the combinations of sources that have the parts of an id. Arguments come before constants. */
function listCandidates(id: Id, values: ArgumentValues): readonly KeySource[][] {
  let candidates: KeySource[][] = [[]];
  for (const part of listIdParts(id).map(formatId)) {
    const paths = [...values.keys()].filter((path) => values.get(path)?.includes(part));
    const sources = [...paths.map((path) => ({ path })), { constant: part }];
    const extended = candidates.flatMap((earlier) => sources.map((source) => earlier.concat(source)));
    candidates = extended.slice(0, maxCandidates);
  }
  return candidates;
}
