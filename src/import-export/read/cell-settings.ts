import type { TimeZoneOffsets } from '../../records/values/periods.js';
import type { Ambiguities } from './convention.js';
import { CellMistake, type FileReadOptions, type LabelTarget, type OptionQuestion } from './row-file.js';

/** What the parsers of cells know about an imported file: the user's options, and what was detected. */
export interface CellSettings extends FileReadOptions {
  /** The UTC offsets of the zone that the option `timezone` names. Null without that option. */
  readonly zone: TimeZoneOffsets | null;
  /** True if this kind of file normally has decimal points, so that `1.234` is read as a fraction without asking the user. */
  readonly prefersDecimalPoint: boolean;
  /** Where the parsers record cells that can be read in several ways. Shared by all columns. */
  readonly ambiguities: Ambiguities;
  /** True if the import skips invalid rows. A cell that is invalid without an option is then a plain problem, and no question. */
  readonly skipsInvalid?: boolean | undefined;
  /** True to ask about a number such as `1.23457E+11`, which a spreadsheet can have rounded. */
  readonly asksAboutRounding?: boolean | undefined;
  /** Reports a change to the values of a column. `fact` completes a sentence that begins with the column. */
  readonly warn?: (fact: string) => void;
  /** True if the option `columns` has chosen the field of this column. */
  readonly isMapped?: boolean | undefined;
  /** The labels by which the caller can give references. */
  readonly labels?: readonly LabelTarget[] | undefined;
}

/** Returns the mistake for a cell that only an option makes valid. A question would keep `--skip-invalid` from skipping its row. */
export const askUnlessSkipped = (
  reason: string,
  question: OptionQuestion,
  { skipsInvalid }: CellSettings,
): CellMistake => new CellMistake(reason, skipsInvalid ? undefined : question);

/**
 * Parses the text of a cell, which is trimmed and not empty. Returns a CellMistake, or the value as a client of the API would give
 * it. That value is not yet checked against the limits of its field.
 */
export type CellParser = (text: string) => unknown;
