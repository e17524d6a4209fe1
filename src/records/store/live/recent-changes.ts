import type { Space } from '../../model/space.js';
import type { Change } from './watch.js';

export interface LoggedChange extends Change {
  readonly space: Space;
  readonly shard: string;
  readonly number: number;
}

/** Beyond so many changes during a run, its result can count as outdated. */
export const maxChanges = 10_000;

/** The changes that were handled while live queries run, kept once for all of them. */
export class RecentChanges {
  readonly #changes: LoggedChange[] = [];
  /** The place of the first of them. */
  #first = 0;
  #openCount = 0;

  /** Returns the current place. `close` must be called. */
  open(): number {
    this.#openCount += 1;
    return this.#first + this.#changes.length;
  }

  close(): void {
    this.#openCount -= 1;
    if (this.#openCount === 0) this.#drop(this.#changes.length);
  }

  add(change: LoggedChange): void {
    if (this.#openCount > 0 && this.#changes.push(change) === 2 * maxChanges) this.#drop(maxChanges);
  }

  /** Some changes are unknown. */
  addGap(): void {
    this.#drop(this.#changes.length);
    this.#first += 1;
  }

  /** True if none since a place is unknown. */
  reaches(place: number): boolean {
    return place >= this.#first;
  }

  /** For a place that it `reaches`. */
  since(place: number): readonly LoggedChange[] {
    return this.#changes.slice(place - this.#first);
  }

  #drop(count: number): void {
    this.#first += this.#changes.splice(0, count).length;
  }
}
