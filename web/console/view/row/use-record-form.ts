import { useState } from 'preact/hooks';
import type { SpaceDescription } from '../../../spaces.js';
import { getKnownSpaces } from '../../api/known-spaces.js';
import { fetchInputError } from '../../api/mutate.js';
import { type ApiRow, buildRowMutation } from '../../graphql/records.js';
import { type ConsoleAddress, escapeRowId } from '../../state/address.js';
import {
  type ChildEdits,
  findChildLists,
  type FamilyForm,
  parseFamily,
  dropBlankChildren,
} from '../../state/child-forms.js';
import { type Edits, listEditableFields } from '../../state/record-form.js';
import { readDraft, writeDraft } from '../drafts.js';
import { useMutation } from '../use-mutation.js';
import { completeFormReferences } from './complete-references.js';
import { assignErrorToInputs, useFormProblems } from './use-form-problems.js';
import { usePrefilledTexts } from './use-prefilled-texts.js';

/** What the user has typed into the form. */
interface FormContent {
  /** The edits of the main row. */
  readonly edits: Edits;
  /** The edits of its new children. */
  readonly children: ChildEdits;
}

export type RecordFormState = ReturnType<typeof useRecordForm>;

/**
 * Holds the state of the form that edits a row, or adds a row if `row` is null. The form can also add children: new
 * rows that refer to the main row. The main row and its children are a family, which one mutation saves.
 */
export function useRecordForm(space: SpaceDescription, row: ApiRow | null, address: ConsoleAddress) {
  const kind = row === null ? 'add' : 'update';
  const draftName = `${space.many} edit ${row === null ? 'new' : escapeRowId(row.id)}`;
  const draft = useFormDraft(draftName);
  const operation = buildRowMutation(kind, space);
  const { isPending, error, submit } = useMutation(operation, draftName);

  const childLists = findChildLists(space, getKnownSpaces(), kind);
  const prefilledTexts = usePrefilledTexts(space, row, address);
  const buildFamily = ({ edits, children }: FormContent): FamilyForm => ({
    space,
    form: { row, edits, prefilledTexts },
    lists: childLists,
    children,
  });
  const family = buildFamily(draft.content);
  const feedback = useFormProblems(family, error);

  /** Resolves to the input of the mutation. If the form is invalid, shows its problems and resolves to null. */
  async function validateAndBuildInput(): Promise<object | null> {
    draft.update({ children: dropBlankChildren(draft.readLatest().children) });
    const typedContent = draft.readLatest();

    // Looks up the ids of references that were typed as labels.
    const { ambiguities, ...completedContent } = await completeFormReferences(buildFamily(typedContent));
    // The form gets the completed references, so that a retry sends the same input. That step is skipped if it would overwrite what
    // the user has typed during the lookup.
    const hasTypedMeanwhile = JSON.stringify(draft.readLatest()) !== JSON.stringify(typedContent);
    if (!hasTypedMeanwhile) draft.update(completedContent);

    const submittedFamily = buildFamily(completedContent);
    feedback.rememberSubmittedTexts(submittedFamily);
    const parsed = parseFamily(submittedFamily);
    const localProblems = { ...parsed.problems, ...ambiguities };
    if (Object.keys(localProblems).length === 0) return parsed.input;

    // The form is invalid, but the gateway may find further problems in other fields. To learn them, the input is sent anyway,
    // provided that the gateway is certain to refuse it (`isRefused`).
    const refusal = parsed.isRefused ? await fetchInputError(operation, parsed.input) : null;
    const gatewayProblems = assignErrorToInputs(submittedFamily, refusal);
    feedback.setValidationProblems({ ...gatewayProblems, ...localProblems });
    return null;
  }

  /** Resolves to the payload of the mutation, or to null if saving has failed. */
  function save() {
    feedback.resetForNewAttempt();
    return submit(validateAndBuildInput);
  }

  const nonBlankChildren = dropBlankChildren(draft.content.children);
  return {
    family,
    draft,
    editedFields: listEditableFields(space, row).filter(({ name }) =>
      Object.hasOwn(draft.content.edits, name),
    ),
    editedLists: childLists.filter(({ name }) => (nonBlankChildren[name] ?? []).length > 0),
    problems: feedback.visibleProblems,
    lastFailure: feedback.lastFailure,
    clearProblems: feedback.hideAll,
    error,
    isPending,
    save,
  };
}

/** Keeps the content of the form as a draft in the storage of the browser tab, so that it survives a reload. */
function useFormDraft(draftName: string) {
  /** Returns the stored content. After an `await` or an update, it can be newer than the `content` of this render. */
  function readLatest(): FormContent {
    const { edits, children } = readDraft(draftName);
    return { edits, children: children ?? {} };
  }

  const [content, setContent] = useState(readLatest);

  function update(changes: Partial<FormContent>): void {
    writeDraft(draftName, changes);
    setContent(readLatest());
  }

  return { content, readLatest, update, discard: () => writeDraft(draftName, null) };
}
