import { SeededRandom } from '../../tools/testkit/random.js';

/** Random choices from lists whose length the compiler does not know. */
export class Dice extends SeededRandom {
  chance(probability: number): boolean {
    return this.next() < probability;
  }

  oneOf<T>(choices: readonly T[]): T {
    const choice = choices[this.between(0, choices.length - 1)];
    if (choice === undefined) throw new Error('There is nothing to choose from');
    return choice;
  }

  shuffle<T>(items: readonly T[]): T[] {
    const ranked = items.map((item) => ({ item, rank: this.next() }));
    return ranked.toSorted((a, b) => a.rank - b.rank).map(({ item }) => item);
  }

  /** From `min` to `max` different items. */
  someOf<T>(choices: readonly T[], min: number, max: number): T[] {
    return this.shuffle(choices).slice(0, this.between(min, max));
  }

  repeat<T>(min: number, max: number, generate: () => T): T[] {
    return Array.from({ length: this.between(min, max) }, generate);
  }
}
