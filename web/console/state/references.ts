import type { FieldDescription, SpaceDescription } from '../../spaces.js';
import { fieldValueOf, type Row } from '../graphql/records.js';
import { formatValue, labelOf, nameOf, referenceText } from './values.js';

/* What the text in the input of a reference stands for. All functions are pure. */

/** The rows that were found for a text. */
export interface Found {
  readonly withId: Row | undefined;
  readonly others: readonly Row[];
}

/** True for `12 · Research`, which a choice leaves in the input. Only generated ids have this form: others can contain it. */
export const isChosen = ({ input }: FieldDescription, text: string): boolean =>
  input === 'id' && /^\s*\d+ · /.test(text);

/** The text of the input after this row was chosen. */
export const textOfChoice = ({ input }: FieldDescription, space: SpaceDescription, row: Row): string =>
  input === 'id' ? referenceText(row.id, nameOf(space, row)) : row.id;

/** The rows that have the text as their id, their whole label or a unique text. With several, the user must choose. */
export function meantRows(
  { field, space, text }: { field: FieldDescription; space: SpaceDescription; text: string },
  { withId, others }: Found,
): readonly Row[] {
  // Such an id is what a choice leaves in the input, so no label can contest it.
  if (withId !== undefined && field.input !== 'id') return [withId];
  const unique = space.fields.filter(
    ({ name, relation }) => relation === null && space.upsertKeys.some((key) => key.join() === name),
  );
  const isText = (value: unknown) =>
    typeof value === 'string' && value.toLowerCase() === text.trim().toLowerCase();
  const named = others.filter(
    (row) => isText(labelOf(space, row)) || unique.some((each) => isText(fieldValueOf(row, each))),
  );
  return withId === undefined ? named : [withId, ...named];
}

/** Values that tell rows with equal labels apart, and show why a row was found: those with a typed word come first. */
export function detailsOf(space: SpaceDescription, row: Row, text: string): string {
  const words = text.toLowerCase().match(/\S+/g) ?? [];
  const values = space.fields
    .filter(({ name }) => name !== 'id' && !space.labelFields.includes(name))
    .filter((field) => !['boolean', 'json'].includes(field.input) && fieldValueOf(row, field) !== null)
    .map((field) => formatValue(row, field));
  const found = values.filter((value) => words.some((word) => value.toLowerCase().includes(word)));
  return [...new Set([...found, ...values])].slice(0, 3).join(', ');
}
