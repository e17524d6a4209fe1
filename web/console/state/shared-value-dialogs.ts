import type { FieldDescription, SpaceDescription } from '../../spaces.js';
import { type ApiRow, getCellValue } from '../graphql/records.js';
import { type Edits, listEditableFields, withEditedText } from './record-form.js';
import {
  type ChosenRow,
  convertText,
  findField,
  findPresentValue,
  listSharedNames,
  listSharedValues,
  type SharedValue,
  type SpaceForm,
} from './shared-values.js';
import { formatInputText } from './values.js';

/* What dialogs do with shared values (shared-values.ts): they compare those of several rows, and copy them into a new row. */

/** Compares the shared values of stored rows. If the rows differ in a shared field, no referenced row fits all of them. */
export function compareSharedValues(
  space: SpaceDescription,
  { rows, reference }: { rows: readonly ApiRow[]; reference: FieldDescription },
): { readonly common: readonly SharedValue[]; readonly differing: readonly FieldDescription[] } {
  const values = rows.flatMap((row) => listSharedValues({ space, form: { row, edits: {} } }, reference));
  const common: SharedValue[] = [];
  const differing: FieldDescription[] = [];
  for (const name of listSharedNames(reference)) {
    const [first, ...others] = values.filter(({ field }) => field.name === name);
    if (first === undefined) continue;
    if (others.every(({ text }) => text === first.text)) common.push(first);
    else differing.push(first.field);
  }
  return { common, differing };
}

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
