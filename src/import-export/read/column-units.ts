import { CellMistake, quoteExcerpt, type FileReadOptions } from './row-file.js';

const currencySymbol = /\p{Sc}/u;
/** A test for `currencySymbol` is slow, and the dollar sign is the only such symbol in ASCII. */
const dollarOrBeyondAscii = /[$\x80-\uffff]/;

const percentExamples = {
  number: '52% is read as 52, but 0.52 stays 0.52',
  fraction: '52% is read as 0.52, but 52 stays 52',
} as const;

/** Notices that the numbers of one column have different units. The import drops units, so the stored numbers would not show that. */
export class ColumnUnits {
  readonly #subject: string;
  readonly #percent: FileReadOptions['percent'];
  #firstCurrency: string | undefined;
  /** Whether the first number that is not zero has a percent sign. */
  #beginsWithPercentage: boolean | undefined;

  constructor(header: string, { percent }: FileReadOptions) {
    this.#subject = `The column ${quoteExcerpt(header)}`;
    this.#percent = percent;
  }

  /** Returns a mistake if the cell has another currency than the cells above it. */
  findOtherCurrency(text: string): CellMistake | null {
    if (!dollarOrBeyondAscii.test(text)) return null;

    const currency = currencySymbol.exec(text)?.[0];
    this.#firstCurrency ??= currency;
    if (currency === undefined || currency === this.#firstCurrency) return null;
    return new CellMistake(
      `is not in ${this.#firstCurrency}, like the amounts above it, and a number is stored without its currency: move the currencies to a column of their own`,
    );
  }

  /** Returns a warning if only some cells are percentages. A spreadsheet shows 0.52 as `52%` only in the cells that have this format. */
  findOtherScale(text: string): string | null {
    if (this.#percent === undefined || !/[1-9]/.test(text)) return null;

    const isPercentage = text.trimEnd().endsWith('%');
    this.#beginsWithPercentage ??= isPercentage;
    if (this.#beginsWithPercentage === isPercentage) return null;

    const fact = `${this.#subject} has percentages and plain numbers: ${percentExamples[this.#percent]}`;
    return `${fact}. If they mean the same, give all cells one format`;
  }
}
