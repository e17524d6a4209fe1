import type { DrawOptions } from './draw-declaration.js';

/* The seeds of the tests with drawn declarations. test/unit/spaces/drawn-declarations.test.ts checks what these seeds cover. */

type SeedRange = readonly [first: number, last: number];

interface Suite extends DrawOptions {
  readonly gateSeeds: SeedRange;
  /** For the run before a release. */
  readonly allSeeds: SeedRange;
}

export const suites: Readonly<Record<'rules' | 'bulkActions' | 'each' | 'rebuilds', Suite>> = {
  rules: { gateSeeds: [101, 104], allSeeds: [100, 109] },
  bulkActions: { gateSeeds: [201, 203], allSeeds: [200, 207] },
  // More rows than a page of a task.
  each: { gateSeeds: [301, 303], allSeeds: [300, 307], lastRowCount: 260 },
  rebuilds: { gateSeeds: [404, 405], allSeeds: [403, 408] },
};

const listRange = ([first, last]: SeedRange): readonly number[] =>
  Array.from({ length: last - first + 1 }, (_, index) => first + index);

export const listGateSeeds = ({ gateSeeds }: Suite): readonly number[] => listRange(gateSeeds);

/** `DECLARATIONS=1000-1020` chooses other seeds. */
export function listSeeds({ gateSeeds, allSeeds }: Suite): readonly number[] {
  const range = process.env['DECLARATIONS'];
  if (range === undefined) return listRange(process.env['BEFORE_RELEASE'] === '1' ? allSeeds : gateSeeds);
  const [first = 0, last = first] = range.split('-').map(Number);
  return listRange([first, last]);
}
