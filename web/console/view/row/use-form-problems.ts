import { useState } from 'preact/hooks';
import type { ApiError } from '../../graphql/response.js';
import { type FamilyForm, listChildForms, listProblemLocations } from '../../state/child-forms.js';
import { type FormProblems, assignErrorsToInputs } from '../../state/record-form.js';

/**
 * Holds the error messages (problems) of a form, by input name. They come from the validation before a mutation, or
 * else from the error of the mutation. A message is hidden once the user changes the text of its input.
 *
 * @param family the current content of the form: a row and its new child rows
 */
export function useFormProblems(family: FamilyForm, mutationError: ApiError | null) {
  // Unless null, these problems are shown in place of the error of the mutation.
  const [validationProblems, setValidationProblems] = useState<FormProblems | null>(null);
  // The texts of the last attempt to save, by input name. Null before the first attempt, and while an attempt looks up references.
  const [submittedTexts, setSubmittedTexts] = useState<ReadonlyMap<string, string> | null>(null);

  const currentTexts = collectTypedTexts(family);
  const isUnchanged = (inputName: string) =>
    submittedTexts === null || submittedTexts.get(inputName) === currentTexts.get(inputName);

  const allProblems = validationProblems ?? assignErrorToInputs(family, mutationError);
  const visibleEntries = Object.entries(allProblems).filter(([inputName]) => isUnchanged(inputName));

  return {
    visibleProblems: Object.fromEntries(visibleEntries),
    /** A new object after each failed attempt, for use as the dependency of an effect. */
    lastFailure: validationProblems ?? mutationError,
    setValidationProblems,
    rememberSubmittedTexts: (submitted: FamilyForm) => setSubmittedTexts(collectTypedTexts(submitted)),
    hideAll: () => setValidationProblems({}),
    resetForNewAttempt(): void {
      setValidationProblems(null);
      setSubmittedTexts(null);
    },
  };
}

/** Returns the messages of a gateway error, by the names of the inputs that they concern. */
export function assignErrorToInputs(family: FamilyForm, error: ApiError | null): FormProblems {
  if (error === null) return {};
  const inputs = listProblemLocations(family);
  const childSpaces = family.lists.map(({ space }) => space);
  return assignErrorsToInputs(inputs, error, [family.space, ...childSpaces]);
}

/** Returns the text of each edited or prefilled input, by its name: `title` in the main row, `lines[2].price` in a child row. */
function collectTypedTexts(family: FamilyForm): ReadonlyMap<string, string> {
  const mainForm = { prefix: '', form: family.form };
  const childForms = family.lists.flatMap((list) => listChildForms(family, list));

  const texts = new Map<string, string>();
  for (const { prefix, form } of [mainForm, ...childForms]) {
    for (const [fieldName, text] of form.prefilledTexts ?? []) texts.set(prefix + fieldName, text);
    for (const [fieldName, edit] of Object.entries(form.edits)) texts.set(prefix + fieldName, edit.text);
  }
  return texts;
}
