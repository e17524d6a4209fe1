/* The gateway and the pages share this file. */

export interface BackoffLimits {
  readonly firstMs: number;
  readonly maxMs: number;
}

/** Returns `firstMs` if no retry has been made yet, and twice as much after each retry, up to `maxMs`. */
export function computeBackoffMs(retries: number, { firstMs, maxMs }: BackoffLimits): number {
  return Math.min(firstMs * 2 ** retries, maxMs);
}

/** Returns a random pause between half of the backoff and all of it, so that clients do not retry all at once. */
export function chooseBackoffMs(retries: number, limits: BackoffLimits): number {
  return computeBackoffMs(retries, limits) * (0.5 + Math.random() / 2);
}
