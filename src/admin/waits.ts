/** Something that a command waits for, such as a leader. */
export interface CommandWait {
  /** Completes the message "Waiting for …", and identifies the wait. */
  readonly text: string;
  readonly timeoutMs: number;
}

/** Shorter waits are not reported: they are usual for an election, or for the next poll of a gateway. */
const reportAfterMs = 3_000;

/** Measures how long each wait has lasted without a break, and reports a long wait once. */
export class WaitTracker {
  readonly #report: (text: string) => void;
  /** The waits in progress, by their texts. */
  #current = new Map<string, { readonly since: number; isReported: boolean }>();

  constructor(report: (text: string) => void) {
    this.#report = report;
  }

  /** Forgets all waits, so that their timeouts start again. */
  reset(): void {
    this.#current.clear();
  }

  /**
   * Records what the command waits for at the monotonic time `now`. An earlier wait that is not in the list has ended.
   * Returns the waits that have timed out.
   */
  update(waits: readonly CommandWait[], now: number): readonly CommandWait[] {
    const previous = this.#current;
    this.#current = new Map();

    const expired: CommandWait[] = [];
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
