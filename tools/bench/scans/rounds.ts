import { GraphQLClient } from '../../testkit/graphql-client.js';
import { LoadError, assertExamined } from '../harness/bench-targets.js';
import type { Output } from '../harness/compare.js';
import { median } from '../harness/results.js';
import {
  type Answer,
  type ListQuery,
  type Question,
  countValues,
  findDifference,
  parseAnswer,
} from './answers.js';

export type Ask = (question: Question) => Promise<Answer>;

/** One side of a comparison. */
interface Side {
  readonly name: string;
  readonly ask: Ask;
  /** Gives the correct answer. Without it, any answer with values is accepted. */
  readonly reference?: Ask;
  /** Runs before each request, outside of its time. */
  readonly prepare?: () => Promise<unknown>;
}

interface Comparison {
  readonly questions: readonly Question[];
  readonly subject: Side;
  readonly baseline: Side;
  readonly rounds: number;
}

export interface Timings {
  readonly subject: string;
  readonly baseline: string;
  readonly medians: readonly {
    readonly question: string;
    readonly subjectMs: number;
    readonly baselineMs: number;
    /** The subject's time over the baseline's in the same round. A slow spell of the machine mostly hits both. */
    readonly ratio: number;
  }[];
}

interface ReaderOptions {
  /** Default: the leader. */
  readonly node?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

/** The returned function rejects with LoadError if a response has an error. */
export function createReader(
  { url, signal }: { readonly url: string; readonly signal: AbortSignal },
  { node, headers = {} }: ReaderOptions = {},
): (query: ListQuery) => Promise<Answer> {
  const client = new GraphQLClient(url);
  const read = node === undefined ? '{ consistency: LEADER }' : `{ node: "${node}" }`;
  return async ({ list, args = '', selection }) => {
    signal.throwIfAborted();
    const query = `{ ${list}(read: ${read} ${args}) { ${selection} } }`;
    const result = await client.ask({ query, headers });
    if (result.kind !== 'data') throw new LoadError(`${query} has failed: ${JSON.stringify(result)}`);
    return parseAnswer(result.data[list]);
  };
}

/** `runRounds` with a line of progress. */
export function compareSides(comparison: Comparison, { terminal }: Output): Promise<Timings> {
  return terminal.showProgress(
    `Measuring: ${comparison.subject.name}, ${comparison.baseline.name}`,
    runRounds(comparison),
  );
}

/**
 * Each round asks all questions of both sides in turn, one request at a time. A first round warms up, and is not counted.
 * Rejects with LoadError if an answer of any round differs from the reference, or is empty.
 */
export async function runRounds({ questions, subject, baseline, rounds }: Comparison): Promise<Timings> {
  const pairs: (readonly [Series, Series])[] = [];
  for (const question of questions)
    pairs.push([await startSeries(subject, question), await startSeries(baseline, question)]);
  for (let round = 0; round <= rounds; round++) {
    for (const series of pairs.flatMap((pair) => (round % 2 === 0 ? pair : pair.toReversed()))) {
      const elapsedMs = await timeAnswer(series);
      if (round > 0) series.timesMs.push(elapsedMs);
    }
  }
  const medians = pairs.map(([first, second]) => ({
    question: first.question.name,
    subjectMs: median(first.timesMs),
    baselineMs: median(second.timesMs),
    ratio: median(first.timesMs.map((ms, round) => ms / (second.timesMs[round] ?? NaN))),
  }));
  return { subject: subject.name, baseline: baseline.name, medians };
}

/** The measurements of one question on one side. */
interface Series {
  readonly side: Side;
  readonly question: Question;
  readonly expected: Answer | undefined;
  readonly timesMs: number[];
}

async function startSeries(side: Side, question: Question): Promise<Series> {
  return { side, question, expected: await side.reference?.(question), timesMs: [] };
}

async function timeAnswer({ side, question, expected }: Series): Promise<number> {
  await side.prepare?.();
  const startedAt = performance.now();
  const actual = await side.ask(question);
  const elapsedMs = performance.now() - startedAt;
  const difference = expected === undefined ? null : findDifference(question, { actual, expected });
  if (difference !== null)
    throw new LoadError(`the answer to "${question.name}" is wrong (${side.name}): ${difference}`);
  if (question.isEmpty !== true)
    assertExamined(`values in the answer to "${question.name}" (${side.name})`, countValues(actual));
  return elapsedMs;
}
