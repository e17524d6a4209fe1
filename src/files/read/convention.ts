import { Mistake } from './row-file.js';

/** How one column writes its numbers or dates. A cell that can be read in one way only settles it for the others. */
export class Convention<Choice extends string> {
  readonly #option: 'decimal' | 'dates';
  readonly #choices: readonly Choice[];
  /** Those that fit all cells so far. Empty if the cells contradict each other. */
  #fitting: readonly Choice[];
  readonly #survey: Survey;

  constructor(option: 'decimal' | 'dates', choices: readonly Choice[], survey: Survey) {
    this.#option = option;
    this.#choices = choices;
    this.#fitting = choices;
    this.#survey = survey;
  }

  /** `read` returns null if a choice does not fit; so does this if none does. `usual` counts if no cell contradicts it. */
  decide(read: (choice: Choice) => string | null, usual?: Choice): string | Mistake | null {
    const readings = this.#choices
      .map((choice) => ({ choice, value: read(choice) }))
      .filter(({ value }) => value !== null);
    const [first] = readings;
    if (first === undefined) return null;
    const fitting = readings.filter(({ choice }) => this.#fitting.includes(choice));
    if (fitting.length < this.#fitting.length) this.#fitting = fitting.map(({ choice }) => choice);
    if (readings.every(({ value }) => value === first.value)) return first.value;
    this.#survey.isNeeded = true;
    const settled =
      fitting.find(({ choice }) => choice === usual) ??
      fitting.find(({ value }) => fitting.every((other) => other.value === value));
    if (settled !== undefined) return settled.value;
    const answers = readings.map(({ choice, value }) => `--${this.#option} ${choice} for ${value}`);
    return new Mistake(`is ambiguous: use ${answers.join(', or ')}`, {
      option: this.#option,
      choices: readings.map(({ choice }) => choice),
    });
  }
}

/** A pass that shows all cells to their conventions. Until it has run, a decision on an ambiguous cell is not final. */
export interface Survey {
  isNeeded: boolean;
}
