import type { FieldDescription, SpaceDescription } from '../../spaces.js';
import { getCellValue } from '../graphql/records.js';
import { type Edits, listEditableFields, withEditedText } from './record-form.js';
import {
  type ChosenRow,
  convertText,
  findField,
  findPresentValue,
  listSharedNames,
  listSharedValues,
  type SpaceForm,
} from './shared-values.js';
import { formatInputText } from './values.js';

/* Fills the form of a new row with the values that it must share with a referenced row (shared-values.ts). */

/** Returns the texts that a new row of `space` takes from the form of the row that `reference` leads to, by field name. */
export function copySharedTexts(
  referenced: SpaceForm,
  { space, reference }: { space: SpaceDescription; reference: FieldDescription },
): ReadonlyMap<string, string> {
  const texts = new Map<string, string>();
  for (const value of listSharedValues(referenced, reference)) {
    const field = findField(space, value.field.name);
    if (field !== undefined) texts.set(field.name, convertText(value, field));
  }
  return texts;
}

/** Returns the edits of a new row in which the shared fields that had no value yet have those of the chosen row. */
export function withSharedValuesOf({ space, form }: SpaceForm, chosen: ChosenRow): Edits {
  if (form.row !== null) return form.edits;

  const sharedNames = listSharedNames(chosen.reference);
  let { edits } = form;
  for (const field of listEditableFields(space, null)) {
    const source = findField(chosen.space, field.name);
    const isMissing = sharedNames.includes(field.name) && findPresentValue(form, field) === null;
    if (!isMissing || source === undefined || getCellValue(chosen.row, source) === null) continue;

    const text = convertText({ field: source, text: formatInputText(chosen.row, source) }, field);
    edits = withEditedText({ ...form, edits }, { field, text });
  }
  return edits;
}
