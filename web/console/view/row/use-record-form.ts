import { useState } from 'preact/hooks';
import type { SpaceDescription } from '../../../spaces.js';
import { getKnownSpaces } from '../../api/known-spaces.js';
import { fetchInputError } from '../../api/refusals.js';
import type { ApiRow, MutationRequest, WritePayload } from '../../graphql/records.js';
import type { ConsoleAddress } from '../../state/address.js';
import type { ChildChanges } from '../../state/child-changes.js';
import {
  assignErrorToFamily,
  type ChildEdits,
  findChildLists,
  type FamilyForm,
  parseFamily,
  dropBlankChildren,
} from '../../state/child-forms.js';
import { buildFamilyRequest } from '../../state/family-saving.js';
import { type Edits, listEditableFields } from '../../state/record-form.js';
import { readDraft, writeDraft } from '../drafts.js';
import { useMutation } from '../use-mutation.js';
import { completeFormReferences } from './complete-references.js';
import { useFormProblems } from './use-form-problems.js';
import { nameFormDraft } from './open-form.js';
import { usePrefilledTexts } from './use-prefilled-texts.js';

/** What the user has typed into the form. */
interface FormContent {
  /** The edits of the main row. */
  readonly edits: Edits;
  /** The edits of its new children. */
  readonly children: ChildEdits;
  /** The changes of its stored children. */
  readonly changes: ChildChanges;
}

export type RecordFormState = ReturnType<typeof useRecordForm>;

/**
 * Holds the state of the form that edits a row, or adds a row if `row` is null. The form can also write children:
 * rows that refer to the main row. The main row and its children are a family, which one transaction saves.
 */
export function useRecordForm(space: SpaceDescription, row: ApiRow | null, address: ConsoleAddress) {
  const kind = row === null ? 'add' : 'update';
  const draftName = nameFormDraft(space, row);
  const draft = useFormDraft(draftName);
  const { isPending, error, submit } = useMutation<WritePayload>(draftName);

  const childLists = findChildLists(space, getKnownSpaces(), kind);
  const prefilledTexts = usePrefilledTexts(space, row, address);
  const buildFamily = ({ edits, children, changes }: FormContent): FamilyForm => ({
    space,
    form: { row, edits, prefilledTexts },
    lists: childLists,
    children,
    changes,
  });
  const family = buildFamily(draft.content);
  const feedback = useFormProblems(family, error);

  /** Resolves to the request that saves the form. If the form is invalid, shows its problems and resolves to null. */
  async function validateAndBuildRequest(): Promise<MutationRequest<WritePayload> | null> {
    draft.update({ children: dropBlankChildren(draft.readLatest().children) });
    const typedContent = draft.readLatest();

    // Looks up the ids of references that were typed as labels.
    const { ambiguities, ...completedContent } = await completeFormReferences(buildFamily(typedContent));
    // The form gets the completed references, so that a retry sends the same input. That step is skipped if it would overwrite what
    // the user has typed during the lookup.
    const hasTypedMeanwhile = JSON.stringify(draft.readLatest()) !== JSON.stringify(typedContent);
    if (!hasTypedMeanwhile) draft.update(completedContent);

    const submittedFamily = buildFamily(completedContent);
    feedback.rememberSubmitted(submittedFamily);
    const parsed = parseFamily(submittedFamily);
    const request = buildFamilyRequest(submittedFamily, parsed);
    const localProblems = { ...parsed.problems, ...ambiguities };
    if (Object.keys(localProblems).length === 0) return request;

    // The form is invalid, but the gateway may find further problems in other fields. To learn them, the input is sent anyway,
    // provided that the gateway is certain to refuse it (`isRefused`).
    const refusal = parsed.isRefused ? await fetchInputError(request) : null;
    const gatewayProblems = assignErrorToFamily(submittedFamily, refusal);
    feedback.setValidationProblems({ ...gatewayProblems, ...localProblems });
    return null;
  }

  /** Resolves to the payload of the mutation, or to null if saving has failed. */
  function save() {
    feedback.resetForNewAttempt();
    return submit(validateAndBuildRequest);
  }

  const nonBlankChildren = dropBlankChildren(draft.content.children);
  return {
    family,
    draft,
    editedFields: listEditableFields(space, row).filter(({ name }) =>
      Object.hasOwn(draft.content.edits, name),
    ),
    editedLists: childLists.filter(({ name }) =>
      [nonBlankChildren[name], draft.content.changes[name]].some((items = []) => items.length > 0),
    ),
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
    const { edits, children, changes } = readDraft(draftName);
    return { edits, children: children ?? {}, changes: changes ?? {} };
  }

  // Each render reads the stored content, because a rename changes it too.
  const content = readLatest();
  const [, renderAgain] = useState({});

  function update(changes: Partial<FormContent>): void {
    writeDraft(draftName, changes);
    renderAgain({});
  }

  return {
    content,
    readLatest,
    update,
    origin: readDraft(draftName).origin ?? null,
    forgetOrigin: () => writeDraft(draftName, { origin: null }),
    discard: () => writeDraft(draftName, null),
  };
}
