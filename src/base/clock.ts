/** The source of time, so that tests can control it. Pure functions get its readings instead. */
export interface Clock {
  /** Monotonic milliseconds: for deadlines and durations, never for display. */
  now(): number;
  /** Wall-clock time: for display and for other machines. */
  date(): Date;
}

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
