import { camelCaseToWords, type FieldDescription, type SpaceDescription } from '../../spaces.js';
import { type ApiRow, getCellValue } from '../graphql/records.js';
import type { ChildList } from '../graphql/row-queries.js';
import type { ConsoleAddress } from './address.js';
import { isHiddenValue } from './denials.js';
import {
  canExpect,
  type Edit,
  type Edits,
  getStoredValue,
  type ParsedForm,
  type RowFormState,
  toVariable,
} from './record-form.js';

/* What the dialog of a row needs beyond record-form.ts, which the cells of the table use too. */

/** Returns the placeholder that says what leaving an input empty means. Null if the input needs a value. */
export function describeEmptyInput({ row }: RowFormState, field: FieldDescription): string | null {
  if (row !== null) {
    if (isHiddenValue(row, field)) return 'hidden – leave empty to keep';
    return field.isNullable ? 'optional' : null;
  }

  // Defaults apply only to a new row.
  const defaultValue = field.default;
  if (defaultValue === null || defaultValue === '') return field.isRequired ? null : 'optional';
  if (typeof defaultValue === 'boolean') return `default: ${defaultValue ? 'Yes' : 'No'}`;
  return `default: ${defaultValue}`;
}

/**
 * Returns the words after "Add" on the button for a new child. They include the list, as in `employee to reports`, if the type alone
 * could also mean the parent, or a child in another list.
 */
export function nameNewChild(parent: SpaceDescription, { name, space }: ChildList): string {
  const noun = camelCaseToWords(space.one);
  const listCount = parent.referrers.filter(({ many }) => many === space.many).length;
  const isAmbiguous = space.many === parent.many || listCount > 1;
  return isAmbiguous ? `${noun} to ${camelCaseToWords(name)}` : noun;
}

/** Returns the initial texts of a new row: the values that the filter of the list requires, so that the row appears in that list. */
export function getPrefilledTexts({ filter, match }: ConsoleAddress): ReadonlyMap<string, string> {
  const isOrFilter = match === 'any' && filter.length > 1;
  if (isOrFilter) return new Map();

  const equalities = filter.filter(({ operator }) => operator === 'eq');
  return new Map(equalities.map(({ path, text }) => [path, text]));
}

/** Keeps the typed texts, but takes each `seen` from `form.row`. Used after a conflict, once the user has seen the current row. */
export function rebaseEdits({ fields }: SpaceDescription, form: RowFormState): Edits {
  const rebasedEdits: Record<string, Edit> = {};
  for (const field of fields) {
    const edit = form.edits[field.name];
    if (edit !== undefined) rebasedEdits[field.name] = { ...edit, seen: getStoredValue(form, field) };
  }
  return rebasedEdits;
}

/** Returns the input that removes a row only if the row still has all values that the user saw. */
export function buildRemovalInput({ fields }: SpaceDescription, row: ApiRow): object {
  const expected: Record<string, unknown> = {};
  // A row from a draft lacks the fields that a release has added since.
  for (const field of fields.filter(({ name }) => Object.hasOwn(row, name))) {
    const seen = getCellValue(row, field);
    if (canExpect(seen, { row, field })) expected[field.name] = toVariable(seen, field);
  }
  // The removal has no `expected` if the space has only key fields.
  return Object.keys(expected).length === 0 ? { id: row.id } : { id: row.id, expected };
}

/**
 * Returns an input that the gateway is certain to refuse. Sending it reveals the problems of the other fields, without the risk of a write.
 * The refusal is forced by giving an empty list to each field that already has a problem. A JSON field would accept a list, so the result
 * is null unless a field of another type has a problem.
 */
export function buildInvalidInput(
  { fields }: SpaceDescription,
  { input, problems }: ParsedForm,
): object | null {
  const invalidFields = fields.filter(
    (field) => Object.hasOwn(problems, field.name) && field.input !== 'json',
  );
  if (invalidFields.length === 0) return null;

  const invalidInput: Record<string, unknown> = { ...input };
  for (const { name } of invalidFields) invalidInput[name] = [];
  return invalidInput;
}
