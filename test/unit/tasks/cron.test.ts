import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { CronTimes } from '../../../src/extensions/tasks/cron.js';

const minuteMs = 60_000;

/** Returns the times that get a task if a gateway asks at each step. */
function listTimes(
  times: CronTimes,
  { from, until, stepMs }: { from: string; until: string; stepMs: number },
): string[] {
  const found: string[] = [];
  let lastMs = Date.parse(from);
  for (let nowMs = lastMs; nowMs <= Date.parse(until); nowMs += stepMs) {
    const dueMs = times.findDue(lastMs, nowMs);
    if (dueMs === undefined) continue;
    found.push(new Date(dueMs).toISOString().slice(5, 16));
    lastMs = dueMs;
  }
  return found;
}

const halfPastTwo = new CronTimes('30 2 * * *', 'Europe/Berlin');

test.each([10, 100, 170])(
  'a time that occurs twice when the clocks go back runs once, with steps of %d min',
  (step) => {
    const times = listTimes(halfPastTwo, {
      from: '2026-10-24T12:00Z',
      until: '2026-10-26T12:00Z',
      stepMs: step * minuteMs,
    });
    expect(times.map((time) => time.slice(0, 5))).toEqual(['10-25', '10-26']);
  },
);

test('a time that is skipped when the clocks go forward runs at the change', () => {
  const times = listTimes(halfPastTwo, {
    from: '2026-03-28T12:00Z',
    until: '2026-03-30T12:00Z',
    stepMs: 10 * minuteMs,
  });
  expect(times).toEqual(['03-29T01:00', '03-30T00:30']);
});

test('after a downtime, only the latest time is due', async () => {
  const hourly = new CronTimes('0 * * * *', 'UTC');
  const hourMs = 60 * minuteMs;
  const time = fc.integer({ min: Date.parse('2026-01-01'), max: Date.parse('2030-01-01') });
  await fc.assert(
    fc.property(time, fc.integer({ min: hourMs, max: 1000 * hourMs }), (lastMs, downtimeMs) => {
      const nowMs = lastMs + downtimeMs;
      expect(hourly.findDue(lastMs, nowMs)).toBe(nowMs - (nowMs % hourMs));
    }),
  );
});

test.each(['every night', '0 3 * *', '61 * * * *', '0 0 31 2 *', '2030-01-01T00:00:00'])(
  '%s is no schedule',
  (cron) => {
    expect(() => new CronTimes(cron, 'UTC')).toThrow(/./);
  },
);
