import { currencyPattern } from './respellings.js';
import { CellMistake, type FileReadOptions } from './row-file.js';

/** A search for a currency is slow, and most numbers have no such character. */
const currencyCharacter = /[$A-Za-z\x80-\uffff]/;

/** Notices that the numbers of one column have different units. The import drops units, so the stored numbers would not show that. */
export class ColumnUnits {
  readonly #percent: FileReadOptions['percent'];
  #firstCurrency: string | undefined;
  /** Whether the first number that is not zero has a percent sign. */
  #beginsWithPercentage: boolean | undefined;

  constructor({ percent }: FileReadOptions) {
    this.#percent = percent;
  }

  /** Returns a mistake if the cell has another currency or scale than the cells above it. */
  findOtherUnit(text: string): CellMistake | null {
    return this.#findOtherCurrency(text) ?? this.#findOtherScale(text);
  }

  #findOtherCurrency(text: string): CellMistake | null {
    if (!currencyCharacter.test(text)) return null;

    const currency = currencyPattern.exec(text)?.[0].replace('.', '');
    this.#firstCurrency ??= currency;
    if (currency === undefined || currency === this.#firstCurrency) return null;
    return new CellMistake(
      `is not in ${this.#firstCurrency}, like the amounts above it, and a number is stored without its currency: move the currencies to a column of their own`,
    );
  }

  /** A spreadsheet shows 0.52 as `52%` only in the cells that have this format. So a plain number among percentages can mean either. */
  #findOtherScale(text: string): CellMistake | null {
    if (this.#percent === undefined || !/[1-9]/.test(text)) return null;

    const isPercentage = text.trimEnd().endsWith('%');
    this.#beginsWithPercentage ??= isPercentage;
    if (this.#beginsWithPercentage === isPercentage) return null;

    const fact = isPercentage ? 'has a percent sign' : 'has no percent sign';
    return new CellMistake(
      `${fact}, unlike the numbers above it, and 52% can stand beside 52 or 0.52: give all cells of the column one format`,
    );
  }
}
