import { systemClock, type Clock } from '../../../src/base/clock.js';

/** Changes only by `advance`. Monotonic and wall-clock time differ, so that a test fails if they are mixed up. */
export class ManualClock implements Clock {
  #elapsedMs = 0;

  now(): number {
    return 1_000 + this.#elapsedMs;
  }

  date(): Date {
    return new Date(Date.UTC(2030, 0, 1) + this.#elapsedMs);
  }

  advance(ms: number): void {
    this.#elapsedMs += ms;
  }
}

/** Its wall clock stands still until `skip`: so a token is valid until then, however slow the machine is. */
export class StandingWallClock implements Clock {
  #date = Date.now();

  now(): number {
    return systemClock.now();
  }

  date(): Date {
    return new Date(this.#date);
  }

  skip(ms: number): void {
    this.#date += ms;
  }
}
