/** The source of time, so that tests can control it. Pure functions get its readings instead. */
export interface Clock {
  /** Monotonic milliseconds: for deadlines and durations, never for display. */
  now(): number;
  /** Wall-clock time: for display and for other machines. */
  date(): Date;
  /** Only in a test gateway, whose project can be ahead of `date`. */
  readonly projectTime?: ProjectTime;
}

/** The time that a project's code, rows and clients see. Tokens, deadlines and the change log have the real time. */
export interface ProjectTime {
  /** How far the project's time is ahead of the real time. */
  readonly offsetMs: number;
  date(): Date;
  /** Returns what the project's time was at a real time. */
  fromReal(realDate: Date): Date;
  /** Returns the first real time at which the project's time was `date` or later. */
  toFirstReal(date: Date): Date;
  /** Returns the last real time at which the project's time was `date` or earlier. */
  toLastReal(date: Date): Date;
}

/** Returns the present, for a comparison with a time from a project's code or rows. */
export const readProjectDate = (clock: Clock): Date => (clock.projectTime ?? clock).date();

/** Returns a time of the change log as a project sees it. */
export const toProjectDate = (realDate: Date, clock: Clock): Date =>
  clock.projectTime?.fromReal(realDate) ?? realDate;

export const systemClock: Clock = {
  now: () => performance.now(),
  date: () => new Date(),
};

/**
 * Returns a signal that aborts with a TimeoutError after `limitMs`, or earlier with the reason of another signal. Its timer does not
 * keep the process alive.
 */
export const createTimeoutSignal = (limitMs: number, ...otherSignals: readonly AbortSignal[]): AbortSignal =>
  AbortSignal.any([AbortSignal.timeout(Math.max(0, Math.ceil(limitMs))), ...otherSignals]);

/** Settles like `run`, or rejects with the result of `createError` after `limitMs`. */
export async function runWithTimeout<T>(
  run: () => T | Promise<T>,
  limitMs: number,
  createError: () => Error,
): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(createError()), Math.max(0, limitMs));
  });
  try {
    return await Promise.race([run(), timeout]);
  } finally {
    clearTimeout(timer);
  }
}
