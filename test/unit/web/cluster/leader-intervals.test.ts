import { describe, expect, test } from 'vitest';
import {
  toLeaderIntervals,
  chooseTimelineSpanMs,
  layOutTimeline,
} from '../../../../web/console/state/leader-intervals.js';
import { findLastLeaderlessInterval } from '../../../../web/console/state/leaderless-interval.js';
import { elected, instant, lost } from './cluster-fixtures.js';

const changes = [
  elected(1, 'a', { second: 0 }),
  lost(2, 'a', { second: 30 }),
  elected(3, 'b', { second: 31, term: 2, after: 'a', ms: 980 }),
];

test('each change starts an interval that ends at the next change', () => {
  expect(toLeaderIntervals(changes).map(({ leader, from, until }) => [leader, from, until])).toEqual([
    ['a', instant(0), instant(30)],
    [null, instant(30), instant(31)],
    ['b', instant(31), null],
  ]);
});

test('a time without a leader begins when the leader failed, not when that was noticed', () => {
  const freeze = [elected(1, 'a'), lost(2, 'a', { second: 30 }), elected(3, 'b', { second: 31, ms: 2_000 })];
  const [led, leaderless] = toLeaderIntervals(freeze);
  expect([led?.until, leaderless?.from]).toEqual([instant(29), instant(29)]);
});

describe('the last time without a leader', () => {
  test('is the last completed one, with the leaders before and after it', () => {
    const last = findLastLeaderlessInterval([...changes, lost(4, 'b')]);
    expect(last).toMatchObject({ from: 'a', to: 'b', ms: 980, term: 2 });
  });

  test('does not include the first election after the gateway started', () => {
    expect(findLastLeaderlessInterval([elected(1, 'a')])).toBeNull();
    expect(findLastLeaderlessInterval([])).toBeNull();
  });
});

describe('the timeline', () => {
  const minute = 60_000;

  test('shows the intervals of its span', () => {
    const segments = layOutTimeline(toLeaderIntervals(changes), instant(60), minute);
    expect(segments.map(({ leader, x, width }) => [leader, x, Math.round(width)])).toEqual([
      ['a', 0, 50],
      [null, 50, 2],
      ['b', expect.closeTo(51.7, 1), 48],
    ]);
  });

  test('shows an interval of 10 ms with the minimum width', () => {
    const brief = [
      elected(1, 'a', { second: 0 }),
      lost(2, 'a', { second: 30 }),
      elected(3, 'b', { second: 30.01 }),
    ];
    const [, leaderless] = layOutTimeline(toLeaderIntervals(brief), instant(60), minute);
    expect(leaderless?.width).toBe(1);
  });

  test('leaves out intervals before its start', () => {
    expect(
      layOutTimeline(toLeaderIntervals(changes), instant(300), minute).map(({ leader }) => leader),
    ).toEqual(['b']);
  });

  test('spans the last 6 changes, from 1 to 60 minutes', () => {
    expect(chooseTimelineSpanMs([], instant(0))).toBe(minute);
    expect(chooseTimelineSpanMs(toLeaderIntervals(changes), instant(100))).toBe(2 * minute);
    expect(chooseTimelineSpanMs(toLeaderIntervals(changes), instant(100_000))).toBe(60 * minute);
  });
});

test('a detour starts no interval and is no time without a leader, unless the leader was lost before', () => {
  const detour = { ...elected(4, 'b', { second: 40, term: 2, ms: 0 }), isElection: false, via: 'c' };
  expect(toLeaderIntervals([...changes, detour])).toEqual(toLeaderIntervals(changes));
  expect(findLastLeaderlessInterval([...changes, detour])).toMatchObject({ ms: 980 });

  const afterLoss = [...changes, lost(4, 'b', { second: 39 }), { ...detour, leaderlessMs: 400 }];
  expect(toLeaderIntervals(afterLoss).at(-1)).toMatchObject({ leader: 'b', from: instant(40) });
  expect(findLastLeaderlessInterval(afterLoss)).toMatchObject({ ms: 400 });
});
