/*
 * The state of the form that adds or edits a row of a space, and its conversion to the input of a mutation. Updates use optimistic
 * locking: their `expected` has the values that the user saw, and the gateway refuses the write if these have changed.
 */

import { isSerialId, type FieldDescription, type SpaceDescription } from '../../spaces.js';
import { getCellValue, hasInvalidStoredValue, type ApiRow, type CellValue } from '../graphql/records.js';
import type { ApiError } from '../graphql/response.js';
import { isHiddenValue } from './denials.js';
import { describeError, formatReasonAsSentence } from './messages.js';
import { formatInputText, parseInputText, explainInvalidText } from './values.js';
import { explainViolation } from './violations.js';

/** The unsaved change of one field. */
export interface Edit {
  readonly text: string;
  /** The value that the user saw before typing. */
  readonly seen: CellValue;
  /** The exact value to save, if the text was not typed but shows a value that the row once had. */
  readonly formerValue?: CellValue;
  /** Why the write has failed. Set only for edits in table cells. */
  readonly problem?: string;
  /** True if saving again would overwrite the change of another user. */
  readonly isConflict?: boolean;
}

/** Edits by field name. */
export type Edits = Readonly<Record<string, Edit>>;

/** Returns the edits that the user has typed, without those that put back an earlier version. */
export const dropVersionEdits = (edits: Edits): Edits =>
  Object.fromEntries(Object.entries(edits).filter(([, { formerValue }]) => formerValue === undefined));

/** Error messages by field name. The message under the empty name is about the form as a whole. */
export type FormProblems = Readonly<Record<string, string>>;

/** Returns the fields that the user may set in a new row (`row` is null), or may change in an existing row. */
export function listEditableFields({ fields }: SpaceDescription, row: ApiRow | null): FieldDescription[] {
  if (row === null) return fields.filter((field) => field.can.add && !isSerialId(field));
  return fields.filter((field) => field.can.update);
}

/** Returns the fields that a form can save. A removed row that is put back also gets its generated id again. */
export function listSavedFields(space: SpaceDescription, { row, edits }: RowFormState): FieldDescription[] {
  const formerIds = space.fields.filter((field) => isSerialId(field) && Object.hasOwn(edits, field.name));
  return [...formerIds, ...listEditableFields(space, row)];
}

export interface RowFormState {
  /** The stored row; null if the form adds a new row. */
  readonly row: ApiRow | null;
  readonly edits: Edits;
  /** The initial texts of a new row, by field name. */
  readonly prefilledTexts?: ReadonlyMap<string, string>;
  /** In a new child, the field that refers to the parent. It has no input, and `prefilledTexts` has its value if the parent is stored. */
  readonly parentReference?: FieldDescription;
}

/** Returns the text of an input before any edit. */
function getInitialText(form: RowFormState, field: FieldDescription): string {
  if (form.row !== null) return formatInputText(form.row, field);
  return form.prefilledTexts?.get(field.name) ?? '';
}

/** Returns the text that the input of a field shows now. */
export const getFormText = (form: RowFormState, field: FieldDescription): string =>
  form.edits[field.name]?.text ?? getInitialText(form, field);

export const getStoredValue = ({ row }: RowFormState, field: FieldDescription): CellValue =>
  row === null ? null : getCellValue(row, field);

/** Returns the edits after the user has typed a text. A field that has its initial text again no longer counts as edited. */
export function withEditedText(
  form: RowFormState,
  { field, text }: { field: FieldDescription; text: string },
): Edits {
  const { [field.name]: previousEdit, ...otherEdits } = form.edits;
  if (text === getInitialText(form, field)) return otherEdits;

  const seen = previousEdit === undefined ? getStoredValue(form, field) : previousEdit.seen;
  return { ...otherEdits, [field.name]: { text, seen } };
}

/** Converts a value for a GraphQL variable. The form holds JSON as a string, but the API takes it parsed. */
export const toVariable = (value: CellValue, { input }: FieldDescription): unknown =>
  input === 'json' ? JSON.parse(String(value)) : value;

export interface ParsedForm {
  /** The input of the mutation. */
  readonly input: object;
  /** A message for each text that is not a value of its field's type. */
  readonly problems: FormProblems;
}

/** Converts a form to the input of its mutation. An update has only the edited fields, both as new values and in `expected`. */
export function parseForm(space: SpaceDescription, form: RowFormState): ParsedForm {
  const { row, edits } = form;
  const values: Record<string, unknown> = {};
  const expected: Record<string, unknown> = {};
  const problems: Record<string, string> = {};

  for (const field of listSavedFields(space, form)) {
    const { name } = field;
    if (row !== null && !Object.hasOwn(edits, name)) continue;

    const parsed = parseField(form, field);
    if (parsed === null) continue;
    values[name] = toVariable(parsed.value, field);
    if (parsed.problem !== undefined) problems[name] = parsed.problem;

    const seen = edits[name]?.seen ?? null;
    if (row !== null && canExpect(seen, { row, field })) expected[name] = toVariable(seen, field);
  }

  const input = row === null ? values : { id: row.id, ...values, expected };
  return { input, problems };
}

/** Returns the value of a field for the input of a mutation. Null if the input omits the field. */
function parseField(
  form: RowFormState,
  field: FieldDescription,
): { readonly value: CellValue; readonly problem?: string } | null {
  const formerValue = form.edits[field.name]?.formerValue;
  if (formerValue !== undefined) {
    // An explicit null can need a permission, and a new row without a default has null anyway.
    const isNullAnyway = formerValue === null && form.row === null && field.default === null;
    return isNullAnyway ? null : { value: formerValue };
  }

  const text = getFormText(form, field);
  const isEmpty = text.trim() === '';
  // By omitting a field, a new row gets the default, and an existing row keeps a value that is hidden from the user.
  const isOmittedIfEmpty = form.row === null ? !field.isRequired : isHiddenValue(form.row, field);
  if (isEmpty && isOmittedIfEmpty) return null;
  if (isEmpty && field.isNullable) return { value: null };

  const value = parseInputText(text, field);
  if (value !== null) return { value };
  return { value, problem: isEmpty ? 'Must have a value.' : explainInvalidText(field, text) };
}

/** True if `seen` can be sent in `expected`: the user has the permission, and `seen` is an exact copy of the stored value. */
export function canExpect(
  seen: CellValue,
  { row, field }: { row: ApiRow; field: FieldDescription },
): boolean {
  // Bytes that are not valid UTF-8 are read as U+FFFD, so such a string never equals the stored bytes.
  const hasLostBytes = String(seen).includes('\ufffd');
  const isMissing = seen === null && !field.isNullable;
  return field.can.expect && !isMissing && !hasLostBytes && !hasInvalidStoredValue(row, field);
}

/** A place of a form that can show a problem: an input, or a child as a whole. */
export interface ProblemLocation {
  /** Introduces a violation in place of the title of its field, which the form does not show. */
  readonly title?: string;
  readonly name: string;
  /** The path in the input of the mutation, if it differs from `name`. */
  readonly path?: string;
  /** Set for a child as a whole: the words that name the child in a message, such as `This line`. */
  readonly subject?: string;
  /** True for an input whose value is sent, and is tested by a rule of its row. */
  readonly isSuspect?: boolean;
}

/**
 * Assigns each error of the gateway to an input of the form, by the path in the error: `input.title` belongs to the input `title`. If several
 * inputs match, the first wins. An error that matches no input becomes a problem of the whole form.
 *
 * @param spaces the spaces of the written rows, whose titles explain a violated constraint
 */
export function assignErrorsToInputs(
  inputs: readonly ProblemLocation[],
  { errors }: ApiError,
  spaces: readonly SpaceDescription[] = [],
): FormProblems {
  const problems: Record<string, string> = {};
  // The order is reversed, so that the first error of an input overwrites its later errors.
  for (const error of errors.toReversed()) {
    // The trailing dots keep `title` from matching `input.titleColor`.
    const input =
      findRefusedInput(inputs, error) ??
      inputs.find(({ name, path = name }) => `${error.field}.`.startsWith(`input.${path}.`));
    problems[input?.name ?? ''] = describeProblem(error, input, spaces);
  }
  return problems;
}

/** A rule refuses a row as a whole. Returns the input that can have caused the refusal, if there is exactly one. */
function findRefusedInput(
  inputs: readonly ProblemLocation[],
  { code, field: rowPath, guardedFields }: ApiError,
): ProblemLocation | undefined {
  if (!code.endsWith('_FORBIDDEN')) return undefined;
  const suspects = inputs.filter(({ name, path = name, isSuspect }) => {
    const inputPath = `input.${path}`;
    const isInRow = inputPath.slice(0, inputPath.lastIndexOf('.')) === rowPath;
    return guardedFields.includes(inputPath) || (isInRow && isSuspect === true);
  });
  return suspects.length === 1 ? suspects[0] : undefined;
}

function describeProblem(
  error: ApiError,
  location: ProblemLocation | undefined,
  spaces: readonly SpaceDescription[],
): string {
  const violation = explainViolation(error, spaces);
  if (violation !== null) {
    const isAtInput = location !== undefined && location.subject === undefined;
    return isAtInput ? violation.sentence : `${location?.title ?? violation.title}: ${violation.sentence}`;
  }

  const isRefusedByRule = error.code.endsWith('_FORBIDDEN');
  if (location === undefined || error.reason === null || isRefusedByRule) return describeError(error);
  if (location.subject === undefined) return formatReasonAsSentence(error.reason);
  return `${location.subject} ${error.reason}.`;
}
