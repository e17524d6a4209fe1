import type { FieldDescription, SpaceDescription } from '../../spaces.js';
import { getCellValue, type ApiRow } from '../graphql/records.js';
import { formatRowLabel, formatRowName, formatReferenceText } from './values.js';

/*
 * Interprets the text in the input of a reference field, where a user types or picks a suggested row. `space` is always the space that
 * the field refers to. The label of a row is the text that the console shows as its name.
 *
 * A reference gets only a row that its input names: as a choice (`12 · Research`), or by the row's id, whole label or unique value.
 * Whatever else a search finds is only a suggestion. Only the console writes the text of a choice, so its id and its label agree.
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

const choicePattern = /^\s*(?<id>-?\d+) · (?<label>.*)$/s;

/** True for a string such as `12 · Research`, as `formatChoiceText` writes it for a generated id. */
export const isChoiceText = (field: FieldDescription, text: string): boolean =>
  hasGeneratedIds(field) && choicePattern.test(text);

/**
 * Returns the text that an input keeps after the user has typed. An edited choice is no choice any more, because its id and its label
 * could mean different rows. Only the edited part stays: the label, or the id if the label is as before.
 */
export function keepTypedPart(
  field: FieldDescription,
  { before, typed }: { readonly before: string; readonly typed: string },
): string {
  if (!isChoiceText(field, typed)) return typed;
  const { id = '', label = '' } = choicePattern.exec(typed)?.groups ?? {};
  if (before.endsWith(` · ${label}`)) return id;
  // The label can itself look like a choice.
  return keepTypedPart(field, { before, typed: label });
}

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
