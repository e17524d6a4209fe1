import { quoteForShell } from '../../base/shell-words.js';
import { hasDefault, type SpaceField } from '../../records/model/space.js';
import { longerStringAdvice } from '../../records/model/values.js';
import { idLimits } from '../../records/values/number-types.js';
import { askUnlessSkipped, type CellSettings } from './cell-settings.js';
import { doubtfulMarkers, listNamedMarkers } from './null-markers.js';
import { CellMistake, idAdvice, type LabelTarget, type OptionQuestion } from './row-file.js';

/* Finds the most helpful explanation for a cell that its field has refused. */

export interface CellColumn {
  readonly field: SpaceField;
  readonly header: string;
  readonly settings: CellSettings;
}

/**
 * True if a new row can do without a value for this field. A key can be generated, and a `preset` takes the value from the
 * caller's token.
 */
export const isOptionalInNewRow = (field: SpaceField): boolean =>
  field.isNullable || field.isKey || hasDefault(field) || field.preset !== null;

/** Matches what databases and statistics programs write for a missing value. Not applied to string fields. */
const missingValueWords = /^(null|none|n\/?a|\\N|)$/i;

const valueRequired = new CellMistake('stands for no value, but the field requires one');

/** For a field that is no string. Returns null if the cell only says that an optional value is missing. */
export function reconsiderInvalidCell(
  text: string,
  mistake: CellMistake,
  column: CellColumn,
): CellMistake | null {
  const { field } = column;
  if (missingValueWords.test(text)) return isOptionalInNewRow(field) ? null : valueRequired;
  if (doubtfulMarkers.includes(text)) return reconsiderMarker(text, column);

  // A serial field holds ids that the database generates. If such a field refuses a whole number, the number is outside the range of ids.
  const isOutsideGeneratedIds = field.isSerial && /^\d+(\.0+)?$/.test(text);
  if (isOutsideGeneratedIds) {
    const key = field.references === null ? 'the key' : `the key of ${field.references}`;
    const rule = `is outside the range of generated ids, which is from ${idLimits.min} to ${idLimits.max}`;
    return new CellMistake(`${rule}: to keep such ids, declare ${key} with generated: false`);
  }

  const isNumber = /^[-+]?[\d.,]+$/.test(text);
  const isLabelInsteadOfId = field.references !== null && mistake.question === undefined && !isNumber;
  return isLabelInsteadOfId ? explainLabel(column) : mistake;
}

/** For a string field. Returns null if the cell is a marker that the user has named, with spaces around it. */
export function reconsiderInvalidString(
  cell: string,
  mistake: CellMistake,
  column: CellColumn,
): CellMistake | null {
  const { field } = column;
  const text = cell.trim();
  if (doubtfulMarkers.includes(text) && isOptionalInNewRow(field)) return reconsiderMarker(text, column);

  const length = Array.from(text).length;
  const isTooLong = field.values === null && typeof field.max === 'number' && length > field.max;
  if (!isTooLong) return mistake;
  // A reference has the limits of the key that it refers to.
  if (field.references !== null) return explainLabel(column);
  const requirement = mistake.reason.replace(longerStringAdvice, '');
  const alternative = requirement === mistake.reason ? '' : ', or give it type: text';
  return new CellMistake(
    `${requirement}, and has ${length}: shorten it, or raise max of the field ${field.name} in config.yaml${alternative}`,
  );
}

/** Asks whether a cell such as `-` or `#N/A` means null. Returns null if the user has said so. */
function reconsiderMarker(marker: string, { field, settings }: CellColumn): CellMistake | null {
  const namedMarkers = listNamedMarkers(settings);
  // Spreadsheets pad the dash of an accounting format with spaces, so the cell as a whole is not the marker.
  if (namedMarkers.includes(marker)) return null;
  if (!isOptionalInNewRow(field)) return valueRequired;

  const reason = `is no valid value: if it stands for no value, use --null ${quoteForShell(marker)}`;
  const hasDeclined = namedMarkers.includes('');
  if (hasDeclined) return new CellMistake(reason);
  return askUnlessSkipped(reason, { option: 'null', choices: [marker, ''] }, settings);
}

/** Explains a cell such as `Sales` in a column of ids, and offers the unique fields of the referenced space. */
function explainLabel({ field, header, settings }: CellColumn): CellMistake {
  const labels = (settings.labels ?? []).filter(({ reference }) => reference === field);
  if (labels.length === 0) return new CellMistake(`is no id of ${field.references}: ${idAdvice}`);

  const { reason, question } = askAboutLabel(field, header, labels);
  return settings.isMapped ? new CellMistake(reason) : askUnlessSkipped(reason, question, settings);
}

/** Offers to read a column of ids as one of the labels. `reason` completes a sentence that begins with the cell. */
export function askAboutLabel(
  reference: SpaceField,
  header: string,
  labels: readonly LabelTarget[],
): { readonly reason: string; readonly question: OptionQuestion } {
  const choices = labels.map(({ name }) => `${header}=${name}`);
  const flags = choices.map((choice) => `--columns ${JSON.stringify(choice)}`);
  const reason = `is no id of ${reference.references}: to find the row by a unique field, use ${flags.join(' or ')}`;
  return { reason, question: { option: 'columns', choices } };
}
