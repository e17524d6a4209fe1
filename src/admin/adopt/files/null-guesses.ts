import { doubtfulMarkers, nullMarkers as dumpMarkers } from '../../../import-export/read/null-markers.js';
import type { FieldDraft } from './draft.js';
import { findFieldCandidate } from './field-types.js';
import type { TableSurvey } from './survey.js';

/*
 * Guesses the values of the option `null` for a table. Once that option names a marker, an empty cell of CSV is the empty string, unless
 * the option names the empty marker too.
 */

interface DraftedTable {
  readonly survey: TableSurvey;
  readonly fields: readonly FieldDraft[];
}

const emptyMarker = '';

/** True for a field of numbers, dates and the like, in which neither `NULL` nor an empty cell can be a string. */
const isTyped = (field: FieldDraft): boolean => findFieldCandidate(field) !== undefined;

const hasEmptyString = ({ column }: FieldDraft): boolean => column?.profile.hasEmptyString === true;

const listPossibleMarkers = ({ column }: FieldDraft): readonly string[] => [
  ...(column?.profile.possibleMarkers ?? []),
];

/** `NULL` can stand for null in any column. A cell such as `-` does so only in a typed column. Among JSON, `null` is a value. */
function listLikelyMarkers(field: FieldDraft): readonly string[] {
  const hasJson = field.column?.profile.looksLikeJson === true;
  return listPossibleMarkers(field)
    .filter((marker) => isTyped(field) || dumpMarkers.includes(marker))
    .filter((marker) => !hasJson || marker !== 'null');
}

/** Returns the markers for a table that was read without the option `null`. */
export function guessNullMarkers({ survey, fields }: DraftedTable): readonly string[] {
  const likelyMarkers = [...new Set(fields.flatMap(listLikelyMarkers))];
  if (survey.delimiter === null) return likelyMarkers;

  const typedMarkers = fields.filter(isTyped).flatMap(listLikelyMarkers);
  const isCertain = (marker: string) => marker === '\\N' || typedMarkers.includes(marker);
  const fieldsWithEmptyCells = fields.filter(
    ({ column }) =>
      column !== null && column.profile.valueCount + column.profile.blankCount < survey.rowCount,
  );

  // As in the CSV of PostgreSQL, which has `""` for the empty string, and in which `NULL` among strings is a string.
  const isEmptyCellNull =
    fieldsWithEmptyCells.some(isTyped) || (fieldsWithEmptyCells.length > 0 && fields.some(hasEmptyString));
  if (isEmptyCellNull) {
    const markers = likelyMarkers.filter(isCertain);
    const hasDumpMarker = fields.flatMap(listPossibleMarkers).some((marker) => dumpMarkers.includes(marker));
    return markers.length > 0 || hasDumpMarker ? [...markers, emptyMarker] : [];
  }

  // A dump has a marker for each null, so its empty cells are empty strings.
  const isDump = likelyMarkers.some(
    (marker) => dumpMarkers.includes(marker) && (isCertain(marker) || survey.delimiter === '\t'),
  );
  const needsEmptyMarker = likelyMarkers.length > 0 && fieldsWithEmptyCells.length > 0 && !isDump;
  return needsEmptyMarker ? [...likelyMarkers, emptyMarker] : likelyMarkers;
}

/** Returns the markers to add to those of the user. A marker such as `-` comes from a spreadsheet, whose empty cells are null too. */
export function completeNamedMarkers(
  namedMarkers: readonly string[],
  { survey, fields }: DraftedTable,
): readonly string[] {
  const isFromSpreadsheet =
    survey.delimiter !== null && namedMarkers.every((marker) => doubtfulMarkers.includes(marker));
  return isFromSpreadsheet && fields.some(hasEmptyString) ? [emptyMarker] : [];
}
