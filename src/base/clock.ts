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
 * A signal that aborts with a TimeoutError after `limitMs`, or earlier with the reason of another signal. Its timer does not
 * keep the process alive.
 *
 * AbortSignal.any() with AbortSignal.timeout() can lose the timeout to garbage collection on Node 20
 * (https://github.com/nodejs/node/issues/57736).
 */
export function timeoutSignal(limitMs: number, ...others: readonly AbortSignal[]): AbortSignal {
  const controller = new AbortController();
  const end = (reason: unknown): void => {
    clearTimeout(timer);
    for (const [other, listener] of listeners) other.removeEventListener('abort', listener);
    controller.abort(reason);
  };
  const timer = setTimeout(() => end(new DOMException('Timed out', 'TimeoutError')), limitMs).unref();
  const listeners = others.map((other) => [other, () => end(other.reason)] as const);
  for (const [other, listener] of listeners) {
    if (other.aborted) listener();
    else other.addEventListener('abort', listener);
  }
  return controller.signal;
}

/** Settles like `run`, or rejects with the result of `errorOf` after `limitMs`. */
export async function within<T>(
  run: () => T | Promise<T>,
  limitMs: number,
  errorOf: () => Error,
): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(errorOf()), Math.max(0, limitMs));
  });
  try {
    return await Promise.race([run(), timeout]);
  } finally {
    clearTimeout(timer);
  }
}
