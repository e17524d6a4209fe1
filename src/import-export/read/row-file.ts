import type { SpaceField } from '../../records/model/space.js';
import type { StoredValue } from '../../records/values/stored-value.js';

/* What reading a file takes, and what it gives. */

/** Opens the same bytes from their beginning, each time it is called. */
export type Source = () => AsyncIterable<Uint8Array>;

/** The options that answer a question, by the names of their flags and query parameters. `ReadOptions` has those without fixed choices. */
export const readChoices = {
  encoding: ['utf-8', 'utf-16le', 'utf-16be', 'windows-1252', 'windows-1250', 'windows-1251', 'macintosh'],
  delimiter: ['comma', 'semicolon', 'tab', 'pipe'],
  escapes: ['backslash', 'none'],
  decimal: ['point', 'comma'],
  dates: ['dmy', 'mdy', 'ymd'],
  /** The first of the hundred years that two digits stand for. Excel begins with 1930. */
  century: ['1900', '1930', '1970', '2000'],
} as const;

export type Choice<Name extends keyof typeof readChoices> = (typeof readChoices)[Name][number];

export type ReadOptions = { readonly [Name in keyof typeof readChoices]?: Choice<Name> | undefined } & {
  /** For times without an offset: `UTC`, `Europe/Berlin` or `+05:30`. */
  readonly timezone?: string | undefined;
  /** The cell that stands for null. The empty string says that only an empty cell does. */
  readonly null?: string | undefined;
  /** The headers of columns to skip, or positions such as `#1`. */
  readonly ignore?: readonly string[] | undefined;
};

/** The option that settles a problem. `choices` are all its sensible values, or examples for `timezone`. */
export interface Question {
  readonly option: keyof ReadOptions | 'reformatted' | 'repeated';
  readonly choices: readonly string[];
}

export interface Problem {
  /** From 1, as an editor counts. Null for the file as a whole. */
  readonly line: number | null;
  /** The header as the file spells it, or the key in JSON Lines. */
  readonly column: string | null;
  /** Names the value and the fix, but neither line nor column. */
  readonly message: string;
  readonly question?: Question;
  /** The key by which an upsert would avoid it. No question: the row can also be skipped. */
  readonly upsertBy?: string;
}

export const idAdvice = 'a reference takes the id of a row, not its label';

/** The file cannot be read, or not any further. */
export class UnreadableFileError extends Error {
  readonly problems: readonly Problem[];

  constructor(problems: readonly Problem[]) {
    super(problems.map(({ message }) => message).join('; '));
    this.name = new.target.name;
    this.problems = problems;
  }
}

export const unreadable = (line: number | null, message: string, question?: Question): UnreadableFileError =>
  new UnreadableFileError([{ line, column: null, message, ...(question && { question }) }]);

export const incompleteFile = (line: number): UnreadableFileError =>
  unreadable(
    line,
    'The export that wrote this file has failed here: export again, or remove this line to import a part',
  );

/** What is wrong with a cell. No Error: a file can have millions, and stack traces are slow. */
export class Mistake {
  /** `reason` completes a sentence that begins with the value. */
  constructor(
    readonly reason: string,
    readonly question?: Question,
  ) {}
}

/** A text of the file for a message: short, and without characters that a terminal would obey. */
export const quote = (text: string): string =>
  JSON.stringify(text.length > 50 ? `${text.slice(0, 50)}…` : text).replace(/[\p{Cc}\p{Cf}]/gu, '\uFFFD');

/** Bounds the memory for a quote that is never closed, or a file without line breaks. Nodes take far less. */
export const maxRowLength = 8 * 2 ** 20;

/** More of one line would tell nothing new, and a line can have millions of cells. */
export const maxProblemsOfLine = 100;

export interface FileRow {
  /** Where the row begins. */
  readonly line: number;
  /**
   * By `field.index`, checked and as the nodes take them. Null for an empty cell, also if the field is not nullable. Undefined if the
   * file has no such column or key, or the value is hidden or invalid.
   */
  readonly values: readonly (StoredValue | undefined)[];
  readonly problems: readonly Problem[];
}

/** A pass over a file. Each function reads the rows of a chunk, and can do so again when more is known about the columns. */
export type Pass = () => AsyncIterable<() => readonly FileRow[]>;

/** The rows of a file, or a part of them. */
export type Rows = Pick<RowFile, 'rows'>;

export interface RowFile {
  /** The header of each field that the file has. For JSON Lines, where each line has its own keys, it grows while rows are read. */
  readonly columns: ReadonlyMap<SpaceField, string>;
  /** Null for JSON Lines. */
  readonly headerLine: number | null;
  /** What was skipped or guessed. It grows while rows are read. */
  readonly warnings: ReadonlySet<string>;
  /** One pass over the rows, in chunks of any size but 0. @throws UnreadableFileError */
  rows(): AsyncIterable<readonly FileRow[]>;
}
