import { useState } from 'preact/hooks';
import type { ApiError } from '../../graphql/response.js';
import {
  type FamilyForm,
  assignErrorToFamily,
  getChildName,
  listWrittenChildren,
} from '../../state/child-forms.js';
import type { FormProblems } from '../../state/record-form.js';

/**
 * Holds the error messages (problems) of a form, by input name. They come from the validation before a mutation, or
 * else from the error of the mutation. A message is hidden once the user changes the text of its input.
 *
 * @param family the current content of the form: a row and its child rows
 */
export function useFormProblems(family: FamilyForm, mutationError: ApiError | null) {
  // Unless null, these problems are shown in place of the error of the mutation.
  const [validationProblems, setValidationProblems] = useState<FormProblems | null>(null);
  // The form at the last attempt to save. Null before the first attempt, and while an attempt looks up references.
  const [submitted, setSubmitted] = useState<FamilyForm | null>(null);

  const submittedTexts = submitted === null ? null : collectTypedTexts(submitted);
  const currentTexts = collectTypedTexts(family);
  const isUnchanged = (inputName: string) =>
    submittedTexts === null || submittedTexts.get(inputName) === currentTexts.get(inputName);

  const allProblems = validationProblems ?? assignErrorToFamily(submitted ?? family, mutationError);
  const visibleEntries = Object.entries(allProblems).filter(([inputName]) => isUnchanged(inputName));

  return {
    visibleProblems: Object.fromEntries(visibleEntries),
    /** A new object after each failed attempt, for use as the dependency of an effect. */
    lastFailure: validationProblems ?? mutationError,
    setValidationProblems,
    rememberSubmitted: setSubmitted,
    hideAll: () => setValidationProblems({}),
    resetForNewAttempt(): void {
      setValidationProblems(null);
      setSubmitted(null);
    },
  };
}

/** Returns the text of each edited or prefilled input, by its name: `title` in the main row, `lines[2].price` in a child row. */
function collectTypedTexts(family: FamilyForm): ReadonlyMap<string, string> {
  const mainForm = { prefix: '', form: family.form };
  const childForms = family.lists.flatMap((list) => listWrittenChildren(family, list));

  const texts = new Map<string, string>();
  for (const { prefix, form } of [mainForm, ...childForms]) {
    for (const [fieldName, text] of form.prefilledTexts ?? []) texts.set(prefix + fieldName, text);
    for (const [fieldName, edit] of Object.entries(form.edits)) texts.set(prefix + fieldName, edit.text);
  }
  // The problem of a child as a whole ends when the user takes back its removal or its update.
  for (const child of childForms) texts.set(getChildName(child), child.kind);
  return texts;
}
