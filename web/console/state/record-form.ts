import { isSerialId, type FieldDescription, type SpaceDescription } from '../../spaces.js';
import { fieldValueOf, isInvalid, type Row, type Value } from '../graphql/records.js';
import type { ApiError } from '../graphql/response.js';
import type { Address } from './address.js';
import { describeError, sentence } from './messages.js';
import { inputText, parseValue, problemOf } from './values.js';

/** A typed text, and the value that the user saw before. */
export interface Edit {
  readonly text: string;
  readonly seen: Value;
  /** Only of a cell: why its write has failed. */
  readonly problem?: string;
  /** True if another write would replace the change of another user. */
  readonly isConflict?: boolean;
}

/** By the names of the fields. */
export type Edits = Readonly<Record<string, Edit>>;

/** Error messages by field. The one with the empty name belongs to no field. */
export type FormProblems = Readonly<Record<string, string>>;

/** The fields of a form: those that the user may set. Only that of a new row has the primary key and the sharding key. */
export const inputsOf = ({ fields }: SpaceDescription, row: Row | null) =>
  fields.filter((field) => (row === null ? field.can.add && !isSerialId(field) : field.can.update));

/** A row with the edits of the user. `row` is null for a new one. All functions of a form are pure. */
export interface Form {
  readonly row: Row | null;
  readonly edits: Edits;
  /** The texts with which a new row begins, by the names of their fields. */
  readonly filled?: ReadonlyMap<string, string>;
}

export const textOf = ({ row, edits, filled }: Form, field: FieldDescription): string =>
  edits[field.name]?.text ?? (row === null ? (filled?.get(field.name) ?? '') : inputText(row, field));

/** What an empty input means; null if it needs a value. Only a new row gets the default. */
export function placeholderOf({ row }: Form, field: FieldDescription): string | null {
  const { isReadable, isNullable, isRequired, default: value } = field;
  if (row !== null) return !isReadable ? 'hidden – leave empty to keep' : isNullable ? 'optional' : null;
  if (value === null || value === '') return isRequired ? null : 'optional';
  return `default: ${value === true ? 'Yes' : value === false ? 'No' : value}`;
}

/** The values that all rows of the list have, so that a new row belongs to it. */
export function filledBy({ filter, match }: Address): ReadonlyMap<string, string> {
  const certain = match === 'any' && filter.length > 1 ? [] : filter;
  return new Map(certain.filter(({ operator }) => operator === 'eq').map(({ path, text }) => [path, text]));
}

/** A field that has the text of the row again is not edited. */
export function withText(form: Form, { field, text }: { field: FieldDescription; text: string }): Edits {
  const { row, edits } = form;
  const { [field.name]: before = { seen: row && fieldValueOf(row, field) }, ...others } = edits;
  return text === textOf({ ...form, edits: {} }, field)
    ? others
    : { ...others, [field.name]: { text, seen: before.seen } };
}

/** The same texts, after the user has seen a newer state of the row. */
export const rebase = ({ fields }: SpaceDescription, { edits, row }: Form): Edits =>
  Object.fromEntries(
    fields.flatMap((field) => {
      const edit = edits[field.name];
      return edit === undefined ? [] : [[field.name, { ...edit, seen: row && fieldValueOf(row, field) }]];
    }),
  );

const toVariable = (value: Value, { input }: FieldDescription): unknown =>
  input === 'json' ? JSON.parse(String(value)) : value;

/** The input of the mutation, and the problems with its types. A change sends and compares only the edited fields. */
export function parseForm(
  space: SpaceDescription,
  { row, edits, filled }: Form,
): { readonly input: object; readonly problems: FormProblems } {
  const values: Record<string, unknown> = {};
  const expected: Record<string, unknown> = {};
  const problems: Record<string, string> = {};
  for (const field of inputsOf(space, row)) {
    const { name, isNullable, isReadable, isRequired } = field;
    if (row !== null && !Object.hasOwn(edits, name)) continue;
    const { text = (row === null && filled?.get(name)) || '', seen = null } = edits[name] ?? {};
    const isEmpty = text.trim() === '';
    // A new row gets the default. A hidden value is kept.
    if (isEmpty && (row === null ? !isRequired : !isReadable)) continue;
    const isNull = isEmpty && isNullable;
    values[name] = isNull ? null : toVariable(parseValue(text, field), field);
    if (values[name] === null && !isNull)
      problems[name] = isEmpty ? 'Must have a value.' : problemOf(field, text);
    // Bytes that are no UTF-8 are read as U+FFFD: such a text never equals the stored one.
    const isKnown = field.can.expect && !String(seen).includes('\ufffd') && !(row && isInvalid(row, field));
    if (isKnown) expected[name] = toVariable(seen, field);
  }
  return { input: row === null ? values : { id: row.id, ...values, expected }, problems };
}

/**
 * The input of a form with problems, for the gateway to report those of the other fields. It cannot be applied: a list
 * stands for each text that is no value. Null if only JSON fields have problems, since these accept a list.
 */
export function invalidInputOf(
  { fields }: SpaceDescription,
  { input, problems }: ReturnType<typeof parseForm>,
): object | null {
  const invalid = fields.filter((field) => Object.hasOwn(problems, field.name) && field.input !== 'json');
  return invalid.length === 0
    ? null
    : { ...input, ...Object.fromEntries(invalid.map(({ name }) => [name, []])) };
}

/** Assigns the errors of the gateway to the first input that contains their place: `input.title` belongs to `title`. */
export function problemsOf(
  inputs: readonly Pick<FieldDescription, 'name'>[],
  { errors }: ApiError,
): FormProblems {
  return Object.fromEntries(
    errors.toReversed().map((error) => {
      const input = inputs.find(({ name }) => `${error.field}.`.startsWith(`input.${name}.`));
      if (input === undefined) return ['', describeError(error)];
      return [input.name, error.reason === null ? describeError(error) : sentence(error.reason)];
    }),
  );
}
