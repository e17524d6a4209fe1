import type { FieldDescription, SpaceDescription } from '../../spaces.js';
import { getCellValue, type ApiRow } from '../graphql/records.js';
import { formatRowLabel, formatRowName, formatReferenceText } from './values.js';

/*
 * Interprets the text in the input of a reference field, where a user types or picks a suggested row. `space` is always the space that
 * the field refers to. The label of a row is the text that the console shows as its name.
 */

/** The rows that were found for a text. */
export interface ReferenceCandidates {
  /** The row whose id is the text; undefined if there is no such row. */
  readonly withId: ApiRow | undefined;
  /** The rows that were found by their label or by a search. */
  readonly others: readonly ApiRow[];
}

/** True if the field refers to rows whose ids are generated integers. */
const hasGeneratedIds = (field: FieldDescription): boolean => field.input === 'id';

/** True for a string such as `12 · Research`, as `formatChoiceText` writes it for a generated id. */
export const isChoiceText = (field: FieldDescription, text: string): boolean =>
  hasGeneratedIds(field) && /^\s*\d+ · /.test(text);

/**
 * Returns the input text for a picked row: `12 · Research` for a generated id. Any other id stands alone, because it could itself
 * contain the separator.
 */
export const formatChoiceText = (field: FieldDescription, space: SpaceDescription, row: ApiRow): string =>
  hasGeneratedIds(field) ? formatReferenceText(row.id, formatRowName(space, row)) : row.id;

/** Returns the candidates whose id, label or value in a unique field equals the text. Only the comparison of ids is case-sensitive. */
export function selectExactMatches(
  { field, space, text }: { field: FieldDescription; space: SpaceDescription; text: string },
  candidates: ReferenceCandidates,
): readonly ApiRow[] {
  const rowWithId = candidates.withId;
  // Without generated ids, picking a row leaves its bare id in the input. That id must win over an equal label of another row.
  if (rowWithId !== undefined && !hasGeneratedIds(field)) return [rowWithId];

  // `upsertKeys` lists the fields of each unique key, such as `[['id'], ['email'], ['room', 'desk']]`.
  const uniqueFieldNames = space.upsertKeys.filter((fieldNames) => fieldNames.length === 1).flat();
  const uniqueFields = space.fields.filter(
    ({ name, relation }) => relation === null && uniqueFieldNames.includes(name),
  );

  const lowerCaseText = text.trim().toLowerCase();
  const equalsText = (value: unknown) => typeof value === 'string' && value.toLowerCase() === lowerCaseText;
  const matchingRows = candidates.others.filter((row) => {
    if (equalsText(formatRowLabel(space, row))) return true;
    return uniqueFields.some((uniqueField) => equalsText(getCellValue(row, uniqueField)));
  });
  return rowWithId === undefined ? matchingRows : [rowWithId, ...matchingRows];
}

/** Returns the exact matches, or else the only row that the search has found. */
export function selectIntendedRows(
  lookup: { field: FieldDescription; space: SpaceDescription; text: string },
  candidates: ReferenceCandidates,
): readonly ApiRow[] {
  const exactMatches = selectExactMatches(lookup, candidates);
  // A mistyped id must be refused, and not choose a row that has this number in another field.
  const isNumber = /^\s*\d+\s*$/.test(lookup.text);
  const isOnlyCompletion = exactMatches.length === 0 && candidates.others.length === 1 && !isNumber;
  return isOnlyCompletion ? candidates.others : exactMatches;
}
