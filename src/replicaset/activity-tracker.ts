import type { Clock } from '../base/clock.js';

/** The default REQUEST_TIMEOUT_MS: nodes are polled at the full rate while a request can be in flight. */
const activeAfterRequestMs = 10_000;

interface ActivityTrackerOptions {
  readonly clock: Clock;
  /** Called when activity starts. */
  readonly onBegin: () => void;
}

/** Tracks whether node changes must be detected immediately: while clients send requests or listen for changes. */
export class ActivityTracker {
  readonly #options: ActivityTrackerOptions;
  #listeners = 0;
  #requestedAt = -Infinity;

  constructor(options: ActivityTrackerOptions) {
    this.#options = options;
  }

  get isActive(): boolean {
    return this.#listeners > 0 || this.#options.clock.now() - this.#requestedAt < activeAfterRequestMs;
  }

  /** Must be called for each request. */
  request(): void {
    const wasActive = this.isActive;
    this.#requestedAt = this.#options.clock.now();
    if (!wasActive) this.#options.onBegin();
  }

  /** Counts a listener until the returned function is called, which also calls `unsubscribe`. */
  listen(unsubscribe: () => void): () => void {
    if (!this.isActive) this.#options.onBegin();
    this.#listeners += 1;
    let isOver = false;
    return () => {
      if (isOver) return;
      isOver = true;
      this.#listeners -= 1;
      unsubscribe();
    };
  }
}
