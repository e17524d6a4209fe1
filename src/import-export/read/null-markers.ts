import { CellMistake } from './row-file.js';

/** The cells that database dumps write for null. `None` and `NA` are left out, because they are too often real strings. */
export const nullMarkers: readonly string[] = ['NULL', '\\N', 'null'];

/** Returns the mistake that asks the user whether a cell such as `NULL` means null, or is a string. */
export function askAboutNull(marker: string): CellMistake {
  const shellArgument = marker.includes('\\') ? `'${marker}'` : marker;
  return new CellMistake(
    `can stand for no value: use --null ${shellArgument} if it does, or --null '' to store it`,
    {
      option: 'null',
      choices: [marker, ''],
    },
  );
}
