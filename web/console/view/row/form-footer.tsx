import { useState } from 'preact/hooks';
import { camelCaseToTitle } from '../../../spaces.js';
import type { ApiRow } from '../../graphql/records.js';
import { ApiError } from '../../graphql/response.js';
import {
  dropConflictingChanges,
  dropReaddedChildren,
  listConflictingNames,
} from '../../state/child-changes.js';
import { isChildConflict } from '../../state/child-forms.js';
import { describeDeletedChildren } from '../../state/family-saving.js';
import { describeError } from '../../state/messages.js';
import { rebaseEdits } from '../../state/record-dialog.js';
import { formatFieldTitle, formatValue } from '../../state/values.js';
import { Button } from '../button.js';
import type { RowDialogProps } from '../dialog.js';
import { PendingNotice } from '../pending-notice.js';
import { rebaseChildren } from './rebase-children.js';
import type { RecordFormState } from './use-record-form.js';

/**
 * Why the footer points out unsaved input:
 * - `restored`: the dialog has opened with a draft from earlier.
 * - `conflict`: the row was reloaded after a conflict, and saving again would overwrite the other user's values.
 */
type UnsavedNotice = 'restored' | 'conflict';

interface FooterProps extends RowDialogProps {
  /** The row to edit, or null to add a row. */
  readonly row: ApiRow | null;
  /** Loads `row` again. Resolves to null if that fails, or if the row no longer exists. */
  readonly reloadRow: () => Promise<ApiRow | null>;
  /** Called after the edits were based on the current values. */
  readonly onRebase: () => void;
  readonly form: RecordFormState;
  readonly onClose: () => void;
}

/** The messages that concern the whole form, and the buttons. */
export function FormFooter({ space, row, live, reloadRow, form, onRebase, onClose }: FooterProps) {
  const { draft, error, isPending } = form;
  // A problem that belongs to no input has the empty name.
  const generalProblem = form.problems[''];
  // The code of a conflict begins with the type of the row, as in `EMPLOYEE_CHANGED`.
  const isConflict = error !== null && (error.code.endsWith('_CHANGED') || isChildConflict(error));
  const [rebaseError, setRebaseError] = useState<ApiError | null>(null);
  const [conflictingNames, setConflictingNames] = useState<readonly string[]>([]);

  const deleted = describeDeletedChildren(form.family);
  const hasUnsavedInput = listUnsavedTitles(form).length > 0;
  const [notice, setNotice] = useState<UnsavedNotice | null>(hasUnsavedInput ? 'restored' : null);
  // Once nothing is unsaved, the notice ends, and later typing does not bring it back.
  if (notice !== null && !hasUnsavedInput) {
    setNotice(null);
    draft.forgetOrigin();
  }

  /** Keeps the typed texts, but bases them on the reloaded row, so that the next save does not conflict again. */
  async function rebaseOnCurrentRow(): Promise<void> {
    const currentRow = await reloadRow();
    if (currentRow === null) return;

    try {
      const rebasedChildren = await rebaseChildren(form.family, draft.readLatest);
      const typedEdits = draft.readLatest().edits;
      const edits = rebaseEdits(space, { edits: typedEdits, row: currentRow });
      const earlierNames = notice === 'conflict' ? conflictingNames : [];
      setConflictingNames([...earlierNames, ...listConflictingNames(typedEdits, edits)]);
      draft.update({ edits, ...rebasedChildren });
    } catch (reason) {
      if (!(reason instanceof ApiError)) throw reason;
      setRebaseError(reason);
      return;
    }
    setRebaseError(null);
    onRebase();
    form.clearProblems();
    setNotice('conflict');
  }

  function discardEdits(): void {
    const { children, changes } = form.family;
    if (notice === 'conflict') {
      // The fields and children that the conflict does not concern keep what the user has typed.
      const keptEdits = Object.entries(draft.readLatest().edits).filter(
        ([name]) => !conflictingNames.includes(name),
      );
      draft.update({
        edits: Object.fromEntries(keptEdits),
        children: dropReaddedChildren(children),
        changes: dropConflictingChanges(changes),
      });
    } else {
      draft.update({ edits: {}, children: {}, changes: {} });
    }
    draft.forgetOrigin();
    setNotice(null);
  }

  return (
    <footer>
      {generalProblem !== undefined && (
        <p class="problem" role="alert">
          {generalProblem} {isConflict && rebaseError !== null && describeError(rebaseError)}{' '}
          {isConflict && (
            <Button kind="small" onPress={() => void rebaseOnCurrentRow()}>
              Show current values
            </Button>
          )}
        </p>
      )}
      {notice !== null && (
        <p class="notice" role="status">
          {describeNotice(notice, form, row)}{' '}
          <Button kind="small" onPress={discardEdits}>
            {row === null ? 'Clear form' : 'Use current values'}
          </Button>
        </p>
      )}
      {deleted !== null && (
        <p class="problem" role="status">
          Saving deletes {deleted}.
        </p>
      )}
      <div class="buttons">
        {isPending && <PendingNotice live={live} action="Saving" />}
        <button type="button" onClick={onClose}>
          {isPending ? 'Stop waiting' : 'Cancel'}
        </button>
        <button type="submit" class="primary" aria-disabled={isPending}>
          {error?.retryable === true ? 'Try again' : 'Save'}
        </button>
      </div>
    </footer>
  );
}

function describeNotice(notice: UnsavedNotice, form: RecordFormState, row: ApiRow | null): string {
  if (notice === 'restored' && form.draft.origin !== null) return form.draft.origin;
  if (row === null || notice === 'restored') {
    return `This is what you typed earlier. Not saved yet: ${listUnsavedTitles(form).join(', ')}.`;
  }
  const currentValues = form.editedFields.map(
    (field) => `${formatFieldTitle(field)}: ${formatValue(row, field)}.`,
  );
  return ['Saving replaces the current values.', ...currentValues].join(' ');
}

/** Returns the titles of the edited fields, and of the lists that have new or changed children. */
export function listUnsavedTitles({ editedFields, editedLists }: RecordFormState): readonly string[] {
  const fieldTitles = editedFields.map(formatFieldTitle);
  const listTitles = editedLists.map(({ name }) => camelCaseToTitle(name));
  return [...fieldTitles, ...listTitles];
}
