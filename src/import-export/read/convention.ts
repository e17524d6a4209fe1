import { Mistake } from './row-file.js';

/** What the columns of a file leave open. */
export interface Doubts {
  /** Grows with each cell whose value is not final, because later cells can settle its column. */
  count: number;
  /** The conventions that have such a cell, and are not settled yet. */
  readonly unsettled: Set<unknown>;
}

/** How one column writes its numbers or dates. The first cell that can be read in one way only settles it. */
export class Convention<Choice extends string> {
  readonly #option: 'decimal' | 'dates';
  readonly #choices: readonly Choice[];
  readonly #doubts: Doubts;
  /** The choices that fit all cells so far. */
  #fitting: readonly Choice[];

  constructor(option: 'decimal' | 'dates', choices: readonly Choice[], doubts: Doubts) {
    this.#option = option;
    this.#choices = choices;
    this.#doubts = doubts;
    this.#fitting = choices;
  }

  /** `read` returns null if a choice does not fit; so does this if none does. `usual` counts while no cell speaks against it. */
  decide(read: (choice: Choice) => string | null, usual?: Choice): string | Mistake | null {
    const values = this.#fitting.map(read).filter((value) => value !== null);
    const [first] = values;
    if (first === undefined) return this.#contradiction(read);
    if (values.length < this.#fitting.length) {
      this.#fitting = this.#fitting.filter((choice) => read(choice) !== null);
      if (this.#fitting.length === 1) this.#doubts.unsettled.delete(this);
    }
    if (values.every((value) => value === first)) return first;
    this.#doubts.count += 1;
    this.#doubts.unsettled.add(this);
    if (usual !== undefined) return read(usual);
    const answers = this.#fitting.map((choice, at) => `--${this.#option} ${choice} for ${values[at]}`);
    return new Mistake(`is ambiguous: use ${answers.join(', or ')}`, {
      option: this.#option,
      choices: this.#fitting,
    });
  }

  #contradiction(read: (choice: Choice) => string | null): Mistake | null {
    if (this.#choices.every((choice) => read(choice) === null)) return null;
    const what = this.#option === 'dates' ? 'order of day and month' : 'decimal separator';
    return new Mistake(`has another ${what} than the cells above it: write the whole column in one way`);
  }
}
