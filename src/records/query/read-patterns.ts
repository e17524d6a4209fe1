import type { Space } from '../model/space.js';
import type { OperandSource, OperandSources } from './operand-sources.js';
import { toReadKey, type PredictableRead } from './predictable-reads.js';

/*
 * Most code reads what its arguments name, and then what those rows refer to, one after the other: the order, its lines, and the product
 * of each line. A pattern says where the operands of such reads come from, so that later calls can read ahead
 * (store/transaction/read-ahead.ts). A wrong pattern only wastes a read, and is then forgotten.
 */

/** A read that is like `example`, except for its operands. */
export interface Prediction {
  readonly example: PredictableRead;
  readonly operands: readonly string[];
  readonly key: string;
}

interface Pattern {
  readonly example: PredictableRead;
  /** One for each operand. */
  readonly sources: readonly OperandSource[];
  /** The number of runs that have followed this pattern. */
  runCount: number;
}

/** Small numbers are often equal by chance, but seldom this many times in a row. */
const trustedRunCount = 4;
/** These limits keep the work for one call far below that of the reads which it saves. */
const maxPatterns = 20;
const maxCandidates = 60;

/** What the runs of one operation have shown. */
export class ReadPatterns {
  #patterns: Pattern[] = [];
  /** The space in which the latest runs have all needed a new id after their reads, and the number of these runs. */
  #newId: { readonly space: Space | null; runCount: number } = { space: null, runCount: 0 };

  get isEmpty(): boolean {
    return this.#patterns.length === 0;
  }

  /** Lists the reads that a run with these values has probably made, or will make. */
  predict(values: OperandSources): readonly Prediction[] {
    const predictions: Prediction[] = [];
    for (const pattern of this.#patterns) {
      if (pattern.runCount >= trustedRunCount) predictions.push(...applyPattern(pattern, values));
    }
    return predictions;
  }

  /** Returns the space in which a run will probably need a new id, or null. */
  predictNewId(): Space | null {
    return this.#newId.runCount >= trustedRunCount ? this.#newId.space : null;
  }

  learnNewId(space: Space | null): void {
    if (space !== this.#newId.space) this.#newId = { space, runCount: 0 };
    this.#newId.runCount += 1;
  }

  /**
   * Forgets the patterns that a run has not followed, and adds one for its first unexplained read. So nothing is learned beyond a read
   * that cannot be predicted: code may have a reason to read a hot row late.
   */
  learn(values: OperandSources, reads: readonly PredictableRead[]): void {
    const readKeys = new Set(reads.map(({ key }) => key));
    const explainedKeys = new Set<string>();
    const followed: Pattern[] = [];
    for (const pattern of this.#patterns) {
      const predictions = applyPattern(pattern, values);
      if (!predictions.every(({ key }) => readKeys.has(key))) continue;
      if (predictions.length > 0) pattern.runCount += 1;
      for (const { key } of predictions) explainedKeys.add(key);
      followed.push(pattern);
    }
    this.#patterns = followed;

    const unexplained = reads.find(({ key }) => !explainedKeys.has(key));
    if (unexplained === undefined || followed.length === maxPatterns) return;
    const candidates = listCandidates(unexplained, values, listEarlierSpaces(unexplained, reads));
    const added = findWidestPattern(candidates, values, readKeys);
    if (added !== undefined) followed.push(added);
  }
}

/** Pairs the items of lists by their position. A single value stands in each read. */
function applyPattern({ example, sources }: Pattern, values: OperandSources): readonly Prediction[] {
  const columns = sources.map((source) => values.listValues(source));
  if (columns.some((column) => column.length === 0)) return [];

  const predictions: Prediction[] = [];
  const count = Math.max(1, ...columns.map((column) => column.length));
  for (let index = 0; index < count; index += 1) {
    const operands = columns.map((column) => column[index] ?? column[0] ?? '');
    predictions.push({ example, operands, key: toReadKey(example.form, operands) });
  }
  return predictions;
}

/** Lists the spaces that a run has read before the space of one of its reads. Rows of other spaces would be known too late. */
function listEarlierSpaces({ read }: PredictableRead, reads: readonly PredictableRead[]): readonly Space[] {
  const spaces = [...new Set(reads.map((each) => each.read.space))];
  return spaces.slice(0, spaces.indexOf(read.space));
}

/** Lists the patterns whose sources have the operands of a read, the likelier first. */
function listCandidates(
  example: PredictableRead,
  values: OperandSources,
  spaces: readonly Space[],
): Pattern[] {
  let combinations: (readonly OperandSource[])[] = [[]];
  for (const operand of example.operands) {
    const sources = values.findSources(operand, spaces);
    const extended = combinations.flatMap((earlier) => sources.map((source) => earlier.concat(source)));
    combinations = extended.slice(0, maxCandidates);
  }
  return combinations.map((sources) => ({ example, sources, runCount: 1 }));
}

/** Finds the pattern that explains its example and the most other reads, and predicts no read that was not made. */
function findWidestPattern(
  candidates: readonly Pattern[],
  values: OperandSources,
  readKeys: ReadonlySet<string>,
): Pattern | undefined {
  let widest: Pattern | undefined;
  let widestCount = 0;
  for (const pattern of candidates) {
    const keys = new Set(applyPattern(pattern, values).map(({ key }) => key));
    const isFollowed = keys.has(pattern.example.key) && [...keys].every((key) => readKeys.has(key));
    if (!isFollowed || keys.size <= widestCount) continue;
    widest = pattern;
    widestCount = keys.size;
  }
  return widest;
}
