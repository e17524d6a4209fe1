/** Something that a command cannot go on without. */
export interface Wait {
  /** For the operator, after "Waiting for". Waits with equal texts are one wait. */
  readonly text: string;
  readonly timeoutMs: number;
}

/** Shorter waits are usual, such as for an election or for the next poll of a gateway. */
const reportAfterMs = 3_000;

/** Measures how long each wait has lasted without a break, and reports a long wait once. */
export class Waits {
  readonly #report: (text: string) => void;
  #current = new Map<string, { readonly since: number; isReported: boolean }>();

  constructor(report: (text: string) => void) {
    this.#report = report;
  }

  /** Takes all that is awaited at the monotonic time `now`; other waits have ended. Returns the waits that have timed out. */
  update(waits: readonly Wait[], now: number): readonly Wait[] {
    const previous = this.#current;
    this.#current = new Map();
    const expired: Wait[] = [];
    for (const wait of waits) {
      const state = previous.get(wait.text) ?? { since: now, isReported: false };
      this.#current.set(wait.text, state);
      const elapsedMs = now - state.since;
      if (elapsedMs >= wait.timeoutMs) {
        expired.push(wait);
      } else if (elapsedMs >= reportAfterMs && !state.isReported) {
        state.isReported = true;
        this.#report(`Waiting for ${wait.text}, at most ${wait.timeoutMs / 1000} s`);
      }
    }
    return expired;
  }
}
