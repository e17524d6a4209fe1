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
 *
 * AbortSignal.any() with AbortSignal.timeout() can lose the timeout to garbage collection on Node 20
 * (https://github.com/nodejs/node/issues/57736).
 */
export function createTimeoutSignal(limitMs: number, ...otherSignals: readonly AbortSignal[]): AbortSignal {
  const controller = new AbortController();
  const abort = (reason: unknown): void => {
    clearTimeout(timer);
    for (const { signal, listener } of subscriptions) signal.removeEventListener('abort', listener);
    controller.abort(reason);
  };

  const timer = setTimeout(() => abort(new DOMException('Timed out', 'TimeoutError')), limitMs).unref();
  const subscriptions = otherSignals.map((signal) => ({ signal, listener: () => abort(signal.reason) }));
  for (const { signal, listener } of subscriptions) {
    if (signal.aborted) listener();
    else signal.addEventListener('abort', listener);
  }
  return controller.signal;
}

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
