import { CellMistake } from './row-file.js';

/** Tracks the cells of a file that can be read in several ways, so that the file's reader knows when to look at later cells. */
export interface Ambiguities {
  /** How often an ambiguous cell was parsed. */
  cellCount: number;
  /** The conventions of the columns that have an ambiguous cell, and still more than one possible choice. */
  readonly unsettledColumns: Set<unknown>;
}

/**
 * Learns how one column of an imported file writes its numbers or dates. It starts with all choices, such as the orders `dmy`, `mdy`
 * and `ymd`, and drops each choice that a cell rules out: `03/04/2025` leaves `dmy` and `mdy`, and `24/03/2025` leaves only `dmy`.
 */
export class ColumnConvention<Choice extends string> {
  /** The option with which the user can make the choice. */
  readonly #option: 'decimal' | 'dates';
  readonly #allChoices: readonly Choice[];
  readonly #ambiguities: Ambiguities;
  /** The choices that fit all cells so far. */
  #remainingChoices: readonly Choice[];

  constructor(option: 'decimal' | 'dates', choices: readonly Choice[], ambiguities: Ambiguities) {
    this.#option = option;
    this.#allChoices = choices;
    this.#ambiguities = ambiguities;
    this.#remainingChoices = choices;
  }

  /**
   * Parses one cell with each remaining choice, and drops the choices for which `parse` returns null. Returns:
   * - the value, if the remaining choices agree on it
   * - the value for `preferredChoice` if they disagree; without that argument, a mistake that asks the user to choose
   * - a mistake, if the cell contradicts earlier cells
   * - null, if the cell is invalid with any choice
   */
  parseAndNarrow(
    parse: (choice: Choice) => string | null,
    preferredChoice?: Choice,
  ): string | CellMistake | null {
    const settledChoice = this.#remainingChoices.length === 1 ? this.#remainingChoices[0] : undefined;
    const settledValue = settledChoice === undefined ? null : parse(settledChoice);
    if (settledValue !== null) return settledValue;

    const values = this.#remainingChoices.map(parse).filter((value) => value !== null);
    const [firstValue] = values;
    if (firstValue === undefined) {
      const fitsDroppedChoice = this.#allChoices.some((choice) => parse(choice) !== null);
      return fitsDroppedChoice ? this.#describeContradiction() : null;
    }

    if (values.length < this.#remainingChoices.length) {
      this.#remainingChoices = this.#remainingChoices.filter((choice) => parse(choice) !== null);
      if (this.#remainingChoices.length === 1) this.#ambiguities.unsettledColumns.delete(this);
    }
    if (values.every((value) => value === firstValue)) return firstValue;

    this.#ambiguities.cellCount += 1;
    this.#ambiguities.unsettledColumns.add(this);
    return preferredChoice === undefined ? this.#askForChoice(values) : parse(preferredChoice);
  }

  /** `values` has the value of the ambiguous cell for each remaining choice. */
  #askForChoice(values: readonly string[]): CellMistake {
    const option = this.#option;
    const choices = this.#remainingChoices;
    const answers = choices.map((choice, index) => `--${option} ${choice} for ${values[index]}`);
    return new CellMistake(`is ambiguous: use ${answers.join(', or ')}`, { option, choices });
  }

  #describeContradiction(): CellMistake {
    const difference = this.#option === 'dates' ? 'order of day and month' : 'decimal separator';
    return new CellMistake(
      `has another ${difference} than the cells above it: write the whole column in one way`,
    );
  }
}
