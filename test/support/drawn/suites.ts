import type { DrawOptions } from './draw-declaration.js';

/* The seeds of the tests with drawn declarations. test/unit/spaces/drawn-declarations.test.ts checks what these seeds cover. */

interface Suite extends DrawOptions {
  readonly firstSeed: number;
  /** The number of declarations in the gate. */
  readonly count: number;
}

export const suites: Readonly<Record<'rules' | 'bulkActions' | 'each' | 'rebuilds', Suite>> = {
  rules: { firstSeed: 100, count: 5 },
  bulkActions: { firstSeed: 200, count: 4 },
  // More rows than a page of a task.
  each: { firstSeed: 300, count: 4, lastRowCount: 260 },
  rebuilds: { firstSeed: 403, count: 3 },
};

const listRange = (first: number, length: number): readonly number[] =>
  Array.from({ length }, (_, index) => first + index);

export const listGateSeeds = ({ firstSeed, count }: Suite): readonly number[] => listRange(firstSeed, count);

/** `DECLARATIONS=1000-1020` chooses other seeds. The run before a release has twice as many as the gate. */
export function listSeeds(suite: Suite): readonly number[] {
  const range = process.env['DECLARATIONS'];
  if (range === undefined)
    return listRange(suite.firstSeed, suite.count * (process.env['BEFORE_RELEASE'] === '1' ? 2 : 1));
  const [first = 0, last = first] = range.split('-').map(Number);
  return listRange(first, last - first + 1);
}
