import { ContentionTally } from './contention-tally.js';
import type { ObservedRead, StoreObserver } from './operation-observer.js';

/** What the reads and writes of one attempt at a task have cost. */
export class AttemptTally implements StoreObserver {
  readonly contention = new ContentionTally();
  readonly examinedBySpace = new Map<string, number>();
  /** The read that has examined the most rows. */
  largestRead: ObservedRead | null = null;

  reportExamined(space: string, rows: number): void {
    this.examinedBySpace.set(space, (this.examinedBySpace.get(space) ?? 0) + rows);
  }

  reportRead(read: ObservedRead): void {
    if (read.rowsExamined > (this.largestRead?.rowsExamined ?? 0)) this.largestRead = read;
  }

  reportTurnWait(space: string, durationMs: number): void {
    this.contention.addTurnWait(space, durationMs);
  }
}
