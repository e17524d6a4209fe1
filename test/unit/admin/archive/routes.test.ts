import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Generation } from '../../../../src/admin/backup/archive/layout.js';
import {
  findOldestKeptRoute,
  isBaseDue,
  listPathsBefore,
} from '../../../../src/admin/backup/archive/retention.js';
import {
  findNearestTime,
  findRouteTo,
  listPeriods,
  listRoutes,
} from '../../../../src/admin/backup/archive/routes.js';

/** Generation G begins at the time 1000 * G. Its segment N ends 10 * N later, and a base has the time of its first segment. */
function createGeneration(
  number: number,
  firstSegments: readonly number[],
  segmentCount: number,
): Generation {
  const getTime = (segment: number) => 1000 * number + 10 * segment;
  const bases = firstSegments.map((firstSegment) => ({
    folder: `${number}/base-${firstSegment}`,
    firstSegment,
    timeMs: getTime(firstSegment),
    tarantool: '3.3.5',
    member: '',
    files: [],
  }));
  const segments = Array.from({ length: segmentCount }, (_, index) => ({
    path: `${number}/${index + 1}`,
    number: index + 1,
    untilMs: getTime(index + 1),
    checksum: '',
  }));
  return { number, folder: `${number}/`, bases, segments };
}

const generations = [createGeneration(1, [1, 5], 9), createGeneration(2, [1], 3)];
const routesWithout = (...damaged: string[]) => listRoutes(generations, new Set(damaged));

test('the bases of a generation make one period, and a new generation leaves a gap', () => {
  const periods = listPeriods(routesWithout());
  expect(periods).toEqual([
    { fromMs: 1010, untilMs: 1090 },
    { fromMs: 2010, untilMs: 2030 },
  ]);
  expect(findRouteTo(routesWithout(), 1091)).toBeUndefined();
  expect([0, 1091, 2000].map((timeMs) => findNearestTime(periods, timeMs))).toEqual([1010, 1090, 2010]);
});

test('a damaged base is replaced by the one before it', () => {
  expect(findRouteTo(routesWithout(), 1070)?.base.folder).toBe('1/base-5');
  expect(findRouteTo(routesWithout('1/base-5'), 1070)?.base.folder).toBe('1/base-1');
});

test('a damaged segment costs the times until the next base', () => {
  expect(listPeriods(routesWithout('1/3')).slice(0, 2)).toEqual([
    { fromMs: 1010, untilMs: 1020 },
    { fromMs: 1050, untilMs: 1090 },
  ]);
});

test('only an unbroken route to the newest segment can lead to a later time', () => {
  expect(findRouteTo(routesWithout(), 9999)?.generation).toBe(2);
  expect(findRouteTo(routesWithout('2/3'), 9999)).toBeUndefined();
});

function findExpiredPaths(all: readonly Generation[], cutoffMs: number): string[] {
  const nowMs = 10_000;
  const oldestKept = findOldestKeptRoute(all, {
    keepMs: nowMs - cutoffMs,
    leaderTimeMs: nowMs,
    hostTimeMs: nowMs,
  });
  return oldestKept === undefined ? [] : listPathsBefore(all, oldestKept);
}

test('removing the expired files keeps each time from the cutoff on, and the newest state', async () => {
  const shape = fc.uniqueArray(fc.integer({ min: 1, max: 9 }), { maxLength: 4 });
  const time = fc.integer({ min: 990, max: 3200 });
  await fc.assert(
    fc.property(fc.array(shape, { maxLength: 3 }), time, fc.nat(300), (shapes, cutoffMs, laterMs) => {
      const all = shapes.map((bases, index) =>
        createGeneration(
          index + 1,
          bases.toSorted((a, b) => a - b),
          9,
        ),
      );
      const expired = new Set(findExpiredPaths(all, cutoffMs));
      const remaining = all.filter(({ folder }) => !expired.has(folder));

      for (const timeMs of [cutoffMs + laterMs, 9999]) {
        const before = findRouteTo(listRoutes(all, new Set()), timeMs);
        expect(findRouteTo(listRoutes(remaining, expired), timeMs)).toEqual(before);
      }
    }),
  );
});

test('the files before the base of the cutoff expire', () => {
  expect(findExpiredPaths(generations, 1060)).toEqual(['1/base-1', '1/1', '1/2', '1/3', '1/4']);
  expect(findExpiredPaths([...generations, createGeneration(3, [1], 3)], 1500)).toEqual(['1/']);
});

const dayMs = 86_400_000;
const forAWeek = (leaderDay: number, hostDay = leaderDay) => ({
  keepMs: 7 * dayMs,
  leaderTimeMs: leaderDay * dayMs,
  hostTimeMs: hostDay * dayMs,
});

/** A generation with a base and a segment for each day. */
function createDays(days: readonly number[]): Generation[] {
  const generation = createGeneration(
    1,
    days.map((_, index) => index + 1),
    days.length,
  );
  const getTime = (index: number) => (days[index] ?? 0) * dayMs;
  const bases = generation.bases.map((base, index) => ({ ...base, timeMs: getTime(index) }));
  const segments = generation.segments.map((segment, index) => ({ ...segment, untilMs: getTime(index) }));
  return [{ ...generation, bases, segments }];
}

const tenDays = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10];
const manyBases = [1, 2, 3, 3.1, 3.2, 3.3, 3.4, 3.5, 3.6, 4];

test.each([
  ['right clocks', tenDays, forAWeek(10), 3],
  ['a fast leader', manyBases, forAWeek(34, 4), 1],
  ['a fast host', manyBases, forAWeek(4, 34), 1],
  ['two fast clocks, or a month without power', tenDays, forAWeek(40), 3],
  ['two slow clocks', [...tenDays, -20], forAWeek(-20), 1],
  ['a base from the future', [1, 31, ...tenDays.slice(1)], forAWeek(10), 3],
  ['a base from the past', [1, -30, ...manyBases.slice(1)], forAWeek(4), 1],
])('a week stays restorable with %s', (_, days, retention, oldestDay) => {
  expect(findOldestKeptRoute(createDays(days), retention)?.base.timeMs).toBe(oldestDay * dayMs);
});

test('a base from the future does not delay the next base', () => {
  expect([4.5, 5].map((day) => isBaseDue([4 * dayMs, 34 * dayMs], forAWeek(day)))).toEqual([false, true]);
});

test('a base from the past is not taken for a time before it was made', () => {
  const routes = listRoutes(createDays([1, 2, 3, -30, 4]), new Set());
  expect(findRouteTo(routes, 2.5 * dayMs)?.base.timeMs).toBe(2 * dayMs);
});
