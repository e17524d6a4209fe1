import type { FieldDescription, SpaceDescription } from '../../spaces.js';
import type { ApiRow } from '../graphql/records.js';
import type { FilterVariable } from './conditions.js';
import { type RowFormState, getFormText } from './record-form.js';
import { parseInputText } from './values.js';

/*
 * A reference with the constraint `same` must lead to a row that has the same values in some fields, such as the tenant. These are the
 * shared fields. The console suggests only rows with the shared values of the form, and copies these values where they are missing.
 */

export interface SharedValue {
  /** The field of the referring row. */
  readonly field: FieldDescription;
  /** The text of the value in an input. Empty for null. */
  readonly text: string;
  /** False if the text is stored. A typed reference can still be the label of a row, in place of its id. */
  readonly isTyped: boolean;
}

/** The form of a row, with the space of that row. */
export interface SpaceForm {
  readonly space: SpaceDescription;
  readonly form: RowFormState;
}

export const findField = ({ fields }: SpaceDescription, fieldName: string): FieldDescription | undefined =>
  fields.find(({ name }) => name === fieldName);

/** Returns the names of the shared fields of a reference. Empty if the reference has no `same`. */
export function listSharedNames({ name, constraints = [] }: FieldDescription): readonly string[] {
  return constraints.flatMap((constraint) =>
    constraint.kind === 'same' && constraint.reference === name ? constraint.sharedFields : [],
  );
}

/** Returns the value that saving the form would leave in a field. Null if that value is hidden, or has yet to be typed. */
export function findPresentValue(form: RowFormState, field: FieldDescription): SharedValue | null {
  const text = getFormText(form, field);
  const isStored = form.row !== null && !Object.hasOwn(form.edits, field.name);
  if (text.trim() !== '') return { field, text, isTyped: !isStored };

  if (form.row === null) {
    const hasFixedDefault = field.default !== null && parseInputText(String(field.default), field) !== null;
    return hasFixedDefault ? { field, text: String(field.default), isTyped: false } : null;
  }

  const isCertainlyNull = field.isNullable && field.isReadable && !field.hasReadRule;
  return isCertainlyNull ? { field, text: '', isTyped: false } : null;
}

/** Returns the known values of the form that a row must have, so that `reference` may lead to it. */
export function listSharedValues(
  { space, form }: SpaceForm,
  reference: FieldDescription,
): readonly SharedValue[] {
  return listSharedNames(reference).flatMap((name) => {
    const field =
      findField(space, name) ?? (form.parentReference?.name === name ? form.parentReference : null);
    if (field === null) return [];
    return findPresentValue(form, field) ?? [];
  });
}

/** Converts a text for the field of the same name in another space. Only one of the two may be a reference, as in `12 · Research`. */
export function convertText(
  { field, text }: Omit<SharedValue, 'isTyped'>,
  otherField: FieldDescription,
): string {
  if (field.input === otherField.input) return text;
  return String(parseInputText(text, field) ?? text);
}

/** Returns a filter of the referenced space for each value. Skips invalid texts, and fields by which the user may not filter. */
export function buildSharedFilters(
  referencedSpace: SpaceDescription,
  values: readonly SharedValue[],
): readonly FilterVariable[] {
  return values.flatMap((value): readonly FilterVariable[] => {
    const field = findField(referencedSpace, value.field.name);
    if (field === undefined) return [];
    if (value.text === '')
      return field.operators.includes('isNull') ? [{ [field.name]: { isNull: true } }] : [];

    // The gateway trims a string before it stores the string.
    const text = convertText(value, field);
    const operand = parseInputText(value.isTyped ? text.trim() : text, field);
    const canFilter = operand !== null && field.operators.includes('eq');
    return canFilter ? [{ [field.name]: { eq: operand } }] : [];
  });
}

/** The row that the user has chosen for a reference. `space` is the referenced space. */
export interface ChosenRow {
  readonly reference: FieldDescription;
  readonly space: SpaceDescription;
  readonly row: ApiRow;
}
