import { expect, test } from 'vitest';
import {
  decideSettlement,
  findMissingReceivers,
} from '../../../../src/admin/backup/archive/bucket-owners.js';
import { listRestorablePeriods } from '../../../../src/admin/backup/archive/contents.js';
import type { Generation } from '../../../../src/admin/backup/archive/layout.js';
import { decideNewLists } from '../../../../src/admin/backup/archive/shard-lists.js';

/** Takes the copy of bucket 7 in each shard, such as `sent 2`. Returns what happens to each. */
function settle(copies: string): string {
  const shards = copies.split(', ').map((copy, index) => {
    const [status = '', generation] = copy.split(' ');
    return { name: `shard-${index}`, bucketCopies: [{ id: 7, status, generation: Number(generation) }] };
  });
  const outcomes = shards.map((shard) => {
    const { owned, activate, discard } = decideSettlement(shard, shards);
    if (activate.includes(7)) return 'activated';
    if (discard.includes(7)) return 'discarded';
    return owned.has(7) ? 'owner' : 'unchanged';
  });
  return outcomes.join(', ');
}

test.each([
  ['sending 1, receiving 1', 'activated, discarded'],
  ['sent 1, receiving 1', 'activated, discarded'],
  ['sent 1, active 1', 'unchanged, owner'],
  ['active 0, active 1', 'discarded, owner'],
  ['sending 1, readonly 1', 'discarded, activated'],
  ['active 1, receiving 1', 'owner, discarded'],
  ['active 0, sent 2, receiving 2', 'discarded, activated, discarded'],
  ['active 0, sending 1', 'discarded, activated'],
  ['active 1, sent 2', 'discarded, activated'],
  ['sent 1, pinned 1', 'unchanged, owner'],
  ['garbage 1, receiving 1', 'unchanged, discarded'],
  ['active 0, active 0', 'owner, owner'],
])('the copies of a bucket, %s, are %s', (copies, outcomes) => {
  expect(settle(copies)).toBe(outcomes);
});

test.each([
  { status: 'sent', destination: 'c', generationInB: 0, missing: ['c'] },
  { status: 'sent', destination: 'c', generationInB: 2, missing: [] },
  { status: 'sent', destination: 'b', generationInB: 0, missing: [] },
  { status: 'sending', destination: 'c', generationInB: 0, missing: [] },
])(
  'a bucket that is $status to $destination, and has the generation $generationInB in b, needs the further shards $missing',
  ({ status, destination, generationInB, missing }) => {
    const shards = [
      { name: 'a', bucketCopies: [{ id: 7, status, generation: 1, destination }] },
      { name: 'b', bucketCopies: [{ id: 7, status: 'active', generation: generationInB }] },
    ];
    expect(findMissingReceivers(shards)).toEqual(missing);
  },
);

const decideAfter = (shards: string[], weights: Record<string, number>, hasBuckets = {}) =>
  decideNewLists(
    { sinceMs: 1, shards },
    {
      previousTimeMs: 10,
      timeMs: 20,
      weights,
      hasBuckets: new Map(Object.entries<boolean>(hasBuckets)),
      emptyAtMs: new Map([['d', 15]]),
    },
  );

test('a new shard is needed since the previous report, and a removed one until this report', () => {
  expect(decideAfter(['a', 'b'], { a: 1, b: 1 })).toEqual([]);
  expect(decideAfter(['a', 'b'], { a: 1, c: 1 })).toEqual([
    { sinceMs: 11, shards: ['a', 'b', 'c'] },
    { sinceMs: 20, shards: ['a', 'c'] },
  ]);
});

test('a shard is not needed while it was known to be empty', () => {
  expect(decideAfter(['a', 'd'], { a: 1 }, { d: false })).toEqual([{ sinceMs: 15, shards: ['a'] }]);
  expect(decideAfter(['a'], { a: 1, d: 1 })).toEqual([{ sinceMs: 16, shards: ['a', 'd'] }]);
});

test('a shard with the weight 0 is needed until it says that it has no buckets', () => {
  expect(decideAfter(['a', 'b'], { a: 1, b: 0 })).toEqual([]);
  expect(decideAfter(['a', 'b'], { a: 1, b: 0 }, { b: true })).toEqual([]);
  expect(decideAfter(['a', 'b'], { a: 1, b: 0 }, { b: false })).toEqual([{ sinceMs: 20, shards: ['a'] }]);
  expect(decideAfter(['a'], { a: 1, b: 0 })).toEqual([]);
});

function createLog(fromMs: number, untilMs: number): readonly Generation[] {
  const base = { folder: '', firstSegment: 1, timeMs: fromMs, tarantool: '3.3.5', member: '', files: [] };
  return [
    { number: 1, folder: '', bases: [base], segments: [{ path: '', number: 1, untilMs, checksum: '' }] },
  ];
}

test('a time can be restored if the archive has each shard of that time', () => {
  const lists = [
    { sinceMs: 0, shards: ['a'] },
    { sinceMs: 30, shards: ['a', 'b'] },
    { sinceMs: 60, shards: ['a'] },
  ];
  const listPeriodsWith = (logOfB: readonly Generation[]) => {
    const generations = new Map(Object.entries({ a: createLog(10, 90), b: logOfB }));
    return listRestorablePeriods({ lists, generations, damage: new Map() }, 95);
  };
  expect(listPeriodsWith(createLog(20, 70))).toEqual([{ fromMs: 10, untilMs: 95 }]);
  expect(listPeriodsWith(createLog(40, 50))).toEqual([
    { fromMs: 10, untilMs: 29 },
    { fromMs: 40, untilMs: 50 },
    { fromMs: 60, untilMs: 95 },
  ]);
});
