import { Mistake } from './row-file.js';

/** What dumps of databases have for null. `None` and `NA` are too often real strings. */
export const nullMarkers: readonly string[] = ['NULL', '\\N', 'null'];

/** The question about a marker that can also be the value of its field. */
export function askAboutNull(marker: string): Mistake {
  const argument = marker.includes('\\') ? `'${marker}'` : marker;
  return new Mistake(`can stand for no value: use --null ${argument} if it does, or --null '' to store it`, {
    option: 'null',
    choices: [marker, ''],
  });
}
