import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { CronTimes } from '../../../src/extensions/tasks/cron.js';

const minuteMs = 60_000;
const dayMs = 24 * 60 * minuteMs;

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

/** Returns the times that get a task if a gateway asks whenever a time is due, as the scheduler does, but `delayMs` late. */
function listRuns(times: CronTimes, { fromMs, untilMs, delayMs = 0 }: Run): number[] {
  const runs: number[] = [];
  let lastMs = fromMs;
  for (let nextMs = times.findNext(lastMs); nextMs <= untilMs; nextMs = times.findNext(lastMs)) {
    lastMs = times.findDue(lastMs, nextMs + delayMs) ?? Infinity;
    runs.push(lastMs);
  }
  return runs;
}

interface Run {
  readonly fromMs: number;
  readonly untilMs: number;
  readonly delayMs?: number;
}

test.each([
  ['30 2,14 * * *', 'Europe/Berlin', '2027-03-28', '01:00 12:30'],
  ['30 2,14 * * *', 'Europe/Berlin', '2027-10-31', '00:30 13:30'],
  ['0 2,3 * * *', 'Europe/Berlin', '2027-03-28', '01:00 01:00'],
  ['*/20 2 * * *', 'Europe/Berlin', '2027-03-28', '01:00 01:00 01:00'],
  ['*/20 2 * * *', 'Europe/Berlin', '2027-10-31', '00:00 00:20 00:40'],
  ['30 23 * * SAT', 'America/Nuuk', '2027-03-28', '01:00'],
  ['@daily', 'America/Santiago', '2027-09-05', '04:00'],
  ['0 12 * * *', 'PST', '2027-07-01', '19:00'],
  ['0 12 * * *', '+05:30', '2027-07-01', '06:30'],
])('%s in %s runs on %s at %s UTC', (cron, zone, day, expected) => {
  const fromMs = Date.parse(day) - 1;
  const runs = listRuns(new CronTimes(cron, zone), { fromMs, untilMs: fromMs + dayMs, delayMs: 20 });
  expect(runs.map((run) => new Date(run).toISOString().slice(11, 16)).join(' ')).toBe(expected);
});

test.each(['0 * * * *', '0 0 * * * *', '0 */1 * * *', '@hourly'])(
  '%s leaves out no hour that passes',
  (cron) => {
    const times = new CronTimes(cron, 'Europe/Berlin');
    const countRuns = (from: string, until: string) =>
      listRuns(times, { fromMs: Date.parse(from), untilMs: Date.parse(until) }).length;
    expect(countRuns('2027-03-28T00:00+01:00', '2027-03-29T00:00+02:00')).toBe(23);
    expect(countRuns('2027-10-31T00:00+02:00', '2027-11-01T00:00+01:00')).toBe(25);
  },
);

/** A field of an expression, and the values that it names. */
interface Field {
  readonly text: string;
  readonly values: readonly number[];
}

function range(first: number, last: number, step = 1): number[] {
  return Array.from({ length: Math.floor((last - first) / step) + 1 }, (_, index) => first + index * step);
}

const toListField = (values: number[]): Field => ({ text: values.join(), values });

function drawField(value: fc.Arbitrary<number>, max: number, steps: number[]): fc.Arbitrary<Field> {
  return fc.oneof(
    fc.uniqueArray(value, { minLength: 1, maxLength: 3 }).map(toListField),
    value.map((first) => {
      const last = Math.min(first + 2, max);
      return { text: `${first}-${last}`, values: range(first, last) };
    }),
    fc
      .constantFrom(...steps)
      .map((step) => ({ text: step === 1 ? '*' : `*/${step}`, values: range(0, max, step) })),
  );
}

const schedules = fc.record({
  seconds: fc.constantFrom<Field>(toListField([0]), toListField([0]), { text: '*/30', values: [0, 30] }),
  minutes: drawField(fc.constantFrom(0, 15, 29, 30, 45, 59), 59, [15, 20]),
  hours: drawField(fc.constantFrom(0, 1, 2, 3, 14, 22, 23), 23, [1, 2, 3]),
  weekdays: fc.constantFrom<Field>({ text: '*', values: range(1, 7) }, toListField([6]), toListField([5, 7])),
});
type Schedule = Readonly<Record<'seconds' | 'minutes' | 'hours' | 'weekdays', Field>>;

/** The model: takes each named time of the days around a change of the clocks, and asks Temporal when that time is. */
function predictRuns({ seconds, minutes, hours, weekdays }: Schedule, change: Temporal.ZonedDateTime) {
  const days = range(-2, 2).map((offset) => change.toPlainDate().add({ days: offset }));
  const clockTimes = hours.values.flatMap((hour) =>
    minutes.values.flatMap((minute) => seconds.values.map((second) => ({ hour, minute, second }))),
  );
  const localTimes = days
    .filter(({ dayOfWeek }) => weekdays.values.includes(dayOfWeek))
    .flatMap((day) => clockTimes.map((time) => day.toPlainDateTime(time)));

  const runs = localTimes.flatMap((local) => {
    const occurrences = (['earlier', 'later'] as const)
      .map((disambiguation) => local.toZonedDateTime(change.timeZoneId, { disambiguation }))
      .filter((time) => time.toPlainDateTime().equals(local))
      .map(({ epochMilliseconds }) => epochMilliseconds);
    return hours.text === '*' ? [...new Set(occurrences)] : [occurrences[0] ?? change.epochMilliseconds];
  });
  runs.sort((left, right) => left - right);
  return runs.map((run, index) => run + index - runs.indexOf(run));
}

test.each([
  'Europe/Berlin',
  'America/St_Johns',
  // By half an hour, and by two hours.
  'Australia/Lord_Howe',
  'Antarctica/Troll',
  // At 02:45.
  'Pacific/Chatham',
  // From midnight, back to midnight, and forward to midnight.
  'America/Santiago',
  'America/Havana',
  'America/Nuuk',
])('in %s, each named time runs once, and after a downtime only the latest', async (zone) => {
  const changes = fc
    .constantFrom('2027-01-01', '2027-07-01', '2040-01-01', '2040-07-01')
    .map((day) => Temporal.PlainDate.from(day).toZonedDateTime(zone).getTimeZoneTransition('next'))
    .filter((change) => change !== null);
  const delays = fc.integer({ min: 0, max: 500 });
  const wakeUps = fc.integer({ min: -90, max: 180 });

  const property = fc.property(schedules, changes, delays, wakeUps, (schedule, change, delayMs, wakeUp) => {
    const { seconds, minutes, hours, weekdays } = schedule;
    const times = new CronTimes(`${seconds.text} ${minutes.text} ${hours.text} * * ${weekdays.text}`, zone);
    const fromMs = change.epochMilliseconds - dayMs / 2;
    const untilMs = change.epochMilliseconds + dayMs / 2;
    const expected = predictRuns(schedule, change).filter((run) => run > fromMs && run <= untilMs);
    expect(listRuns(times, { fromMs, untilMs, delayMs })).toEqual(expected);

    // In the minute after a change, the times that meet there are still due one by one.
    const nowMs = change.epochMilliseconds + (wakeUp === 0 || wakeUp === 1 ? 2 : wakeUp) * minuteMs;
    expect(times.findDue(fromMs, nowMs)).toBe(expected.findLast((run) => run <= nowMs));
  });
  await fc.assert(property, { numRuns: 30 });
});
