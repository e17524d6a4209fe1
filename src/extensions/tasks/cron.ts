import { Cron } from 'croner';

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
  readonly #cron: Cron;

  /** @throws Error if the expression or the time zone is invalid, or if the expression has no future time */
  constructor(expression: string, timeZone: string) {
    const dialectProblem = findDialectProblem(expression);
    if (dialectProblem !== null) throw new Error(dialectProblem);

    this.text = `${expression} ${timeZone}`;
    // Without a function, this object starts no timer.
    this.#cron = new Cron(expression, { timezone: timeZone });
    if (this.#cron.getPattern() === undefined) throw new Error('it is a date');
    if (this.#cron.nextRun() === null) throw new Error('it has no future time');
  }

  /** Returns the first time after `timeMs`, or Infinity. */
  findNext(timeMs: number): number {
    return this.#cron.nextRun(new Date(timeMs))?.getTime() ?? Infinity;
  }

  /** Returns the latest time after `lastMs` that is due at `nowMs`. Returns undefined if no time is due. */
  findDue(lastMs: number, nowMs: number): number | undefined {
    const nextMs = this.findNext(lastMs);
    if (nextMs > nowMs) return undefined;

    // The reference is excluded, and all times are whole seconds.
    const nextSecondMs = 1000 * (Math.floor(nowMs / 1000) + 1);
    const [latest] = this.#cron.previousRuns(1, new Date(nextSecondMs));
    const latestMs = latest?.getTime() ?? nextMs;
    return latestMs > nextMs && latestMs <= nowMs ? latestMs : nextMs;
  }
}
