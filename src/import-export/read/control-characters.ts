import type { SpaceField } from '../../records/model/space.js';
import type { ReadChoice } from './row-file.js';

/* Cleans the cells of an imported file of the control characters that their fields refuse, as the option `controls` says. */

const controlRuns = /\p{Cc}+/gu;
/** A field with `multiline` accepts tabs and all kinds of line breaks. */
const controlRunsInMultiline = /[^\P{Cc}\t\n\v\f\r\u0085]+/gu;

/** Returns the cell itself if it has no control character that the field refuses. */
export function cleanControlCharacters(
  cell: string,
  field: SpaceField,
  action: ReadChoice<'controls'>,
): string {
  const pattern = field.isMultiline ? controlRunsInMultiline : controlRuns;
  // A removed line break or tab would join two words.
  return cell.replaceAll(pattern, (run) => (action === 'space' || /[\s\u0085]/.test(run) ? ' ' : ''));
}
