import { expect, test } from 'vitest';
import { checkProgress } from '../../../../tools/chaos/faults/check-progress.js';
import type { InjectedFault } from '../../../../tools/chaos/faults/injector.js';
import type { PlannedFault } from '../../../../tools/chaos/faults/schedule.js';
import { injected } from './run-fixture.js';

function check(gapMs: number, planned: Partial<PlannedFault>, changes: Partial<InjectedFault> = {}) {
  const fault = injected(0, { durationMs: 5_000, ...planned }, { recoveredAt: 5_001, ...changes });
  return [...checkProgress([{ fault, gapMs, endedAt: gapMs, recoveryMs: 0, baselineMs: 0 }])];
}

test('writes that stop for long are a problem only if a majority was healthy', () => {
  expect(check(4_500, { kind: 'kill' })).toEqual([expect.stringContaining('no write for 4500 ms')]);
  expect(check(3_000, { kind: 'kill' })).toEqual([]);
  expect(check(4_500, { kind: 'killall' })).toEqual([]);
  expect(check(4_500, { kind: 'kill' }, { wasHealthy: false })).toEqual([]);
});

test('a sick leader must be replaced, although it still writes', () => {
  const slowLeader = { kind: 'slow-disk', victim: 'leader' } as const;
  expect(check(800, slowLeader)).toEqual([expect.stringContaining('the sick leader has stayed')]);
  expect(check(800, slowLeader, { replacedAt: 900 })).toEqual([]);
  expect(check(800, slowLeader, { recoveredAt: 100 })).toEqual([]);
  expect(check(800, { ...slowLeader, victim: 'follower 1' })).toEqual([]);
});
