import { quoteForShell } from '../../base/shell-words.js';
import { CellMistake, quoteExcerpt, type FileReadOptions } from './row-file.js';

/** The cells that database dumps write for null. `None` and `NA` are left out, because they are too often real strings. */
export const nullMarkers: readonly string[] = ['NULL', '\\N', 'null'];

/** What a spreadsheet shows for a formula that has no result: the errors of Excel in English and in German. */
export const spreadsheetErrors: readonly string[] = [
  ...'#N/A #DIV/0! #VALUE! #REF! #NAME? #NUM! #NULL! #SPILL! #CALC!'.split(' '),
  ...'#NV #WERT! #BEZUG! #ZAHL!'.split(' '),
];

/** What people type into a cell that has no value. */
export const placeholders: readonly string[] = ['-', '--', '–', '—', '?', '.'];

/** The cells that a field for numbers, dates and the like reads as null only if the option `null` names them. */
export const doubtfulMarkers: readonly string[] = [...placeholders, ...spreadsheetErrors];

/** All cells that can stand for null. An import reads each of them as null if the option `null` names it. */
export const cellsForNull: readonly string[] = [...nullMarkers, ...doubtfulMarkers];

/** The option `null` has one marker on each line. */
export const nullMarkerSeparator = '\n';

/** Returns the markers that the user has named. The empty string among them says that an empty cell is null. */
export const listNamedMarkers = (options: FileReadOptions): readonly string[] =>
  options.null?.split(nullMarkerSeparator) ?? [];

/** Returns the mistake that asks the user whether a cell such as `NULL` means null, or is a string. */
export function askAboutNull(marker: string): CellMistake {
  return new CellMistake(
    `can stand for no value: use --null ${quoteForShell(marker)} if it does, or --null '' to store it`,
    { option: 'null', choices: [marker, ''] },
  );
}

export const describeKeptMarker = (marker: string, header: string): string =>
  `${quoteExcerpt(marker)} in the column ${quoteExcerpt(header)} is read as a string. If it stands for no value, name it with --null`;

/** PostgreSQL writes a null in a table with one column as an empty line. */
export const emptyLineMessage = `This line is empty, which can be a null in a file with one column: if so, add --null ''. Otherwise remove the line`;

export const emptyCellsMessage = `This line has only empty cells, which can be a row of nulls: if so, add --null ''. Otherwise remove the line`;
