import { z } from 'zod';
import { remedies } from './needs.js';

export const fileResultSchema = z.object({
  file: z.string(),
  durationMs: z.number(),
  tests: z.array(z.object({ name: z.string(), isSkipped: z.boolean(), missingNeeds: z.array(z.string()) })),
});

/** One run of a test file. The gate runs some files with each version of Tarantool. */
export type FileResult = z.infer<typeof fileResultSchema>;

export interface Skip {
  readonly file: string;
  readonly name: string;
  /** Empty if the test was not skipped by `needs`. */
  readonly missingNeeds: readonly string[];
}

/**
 * Finds the tests that ran in none of their runs, and those that were skipped without a reason in any run. A test is
 * `expected` if one of its runs lacked nothing but `excusedNeeds`.
 */
export function findSkips(
  results: readonly FileResult[],
  excusedNeeds: readonly string[],
): { expected: readonly Skip[]; unexpected: readonly Skip[] } {
  const allRuns = results.flatMap(({ file, tests }) => tests.map((test) => ({ file, ...test })));
  const runsByTest = Map.groupBy(allRuns, ({ file, name }) => `${file} > ${name}`);
  const isExcused = ({ missingNeeds }: Skip) => missingNeeds.every((need) => excusedNeeds.includes(need));

  const expected: Skip[] = [];
  const unexpected: Skip[] = [];
  for (const runs of runsByTest.values()) {
    const skips = runs.filter(({ isSkipped }) => isSkipped);
    const unexplained = skips.find(({ missingNeeds }) => missingNeeds.length === 0);
    if (unexplained !== undefined) {
      unexpected.push(unexplained);
      continue;
    }
    const hasRun = skips.length < runs.length;
    if (hasRun) continue;

    const excused = skips.find(isExcused);
    if (excused === undefined) unexpected.push(...skips);
    else expected.push(excused);
  }
  return { expected, unexpected };
}

/** Returns a heading for each reason, and below it each file with the number of its skipped tests. */
export function describeSkips(skips: readonly Skip[]): readonly string[] {
  const lines: string[] = [];
  for (const [reason, skipsForReason] of Map.groupBy(skips, describeReason)) {
    const missingNeeds = skipsForReason[0]?.missingNeeds ?? [];
    const advice = missingNeeds.flatMap((need) => remedies.get(need) ?? []);
    lines.push([`Skipped ${reason}.`, ...advice].join(' '));
    for (const [file, { length }] of Map.groupBy(skipsForReason, (skip) => skip.file))
      lines.push(`  ${file} (${length} ${length === 1 ? 'test' : 'tests'})`);
  }
  return lines;
}

export function describeReason({ missingNeeds }: Skip): string {
  if (missingNeeds.length === 0) return 'without a reason';
  return `for lack of ${missingNeeds.join(' and ')}`;
}
