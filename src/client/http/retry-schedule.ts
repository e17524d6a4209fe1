import { isObject } from '../json.js';
import { chooseBackoffMs } from '../backoff.js';
import { type Attempt, findMinPauseMs } from './attempt.js';

/** A user waits for the response, so a gateway that is back must be noticed soon. */
const backoffLimits = { firstMs: 100, maxMs: 2_000 };

/** Decides whether and when one request is retried. The load generator of the tools uses it too, to behave like this client. */
export class RetrySchedule {
  readonly #giveUpAt: number;
  #retries = 0;
  #isMarked = false;

  constructor(retryForMs: number) {
    this.#giveUpAt = performance.now() + retryForMs;
  }

  /**
   * The headers for the next attempt of a query, which has no idempotency key by which a gateway could recognize the retry
   * (src/http/retry-marks.ts). A first attempt has none, so it needs no further preflight.
   */
  get queryHeaders(): Readonly<Record<string, string>> {
    return this.#isMarked ? { 'retry-attempt': String(this.#retries) } : {};
  }

  /** Notes an attempt. Returns the pause before its retry, or null if a retry cannot help or would be too late. */
  planRetry(attempt: Attempt): number | null {
    const minPauseMs = findMinPauseMs(attempt);
    if (minPauseMs === null) return null;

    const pauseMs = minPauseMs + chooseBackoffMs(this.#retries, backoffLimits);
    this.#retries += 1;
    // To a page, a proxy whose CORS rules forbid the header looks like a network error. The next attempt must get through.
    this.#isMarked = !isNetworkError(attempt);
    return performance.now() + pauseMs > this.#giveUpAt ? null : pauseMs;
  }
}

function isNetworkError(attempt: Attempt): boolean {
  if (attempt.kind !== 'failure') return false;
  const isTimeout = isObject(attempt.error) && attempt.error['name'] === 'TimeoutError';
  return !isTimeout;
}
