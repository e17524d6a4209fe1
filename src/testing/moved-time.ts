import type { ProjectTime } from '../base/clock.js';

interface Move {
  /** The last real millisecond before the move. */
  readonly afterMs: number;
  /** How far the time is ahead since the move, including all earlier moves. */
  readonly offsetMs: number;
}

/**
 * The time of a test: the real time, plus the moves since the last reset.
 *
 * The change log keeps the real time, and this class converts its times. The log outlives a reset, which moves the time back, and its
 * readers order the changes of several spaces by their times. Also, a move must not drop changes whose tasks have not run yet.
 */
export class MovedTime implements ProjectTime {
  readonly #readRealMs: () => number;
  #moves: Move[] = [];

  constructor(readRealMs: () => number) {
    this.#readRealMs = readRealMs;
  }

  get offsetMs(): number {
    return this.#moves.at(-1)?.offsetMs ?? 0;
  }

  advance(ms: number): void {
    this.#moves.push({ afterMs: this.#readRealMs(), offsetMs: this.offsetMs + ms });
  }

  reset(): void {
    this.#moves = [];
  }

  realDate(): Date {
    return new Date(this.#readRealMs());
  }

  date(): Date {
    return new Date(this.#readRealMs() + this.offsetMs);
  }

  fromReal(realDate: Date): Date {
    const realMs = realDate.getTime();
    const lastMove = this.#moves.findLast(({ afterMs }) => afterMs < realMs);
    return new Date(realMs + (lastMove?.offsetMs ?? 0));
  }

  toFirstReal(date: Date): Date {
    return new Date(this.#findLastRealMs(date.getTime() - 1) + 1);
  }

  toLastReal(date: Date): Date {
    return new Date(this.#findLastRealMs(date.getTime()));
  }

  #findLastRealMs(movedMs: number): number {
    let realMs = movedMs;
    for (const { afterMs, offsetMs } of this.#moves) {
      const isAfterMove = movedMs - offsetMs > afterMs;
      // The time is before the move, or the move has skipped it.
      if (!isAfterMove) return Math.min(realMs, afterMs);
      realMs = movedMs - offsetMs;
    }
    return realMs;
  }
}
