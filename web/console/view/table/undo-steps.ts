import type { SpaceDescription } from '../../../spaces.js';
import { onTokenChange } from '../../../token-store.js';
import { newIdempotencyKey } from '../../api/mutate.js';
import { getCellValue } from '../../graphql/records.js';
import type { Edit } from '../../state/record-form.js';
import { isExactCopy, UndoHistory, type UndoStep } from '../../state/undo-history.js';
import { formatCellKey, readCellEdits } from './cell-drafts.js';
import type { GridCell } from './grid.js';
import type { CellWriteOutcome } from './write-cell.js';

/* Records the user's writes for Ctrl-Z. The steps are kept in memory only, because they hold values of rows. */

export const undoHistory = new UndoHistory();

/** Forgets all steps whenever the user may have changed, so that a user can neither see nor undo the changes of another user. */
export function forgetUndoStepsWithToken(): void {
  onTokenChange(() => undoHistory.clear());
}

/** Records how the write of an edit has ended. */
export function recordCellWrite(cell: GridCell, { seen }: Edit, outcome: CellWriteOutcome): void {
  const { space, row, field } = cell;
  if (outcome.kind !== 'saved') {
    undoHistory.add(space.many, { kind: 'refused', fieldName: field.name, row });
    return;
  }

  const isPreviousKnown = isExactCopy(seen, cell);
  const isUnchanged = isPreviousKnown && getCellValue(outcome.storedRow, field) === seen;
  if (isUnchanged) return;

  undoHistory.add(space.many, {
    kind: 'saved',
    fieldName: field.name,
    row: outcome.storedRow,
    previousValue: seen,
    isPreviousKnown,
    idempotencyKey: newIdempotencyKey(),
  });
}

/** Records that a form, a paste or another dialog has written rows of the space. */
export function recordDialogWrite(space: SpaceDescription): void {
  if (findNextUndoStep(space) !== undefined) undoHistory.add(space.many, { kind: 'dialog' });
}

/** Returns the step that Ctrl-Z takes back next. Skips refused texts that are no longer in their cells. */
export function findNextUndoStep(space: SpaceDescription): UndoStep | undefined {
  return undoHistory.list(space.many).findLast((step) => {
    if (step.kind !== 'refused') return true;
    const cell = findStepCell(space, step);
    return cell !== null && formatCellKey(cell) in readCellEdits(space);
  });
}

/** Returns the cell of a step. Null if the step has no cell, or a release has removed or renamed its field. */
export function findStepCell(space: SpaceDescription, step: UndoStep): GridCell | null {
  if (step.kind === 'dialog') return null;
  const field = space.fields.find(({ name }) => name === step.fieldName);
  return field === undefined ? null : { space, row: step.row, field };
}
