import type { Check } from '../checks/check.js';

/*
 * The project of `npm run chaos -- --clocks`. A client adds holds. At the time of a hold, its row expires, and a delayed task runs. Both
 * events, and the runs of a schedule, are reported to a receiver that has the real time.
 */

export const holdSpaces = {
  holds: {
    expires: 'until',
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'until', type: 'datetime' },
    ],
  },
};

export const holdOperations = `
import { mutation, schedule, t, task } from 'employee-gateway';
const report = async (kind, time) => void (await (await fetch(process.env.RECEIVER_URL + '/' + kind + '/' + new Date(time).getTime())).text());

export const remind = task({ as: 'task', args: { until: t.string } }, ({ until }) => report('task', until));
export const onExpiry = task({ on: { space: 'holds', kinds: ['REMOVED'] } }, ({ before }) => report('expiry', before.until));
export const tick = schedule({ cron: '*/2 * * * * *' }, ({ at }) => report('schedule', at));
export const placeHold = mutation(
  { args: { until: t.string }, returns: t.boolean, writes: ['holds'] },
  ({ until }, db) => {
    db.holds.add({ until: new Date(until) });
    remind.enqueue(db, { until }, { at: new Date(until) });
  },
  () => true,
);`;

export interface TimedEvent {
  readonly kind: string;
  readonly dueMs: number;
  readonly receivedMs: number;
}

export interface HoldRecord {
  /** The times of the acknowledged holds. */
  readonly holdTimesMs: readonly number[];
  readonly events: readonly TimedEvent[];
  readonly stepCount: number;
  readonly beganMs: number;
  readonly endedMs: number;
}

/** The nodes accept this difference between their clocks. */
const maxEarlyMs = 1_000;
/** Longer than a lost lease and its backoff, and shorter than most steps. */
const maxLateMs = 60_000;

const formatTime = (timeMs: number): string => new Date(timeMs).toISOString();
const describe = (kind: string, dueMs: number): string => `the ${kind} of ${formatTime(dueMs)}`;

export function listMissingEvents({
  holdTimesMs,
  events,
}: Pick<HoldRecord, 'holdTimesMs' | 'events'>): string[] {
  const received = new Set(events.map(({ kind, dueMs }) => describe(kind, dueMs)));
  const expected = holdTimesMs.flatMap((dueMs) => [describe('task', dueMs), describe('expiry', dueMs)]);
  return expected.filter((event) => !received.has(event));
}

export function checkTimes(record: HoldRecord): Check {
  const { events, holdTimesMs, stepCount, beganMs, endedMs } = record;
  const problems = listMissingEvents(record).map((event) => `${event} is missing`);
  for (const { kind, dueMs, receivedMs } of events) {
    const isOnTime = receivedMs >= dueMs - maxEarlyMs && receivedMs <= dueMs + maxLateMs;
    if (!isOnTime) problems.push(`${describe(kind, dueMs)} came at ${formatTime(receivedMs)}`);
  }

  const runsMs = events.filter(({ kind }) => kind === 'schedule').map(({ receivedMs }) => receivedMs);
  let previousMs = beganMs;
  for (const runMs of [...runsMs, endedMs]) {
    if (runMs > previousMs + maxLateMs) problems.push(`the schedule stopped at ${formatTime(previousMs)}`);
    previousMs = runMs;
  }
  const basis = `${stepCount} steps; ${holdTimesMs.length} expiries and delayed tasks, ${runsMs.length} scheduled runs`;
  return {
    name: 'clocks',
    examined: Math.min(stepCount, holdTimesMs.length, runsMs.length),
    basis,
    problems,
  };
}
