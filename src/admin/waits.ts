/*
 * The limits of the commands' waits. Work that grows with the rows has no total limit: its wait has a number that grows with the work,
 * and times out when that number stops growing.
 */

/** Something that a command waits for, such as a leader. */
export interface CommandWait {
  /** Completes the message "Waiting for …", and identifies the wait. */
  readonly text: string;
  readonly timeoutMs: number;
  /**
   * How much work is done, in any unit. Each new maximum restarts the timeout, so work that only starts over and over times out.
   * Without this number, the timeout is a total.
   */
  readonly progress?: number | undefined;
}

/** Shorter waits are not reported: they are usual for an election, or for the next poll of a gateway. */
const reportAfterMs = 3_000;
/** A terminal redraws its progress line at the same interval. */
const measurementIntervalMs = 1_000;

/** Measures how long each wait has lasted without a break and without progress, and reports a long wait once. */
export class WaitTracker {
  readonly #report: (text: string) => void;
  /** The waits in progress, by their texts. */
  #current = new Map<string, { since: number; maxProgress: number; isReported: boolean }>();

  constructor(report: (text: string) => void = () => {}) {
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
      const state = previous.get(wait.text) ?? { since: now, maxProgress: 0, isReported: false };
      this.#current.set(wait.text, state);
      if (wait.progress !== undefined && wait.progress > state.maxProgress) {
        state.maxProgress = wait.progress;
        state.since = now;
      }

      const elapsedMs = now - state.since;
      if (elapsedMs >= wait.timeoutMs) {
        expired.push(wait);
      } else if (elapsedMs >= reportAfterMs && !state.isReported) {
        state.isReported = true;
        this.#report(`Waiting for ${wait.text}, at most ${describeTimeout(wait)}`);
      }
    }
    return expired;
  }
}

/** The current limit and progress of one piece of work. */
export type WaitMeasurement = Omit<CommandWait, 'text'>;

/** Returns a phrase such as `60 s`, or `60 s without progress`. */
export function describeTimeout({ timeoutMs, progress }: WaitMeasurement): string {
  const duration = `${timeoutMs / 1000} s`;
  return progress === undefined ? duration : `${duration} without progress`;
}

/** An overloaded machine has sorted indexes with a collation at about twice this speed. */
const minBytesPerSecond = 4 * 2 ** 20;

/** Extends a timeout to the time for a pass over the data. This is for phases with invisible progress, such as the sorting of an index. */
export function scaleTimeout(timeoutMs: number, dataBytes: number): number {
  const passSeconds = Math.ceil(dataBytes / minBytesPerSecond);
  return Math.max(timeoutMs, 1000 * passSeconds);
}

/** The given timeouts suffice for this many spaces. */
const usualSpaceCount = 50;
/** An overloaded node creates a space with its indexes and its change log within this time. */
const timePerSpaceMs = 200;

/** Extends a timeout for work that grows with the number of spaces, and shows no progress. */
export function extendForSpaces(timeoutMs: number, spaces: readonly unknown[]): number {
  return timeoutMs + timePerSpaceMs * Math.max(0, spaces.length - usualSpaceCount);
}

interface ProgressWatch {
  /** Called at the start, and then once a second. */
  readonly measure: () => WaitMeasurement | Promise<WaitMeasurement>;
  readonly createError: (lastMeasurement: WaitMeasurement) => Error;
}

/** Settles like `work`. If the work times out first, rejects with the result of `createError`, and aborts the signal of the work. */
export async function runWhileProgressing<T>(
  work: (timedOut: AbortSignal) => Promise<T>,
  { measure, createError }: ProgressWatch,
): Promise<T> {
  const timedOut = new AbortController();
  const waits = new WaitTracker();
  let timer: NodeJS.Timeout | undefined;
  let hasEnded = false;

  return new Promise<T>((resolve, reject) => {
    function fail(error: unknown): void {
      reject(error);
      timedOut.abort(error);
    }

    async function check(): Promise<void> {
      const measurement = await measure();
      if (hasEnded) return;
      const expired = waits.update([{ ...measurement, text: 'the work' }], performance.now());
      if (expired.length > 0) throw createError(measurement);
      timer = setTimeout(() => void check().catch(fail), measurementIntervalMs);
    }

    work(timedOut.signal).then(resolve, reject);
    check().catch(fail);
  }).finally(() => {
    hasEnded = true;
    clearTimeout(timer);
  });
}
