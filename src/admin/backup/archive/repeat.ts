import { setTimeout as delay } from 'node:timers/promises';
import { getErrorMessage } from '../../../base/errors.js';

/** Prints failures of work that is tried again and again. A failure that repeats is printed once. */
export class FailureReport {
  readonly #report: (text: string) => void;
  #lastMessage: string | undefined;

  constructor(report: (text: string) => void) {
    this.#report = report;
  }

  get isFailing(): boolean {
    return this.#lastMessage !== undefined;
  }

  add(error: unknown): void {
    const message = getErrorMessage(error);
    if (message !== this.#lastMessage) this.#report(`${message}\nTrying again`);
    this.#lastMessage = message;
  }

  clear(): void {
    this.#lastMessage = undefined;
  }
}

interface RepeatOptions {
  readonly pauseMs: number;
  readonly signal: AbortSignal;
  readonly failures: FailureReport;
}

/** Repeats `work` until the signal aborts, also after failures. Never rejects. */
export async function repeat(work: () => Promise<void>, options: RepeatOptions): Promise<void> {
  const { pauseMs, signal, failures } = options;
  while (!signal.aborted) {
    try {
      await work();
    } catch (error) {
      if (!signal.aborted) failures.add(error);
    }
    // The delay rejects only at the signal.
    await delay(pauseMs, undefined, { signal }).catch(() => {});
  }
}
