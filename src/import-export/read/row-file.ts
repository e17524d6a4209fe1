import type { Space, SpaceField } from '../../records/model/space.js';
import type { StoredValue } from '../../records/values/stored-value.js';
import type { ImportLayout, ImportProblem } from '../import/report.js';

/*
 * The types shared by all code that reads an imported file: options, rows and problems. Where a file is ambiguous, the import does
 * not guess. It reports a problem with a "question", which the user answers by repeating the import with an option.
 */

/** Streams the bytes of a file. Each call starts again at the beginning. */
export type ByteSource = () => AsyncIterable<Uint8Array>;

/** The allowed values of the options that have fixed choices. Each key is the name of a flag, and of the same URL parameter. */
export const readChoices = {
  delimiter: ['comma', 'semicolon', 'tab', 'pipe'],
  escapes: ['backslash', 'none'],
  decimal: ['point', 'comma'],
  dates: ['dmy', 'mdy', 'ymd'],
  /** The first of the hundred years that two digits stand for. Excel begins with 1930. */
  century: ['1900', '1930', '1970', '2000'],
  header: ['yes', 'no'],
  /** Whether `52%` is 0.52 or 52. */
  percent: ['fraction', 'number'],
  /** What becomes of a control character that its field does not allow. */
  controls: ['remove', 'space'],
  /** Whether the apostrophe of a CSV cell such as `'-5` only keeps a spreadsheet from running a formula, or is part of the value. */
  apostrophes: ['remove', 'keep'],
  /** Allows an array of PostgreSQL to lose its bounds, such as `[0:1]`. */
  bounds: ['drop'],
  /** Whether a line with the sums of other rows is left out, or is a row. */
  totals: ['skip', 'keep'],
} as const;

export type ReadChoice<Name extends keyof typeof readChoices> = (typeof readChoices)[Name][number];

type OptionsWithChoices = { readonly [Name in keyof typeof readChoices]?: ReadChoice<Name> | undefined };

/** How to read a file. For an undefined option, the import detects the value or asks the user. */
export type FileReadOptions = Omit<OptionsWithChoices, 'header'> & {
  /** The name of an encoding, as `TextDecoder` reports it. */
  readonly encoding?: string | undefined;
  /** Whether the file has a header, or the number of its line. */
  readonly header?: ReadChoice<'header'> | number | undefined;
  /** The time zone of times without an offset: `UTC`, `Europe/Berlin` or `+05:30`. */
  readonly timezone?: string | undefined;
  /** The cells that stand for null, one on each line. The empty string alone says that only an empty cell does. */
  readonly null?: string | undefined;
  /** The headers of columns to skip, or positions such as `#1`. */
  readonly ignore?: readonly string[] | undefined;
  /** A field for each position, with `-` to skip a column. Or pairs such as `Header=field` and `#3=field`. */
  readonly columns?: readonly string[] | undefined;
  /** The name of the sheet to read, if the file is a workbook. */
  readonly sheet?: string | undefined;
};

export interface FileReading {
  readonly options: FileReadOptions;
  /** Collects what is guessed or skipped. */
  readonly warnings: Set<string>;
}

/** The option that settles a problem. `choices` are all its sensible values, or examples for `timezone` and `encoding`, or the parts of a value for `columns`. */
export interface OptionQuestion {
  readonly option: keyof FileReadOptions | 'reformatted' | 'repeated';
  readonly choices: readonly string[];
}

export type FileLayout = ImportLayout;

/** The message names the value and the fix, but neither line nor column. */
export interface FileProblem extends ImportProblem {
  readonly question?: OptionQuestion;
}

/** Ends the message about a cell that has a name, such as `Sales`, in place of the id of another row. */
export const idAdvice = 'a reference takes the id of a row, not its label';

/** The file cannot be read, or not any further. */
export class UnreadableFileError extends Error {
  readonly problems: readonly FileProblem[];

  constructor(problems: readonly FileProblem[]) {
    super(problems.map(({ message }) => message).join('; '));
    this.name = new.target.name;
    this.problems = problems;
  }
}

export function createUnreadableError(
  line: number | null,
  message: string,
  question?: OptionQuestion,
): UnreadableFileError {
  const problem: FileProblem = { line, column: null, message };
  return new UnreadableFileError([question ? { ...problem, question } : problem]);
}

/** Creates the error for the marker with which a failed export ends its file. */
export const createIncompleteExportError = (line: number): UnreadableFileError =>
  createUnreadableError(
    line,
    'The export that wrote this file has failed here: export again, or remove this line to import a part',
  );

export const createTooManyRowsError = (maxRows: number): UnreadableFileError =>
  createUnreadableError(null, `A file may have ${maxRows} rows at most: split it`);

/** Says why a cell is invalid. It does not extend Error: a file can have millions of invalid cells, and stack traces are slow. */
export class CellMistake {
  /** `reason` completes a sentence that begins with the value. */
  constructor(
    readonly reason: string,
    readonly question?: OptionQuestion,
  ) {}
}

const maxQuotedLength = 50;
const controlCharacters = /[\p{Cc}\p{Cf}]/gu;

/** Quotes text of the file for a message. Shortens it, and replaces the characters that a terminal would interpret. */
export function quoteExcerpt(text: string): string {
  const excerpt = text.length > maxQuotedLength ? `${text.slice(0, maxQuotedLength)}…` : text;
  return JSON.stringify(excerpt).replace(controlCharacters, '\uFFFD');
}

const maxListedLines = 5;

/** Returns `line 4`, or `lines 4, 7, 8`. */
export function formatLines(lines: readonly number[]): string {
  const listed = lines.slice(0, maxListedLines).join(', ');
  const rest = lines.length > maxListedLines ? ` and ${lines.length - maxListedLines} more` : '';
  return `${lines.length === 1 ? 'line' : 'lines'} ${listed}${rest}`;
}

/** The largest file to import, and the most that a workbook may unpack to. It equals the default memory of a Tarantool node (`memtx.memory`). */
export const maxFileBytes = 256 * 2 ** 20;

/** Bounds the memory for a quote that is never closed, or a file without line breaks. Rows that can be stored are far shorter. */
export const maxRowLength = 8 * 2 ** 20;

/** Limits the report, because a line can have millions of invalid cells. */
export const maxProblemsPerLine = 100;

/** A way to give a reference: by a unique field of the referenced space, such as `category.name`. */
export interface LabelTarget {
  /** The name for headers and for the option `columns`. */
  readonly name: string;
  readonly reference: SpaceField;
  /** The referenced space, and its unique field. */
  readonly space: Space;
  readonly field: SpaceField;
}

/** A cell that identifies a referenced row by a unique field, in place of its id. */
export interface RowLabel {
  readonly target: LabelTarget;
  readonly value: StoredValue;
}

export interface FileRow {
  /** The number of the line in which the row begins. */
  readonly line: number;
  /**
   * The validated values in their stored form, by `field.index`. Null for an empty cell, also if the field is not nullable.
   * Undefined if the file has no such column or key, or the value is hidden or invalid.
   */
  readonly values: readonly (StoredValue | undefined)[];
  readonly problems: readonly FileProblem[];
  /** The references that the file gives by labels. Their values are undefined until the labels are resolved. */
  readonly labels?: readonly RowLabel[] | undefined;
  /** The references whose labels name a row of the same file that has no id. Their values are undefined until that row is stored. */
  readonly pendingReferences?: readonly SpaceField[];
  /** For a row with pending references, the id under which the row itself is stored. Undefined until it is stored. */
  readonly storedId?: StoredValue | undefined;
  /** The fields that an update of the stored row leaves out, because they do not change. Their rules then do not apply. */
  readonly keptFields?: readonly SpaceField[];
}

/**
 * Starts a pass over a file, and yields for each chunk a function that parses its rows. That function can be called again after
 * later cells have shown how an ambiguous column is meant.
 */
export type FilePass = () => AsyncIterable<() => readonly FileRow[]>;

/** The rows of a file, or a part of them. */
export type RowSequence = Pick<RowFile, 'rows'>;

export interface RowFile {
  /** The header of each field that the file has. For JSON Lines, where each line has its own keys, it grows while rows are read. */
  readonly columns: ReadonlyMap<SpaceField, string>;
  /** The line number of the header, or of the first row if there is no header. Null for JSON. */
  readonly headerLine: number | null;
  /** The labels that the columns give. For JSON, the set grows while rows are read. */
  readonly labelTargets: ReadonlySet<LabelTarget>;
  /** Messages about what was skipped or guessed. The set grows while rows are read. */
  readonly warnings: ReadonlySet<string>;
  /** Describes the columns, for a problem that the option `columns` can settle. */
  describeLayout(): Promise<FileLayout> | FileLayout;
  /** Reads all rows from the beginning, in chunks that are never empty. @throws UnreadableFileError */
  rows(): AsyncIterable<readonly FileRow[]>;
}
