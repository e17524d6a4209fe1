import { isFullSize } from '../full-size.js';
import type { DrawOptions } from './draw-declaration.js';

/* The seeds of the tests with drawn declarations. test/unit/spaces/drawn-declarations.test.ts checks what these seeds cover. */

type SeedRange = readonly [first: number, last: number];

interface Suite extends DrawOptions {
  readonly seeds: SeedRange;
  /** With `FULL_SIZE`. Includes `seeds`. */
  readonly fullSeeds: SeedRange;
}

export const suites: Readonly<Record<'rules' | 'bulkActions' | 'each' | 'rebuilds' | 'live', Suite>> = {
  rules: { seeds: [103, 106], fullSeeds: [100, 107], combinesKeys: true },
  bulkActions: { seeds: [201, 203], fullSeeds: [200, 207] },
  // More rows than a page of a task.
  each: { seeds: [302, 304], fullSeeds: [300, 307], lastRowCount: 260 },
  rebuilds: { seeds: [446, 447], fullSeeds: [444, 449] },
  live: { seeds: [504, 506], fullSeeds: [500, 509], combinesKeys: true },
};

/** For declarations from which rules are then omitted. These need not have each key. */
export const omissionSuite: Suite = { seeds: [600, 605], fullSeeds: [600, 639] };

/** For sequences of releases. These need not have each key either. */
export const releaseSuite: Suite = { seeds: [700, 700], fullSeeds: [700, 705] };

const listRange = ([first, last]: SeedRange): readonly number[] =>
  Array.from({ length: last - first + 1 }, (_, index) => first + index);

export const listDefaultSeeds = ({ seeds }: Suite): readonly number[] => listRange(seeds);

/** Only the default seeds are known to exercise all cases together. */
export const usesDefaultSeeds = (): boolean => process.env['DECLARATIONS'] === undefined;

/** `DECLARATIONS=1000-1020` chooses other seeds. */
export function listSeeds({ seeds, fullSeeds }: Suite): readonly number[] {
  const range = process.env['DECLARATIONS'];
  if (range === undefined) return listRange(isFullSize ? fullSeeds : seeds);
  const [first = 0, last = first] = range.split('-').map(Number);
  return listRange([first, last]);
}
