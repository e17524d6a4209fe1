import type { Clock } from '../base/clock.js';

/** A request counts as activity for this long: the time that it can be in flight with the default REQUEST_TIMEOUT_MS. */
export const activeAfterRequestMs = 10_000;

interface ActivityTrackerOptions {
  readonly clock: Clock;
  /** Called when activity starts. */
  readonly onBegin: () => void;
}

/**
 * Tracks whether the gateway is active: clients send requests, or listen for changes of the nodes. An active gateway polls the nodes
 * at the full rate, and an idle gateway less often.
 */
export class ActivityTracker {
  readonly #options: ActivityTrackerOptions;
  #listenerCount = 0;
  #lastRequestAt = -Infinity;

  constructor(options: ActivityTrackerOptions) {
    this.#options = options;
  }

  get isActive(): boolean {
    if (this.#listenerCount > 0) return true;
    const msSinceRequest = this.#options.clock.now() - this.#lastRequestAt;
    return msSinceRequest < activeAfterRequestMs;
  }

  /** Must be called for each request. */
  recordRequest(): void {
    const wasActive = this.isActive;
    this.#lastRequestAt = this.#options.clock.now();
    if (!wasActive) this.#options.onBegin();
  }

  /** Counts a listener until the returned function is called, which also calls `unsubscribe`. */
  trackListener(unsubscribe: () => void): () => void {
    if (!this.isActive) this.#options.onBegin();
    this.#listenerCount += 1;

    let isRemoved = false;
    return () => {
      if (isRemoved) return;
      isRemoved = true;
      this.#listenerCount -= 1;
      unsubscribe();
    };
  }
}
