import { describe, expect, test } from 'vitest';
import { nameOf, summarizeGaps } from '../../../../tools/chaos/results.js';
import { measurePauses, measureWriteGaps } from '../../../../tools/chaos/faults/write-gaps.js';
import type { InjectedFault } from '../../../../tools/chaos/faults/injector.js';
import { percentile } from '../../../../tools/testkit/percentile.js';
import { injected } from './run-fixture.js';

const gapsOf = (faults: readonly number[], acknowledgedAt: readonly number[], endedAt = 1_000) =>
  measureWriteGaps(
    faults.map((at) => injected(at)),
    acknowledgedAt,
    endedAt,
  ).map(({ gapMs }) => gapMs);

describe('A write gap', () => {
  test('is the longest time without an acknowledged write after its fault', () => {
    expect(gapsOf([100], [10, 90, 101, 141, 145, 990])).toEqual([845]);
    expect(gapsOf([100], [10, 90, 101, 141, 145, 150], 160)).toEqual([40]);
  });

  test('begins with its fault, not before', () => {
    expect(gapsOf([100], [10, 130, 140], 150)).toEqual([30]);
  });

  test('ends with the next fault', () => {
    expect(gapsOf([100, 200], [110, 190, 290], 300)).toEqual([80, 90]);
  });

  test('lasts until the end if no write is acknowledged any more', () => {
    expect(gapsOf([100], [90], 700)).toEqual([600]);
  });

  test('is separate from gaps during recovery, and from those before the fault', () => {
    const acknowledgedAt = [100, 700, 900, 1_010, 1_190, 1_230, 1_900];
    const [gap] = measureWriteGaps([injected(1_000, {}, { recoveredAt: 1_200 })], acknowledgedAt, 2_000);
    expect(gap).toMatchObject({ gapMs: 180, recoveryMs: 670, baselineMs: 200 });
  });

  test('counts only if it begins before the election of the next leader, where that is known', () => {
    const fault = injected(1_000, {}, { reelectedAt: 1_020, recoveredAt: 2_000 });
    const [gap] = measureWriteGaps([fault], [990, 1_030, 1_040, 1_500], 1_600);
    expect(gap).toMatchObject({ gapMs: 30, endedAt: 1_030, recoveryMs: 460 });
  });
});

describe('The pause of the timed writer', () => {
  const outcome = { kind: 'ok', value: 1 } as const;
  const pauseOf = (
    fault: InjectedFault,
    ...times: readonly (readonly [sentAt: number, answeredAt: number])[]
  ) => {
    const writes = times.map(([sentAt, answeredAt]) => ({ sentAt, answeredAt, outcome }));
    const writer = { writes, endedAt: 190, failedRequests: 0, problems: [] };
    return measurePauses({ faults: [fault], writer })[0]?.gapMs;
  };

  test('ends with the first reply from the new leader, although a reply of the killed leader arrives after the kill', () => {
    expect(pauseOf(injected(100, {}, { reelectedAt: 180 }), [98, 117], [122, 186])).toBe(86);
  });

  test('ends with a write that the new leader has taken over', () => {
    expect(pauseOf(injected(100, {}, { reelectedAt: 180 }), [98, 183], [188, 189])).toBe(83);
  });

  test('begins with the last reply of a leader that serves on for a while', () => {
    expect(pauseOf(injected(100, {}, { replacedAt: 180 }), [98, 101], [106, 140], [145, 186])).toBe(46);
  });

  test('counts each reply if the leader stays', () => {
    expect(pauseOf(injected(100, {}, { recoveredAt: 189 }), [98, 150], [155, 160])).toBe(50);
  });
});

test('a percentile is the smallest value that a share of the values does not exceed', () => {
  const values = Array.from({ length: 100 }, (_, index) => 100 - index);
  expect([
    percentile(values, 0.5),
    percentile(values, 0.99),
    percentile([7], 0.5),
    percentile([], 0.5),
  ]).toEqual([50, 99, 7, 0]);
});

test('faults are grouped by their kind and by the roles of their targets', () => {
  expect(nameOf(injected(0, { kind: 'partition', victim: null, link: ['follower 2', 'peers'] }))).toBe(
    'partition follower - peers',
  );
  expect(nameOf(injected(0, { kind: 'partition-oneway', victim: null, link: ['leader', 'gateway'] }))).toBe(
    'partition-oneway leader -> gateway',
  );
  expect(nameOf(injected(0, { kind: 'killall', victim: null }))).toBe('killall');
  const gap = { endedAt: 0, baselineMs: 1 };
  const gaps = [30, 10, 20].map((gapMs) => ({ ...gap, fault: injected(0), gapMs, recoveryMs: 2 * gapMs }));
  const follower = { ...gap, fault: injected(0, { victim: 'follower 1' }), gapMs: 5, recoveryMs: 1 };
  const replacements = { count: 0, p50Ms: 0 };
  expect(summarizeGaps([...gaps, follower])).toEqual([
    { fault: 'kill follower', count: 1, p50Ms: 5, p99Ms: 5, worstMs: 5, worstRecoveryMs: 1, replacements },
    { fault: 'kill leader', count: 3, p50Ms: 20, p99Ms: 30, worstMs: 30, worstRecoveryMs: 60, replacements },
  ]);
});
