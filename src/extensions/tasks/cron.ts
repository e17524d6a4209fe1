import { Cron } from 'croner';
import { binarySearch } from '../../base/binary-search.js';
import { findCanonicalTimeZone } from '../../base/time-zones.js';

/*
 * The library only finds the local times that an expression names. This file turns each of them into one run:
 *
 * - A time that the clocks repeat runs at its first occurrence.
 * - A time that the clocks skip runs at the change. If several times meet there, they follow each other by one millisecond, because
 *   a node tells the runs of a schedule apart by their time.
 * - An expression with `*` for the hour names no time of day. It runs in each hour that passes, 23 or 25 times on the day of a change.
 *
 * The rules of the library differ for steps, for wildcards in minutes or seconds, and for a change that ends at midnight.
 */

const secondMs = 1_000;
/** No zone changes its clocks by more than this. */
const maxShiftMs = 24 * 3_600_000;
/** The times that meet at a change must run before the next second, which can have its own run. */
const maxRunsAtChange = secondMs;
/** A gateway that is later than this has been down, and catches up on only the last of the times that meet at a change. */
const downtimeMs = 60_000;

/** A span of time in which a zone keeps its offset from UTC. */
interface OffsetSpan {
  readonly startMs: number;
  /** Excluded. */
  readonly endMs: number;
  readonly offsetMs: number;
  /** How far the clocks were put forward at the start. Negative if they were put back. */
  readonly shiftMs: number;
}

function findOffsetSpan(timeMs: number, timeZone: string): OffsetSpan {
  const time = Temporal.Instant.fromEpochMilliseconds(timeMs).toZonedDateTimeISO(timeZone);
  // The search excludes its own time, which can be that of a change.
  const start = time.add({ milliseconds: 1 }).getTimeZoneTransition('previous');
  const before = start?.subtract({ milliseconds: 1 }) ?? time;
  return {
    startMs: start?.epochMilliseconds ?? -Infinity,
    endMs: time.getTimeZoneTransition('next')?.epochMilliseconds ?? Infinity,
    offsetMs: time.offsetNanoseconds / 1e6,
    shiftMs: (time.offsetNanoseconds - before.offsetNanoseconds) / 1e6,
  };
}

function runsEveryHour(expression: string): boolean {
  const fields = expression.trim().split(/\s+/);
  const hours = fields[fields.length === 5 ? 1 : 2] ?? expression;
  return /^\s*([*?](\/1)?|@hourly)\s*$/i.test(hours);
}

/** Returns how an expression that was written for another scheduler means other times here, or null. */
function findDialectProblem(expression: string): string | null {
  const fields = expression.trim().split(/\s+/);
  // `?` stands for a day of the month or of the week. At these positions, the fields begin with minutes.
  if (fields.length === 6 && (fields[2] === '?' || fields[4] === '?'))
    return 'six fields begin with seconds here, and not with minutes as at AWS. Leave out the year, and write * for ?';

  const weekday = fields[fields.length === 5 ? 4 : 5] ?? '';
  if (fields.includes('?') && /^\d/.test(weekday))
    return 'the weekday 1 is Monday here, and Sunday at AWS and in Quartz. Write names, such as MON';
  return null;
}

/** The times of a cron expression in a time zone. All times are milliseconds since 1970. */
export class CronTimes {
  /** Differs between two schedules if their times can differ. */
  readonly text: string;
  /** Reads and returns local times as if they were in UTC. */
  readonly #cron: Cron;
  readonly #timeZone: string;
  readonly #runsEveryHour: boolean;

  /** @throws Error if the expression or the time zone is invalid, or if the expression has no future time */
  constructor(expression: string, timeZone: string) {
    const dialectProblem = findDialectProblem(expression);
    if (dialectProblem !== null) throw new Error(dialectProblem);

    this.text = `${expression} ${timeZone}`;
    // Without a function, this object starts no timer.
    this.#cron = new Cron(expression, { utcOffset: 0 });
    this.#timeZone = findCanonicalTimeZone(timeZone) ?? timeZone;
    this.#runsEveryHour = runsEveryHour(expression);
    if (this.#cron.getPattern() === undefined) throw new Error('it is a date');
    if (this.findNext(Date.now()) === Infinity) throw new Error('it has no future time');
  }

  /** Returns the first time after `timeMs`, or Infinity. */
  findNext(timeMs: number): number {
    let fromMs = Math.floor(timeMs) + 1;
    for (;;) {
      const span = findOffsetSpan(fromMs, this.#timeZone);
      const nextMs = this.#findFirstFrom(fromMs, span);
      if (nextMs < span.endMs) return nextMs;

      const canRepeatEarlierTime = span.endMs - fromMs <= maxShiftMs;
      if (nextMs === Infinity && !canRepeatEarlierTime) return Infinity;
      fromMs = span.endMs;
    }
  }

  /** Returns the time after `lastMs` that runs at `nowMs`: the latest that is due. Returns undefined if no time is due. */
  findDue(lastMs: number, nowMs: number): number | undefined {
    const nextMs = this.findNext(lastMs);
    if (nextMs > nowMs) return undefined;

    const isLatest = (timeMs: number) => this.findNext(timeMs) > nowMs;
    const latestMs = isLatest(nextMs) ? nextMs : binarySearch(nextMs, Math.floor(nowMs), isLatest);
    if (nowMs - latestMs > downtimeMs) return latestMs;

    // Times that meet at a change share their second. They are due together, so the last does not replace the others.
    return Math.max(nextMs, secondMs * Math.floor(latestMs / secondMs));
  }

  /** Returns the first time at or after `fromMs`, as if the span had no end. */
  #findFirstFrom(fromMs: number, span: OffsetSpan): number {
    const { startMs, offsetMs, shiftMs } = span;
    if (this.#runsEveryHour) return this.#findLocalTimeFrom(fromMs + offsetMs) - offsetMs;

    const sinceChangeMs = fromMs - startMs;
    if (sinceChangeMs < maxRunsAtChange && sinceChangeMs < this.#countRunsAtChange(span)) return fromMs;

    const endOfRepeatedTimesMs = startMs + Math.max(0, -shiftMs);
    return this.#findLocalTimeFrom(Math.max(fromMs, endOfRepeatedTimesMs) + offsetMs) - offsetMs;
  }

  /** Counts the times that the clocks skip at the start of the span, and the time to which they are put forward. */
  #countRunsAtChange({ startMs, offsetMs, shiftMs }: OffsetSpan): number {
    const localStartMs = startMs + offsetMs;
    let count = 0;
    let localMs = this.#findLocalTimeFrom(localStartMs - shiftMs);
    while (localMs <= localStartMs && count < maxRunsAtChange) {
      count += 1;
      localMs = this.#findLocalTimeFrom(localMs + 1);
    }
    return count;
  }

  #findLocalTimeFrom(localMs: number): number {
    return this.#cron.nextRun(new Date(localMs - 1))?.getTime() ?? Infinity;
  }
}
