import { expect, test } from 'vitest';
import { locateTime } from '../../../../src/admin/backup/archive/timeline.js';

/** Each stretch is [first second, last second, lead in seconds], and has 100 transactions. */
function locate(second: number, ...stretches: readonly (readonly [number, number, number?])[]) {
  const described = stretches.map(([first, last, lead = 0], index) => ({
    firstCount: 100 * index,
    firstAt: first * 1e6,
    lastAt: last * 1e6,
    firstLead: lead * 1e6,
    lastLead: lead * 1e6,
    countAtTime: first <= second ? 100 * index + (last <= second ? 100 : 50) : undefined,
  }));
  return locateTime(described, second * 1000);
}

test('a time in a pause is found, also if the archive catches up afterwards', () => {
  expect(locate(500, [0, 100, -900], [900, 1000])).toEqual({ kind: 'found', afterCount: 0 });
});

test.each([3600, -3600])(
  'around a clock that is %i s ahead for a moment, only that moment is unclear',
  (ahead) => {
    const stretches = [
      [0, 100],
      [101 + ahead, 104 + ahead],
      [105, 200],
      [300, 400],
    ] as const;
    expect(locate(50, ...stretches)).toEqual({ kind: 'found', afterCount: 0 });
    expect(locate(150, ...stretches)).toEqual({ kind: 'found', afterCount: 200 });
    expect(locate(250, ...stretches)).toEqual({ kind: 'found', afterCount: 200 });
    expect(locate(103, ...stretches)).toMatchObject({ kind: 'unclear', counts: [100, 200] });
  },
);

test('a time after the end of the log is not mistaken for the time before a step ahead', () => {
  expect(locate(250, [0, 100], [3701, 3704], [105, 200])).toMatchObject({ kind: 'unclear' });
});

test('a time that the clock has shown twice is unclear', () => {
  expect(locate(80, [0, 100], [60, 200])).toMatchObject({
    kind: 'unclear',
    steps: [{ from: 100e6, to: 60e6 }],
    counts: [50, 150],
  });
});

test.each([150, 3750])('after a failover to a fast clock, the second %i is unclear', (second) => {
  expect(locate(second, [0, 100], [3701, 3800, 3600])).toMatchObject({
    steps: [{ from: 100e6, to: 3701e6 }],
  });
});

test('a slow clock of the archive makes no time unclear', () => {
  expect(locate(150, [0, 100, 60], [140, 200, 60])).toEqual({ kind: 'found', afterCount: 100 });
});
