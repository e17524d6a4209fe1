/** The gateway responds within its REQUEST_TIMEOUT_MS, by default 10 s. A longer silence is a broken connection. */
export const defaultTimeoutMs = 15_000;

/** Enough for a failover and the restart of a gateway, and for a second attempt after a timeout. */
export const defaultRetryForMs = 2 * defaultTimeoutMs;

/** The longest delay of `setTimeout`. */
export const maxTimeoutMs = 2 ** 31 - 1;

/** Browsers round both clocks, and time synchronization makes small corrections. */
const clockToleranceMs = 1_000;

/**
 * Measures the real time since its creation. The monotonic clock can stop while a device sleeps, and the wall
 * clock can be set back, so neither is enough alone.
 */
export class Stopwatch {
  #monotonicAt = performance.now();
  #wallAt = Date.now();
  #elapsedMs: number;

  /** @param elapsedMs the time that has passed already */
  constructor(elapsedMs = 0) {
    this.#elapsedMs = elapsedMs;
  }

  /** Returns the highest safe integer once the wall clock has been set back, because the step can hide a sleep of any length. */
  measureMs(): number {
    const monotonicMs = performance.now() - this.#monotonicAt;
    const wallMs = Date.now() - this.#wallAt;
    this.#monotonicAt += monotonicMs;
    this.#wallAt += wallMs;

    const wasSetBack = wallMs < monotonicMs - clockToleranceMs;
    this.#elapsedMs += wasSetBack ? Infinity : Math.max(monotonicMs, wallMs);
    return Math.min(Math.ceil(this.#elapsedMs), Number.MAX_SAFE_INTEGER);
  }
}

/** Settles like the promise, or rejects with the reason of the signal as soon as the signal aborts. */
export function raceAbort<Value>(promise: Promise<Value>, signal: AbortSignal | null): Promise<Value> {
  if (signal === null) return promise;
  return new Promise((resolve, reject) => {
    const onAbort = (): void => reject(signal.reason);
    if (signal.aborted) onAbort();
    signal.addEventListener('abort', onAbort);
    void promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', onAbort));
  });
}

/** Resolves after the time. Rejects when the signal aborts. */
export async function sleep(durationMs: number, signal: AbortSignal | null = null): Promise<void> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const elapsed = new Promise((resolve) => {
    timer = setTimeout(resolve, durationMs);
  });
  try {
    await raceAbort(elapsed, signal);
  } finally {
    clearTimeout(timer);
  }
}

/** Runs `work`. After the timeout, aborts the controller of the work, and rejects with a `TimeoutError` that names the subject. */
export async function runWithTimeout<Value>(
  work: (controller: AbortController) => Promise<Value>,
  {
    subject,
    timeoutMs,
    advice,
  }: { readonly subject: string; readonly timeoutMs: number; readonly advice?: string },
): Promise<Value> {
  const controller = new AbortController();
  const timer = setTimeout(() => {
    const problem = `${subject} did not respond within ${timeoutMs} ms`;
    const message = advice === undefined ? problem : `${problem}. ${advice}`;
    controller.abort(new DOMException(message, 'TimeoutError'));
  }, timeoutMs);
  try {
    return await raceAbort(work(controller), controller.signal);
  } finally {
    clearTimeout(timer);
  }
}
