import type { SpaceDescription } from '../../../spaces.js';
import { getCellValue, type ApiRow } from '../../graphql/records.js';
import type { Edit } from '../../state/record-form.js';
import { parseCellKey, readCellEdits, setCellEdit } from './cell-drafts.js';
import { describeEditProblem } from './cell-edits.js';
import type { GridCell } from './grid.js';
import { storesText } from './write-cell.js';

/*
 * Lists the unsaved cell edits of a space, on all of its pages. An `Edit` is the typed `text`, and the value that the user had `seen` in
 * the cell before.
 */

export interface UnsavedEdit {
  readonly rowId: string;
  readonly fieldName: string;
  readonly edit: Edit;
  /** Why the edit was not saved; null while it is being saved. */
  readonly problem: string | null;
  readonly discard: () => void;
}

interface RetryableEdit {
  readonly cell: GridCell;
  readonly edit: Edit;
  /** True if the write has succeeded, but its response was lost, for example in a reload. */
  readonly isAlreadyStored: boolean;
}

export function listUnsavedEdits(space: SpaceDescription): readonly UnsavedEdit[] {
  return Object.entries(readCellEdits(space)).map(([key, edit]) => {
    const { fieldName, rowId } = parseCellKey(key);
    const hasField = space.fields.some(({ name }) => name === fieldName);
    const problem = hasField ? describeEditProblem(key, edit) : 'This field no longer exists.';
    return { fieldName, rowId, edit, problem, discard: () => setCellEdit(space, key, null) };
  });
}

/** Returns the edits that wait for the user: their write has failed, or was never sent. */
export function listStalledEdits(space: SpaceDescription): readonly UnsavedEdit[] {
  return listUnsavedEdits(space).filter(({ problem }) => problem !== null);
}

/** Returns the edits that "Save all" may send. Conflicts are left out, because the user must decide on each. */
export function listRetryableEdits(
  space: SpaceDescription,
  visibleRows: readonly ApiRow[],
): readonly RetryableEdit[] {
  const retryableEdits: RetryableEdit[] = [];
  for (const { rowId, fieldName, edit } of listStalledEdits(space)) {
    const field = space.fields.find(({ name }) => name === fieldName);
    if (!field?.can.update || edit.isConflict) continue;

    const visibleRow = visibleRows.find(({ id }) => id === rowId);
    // A row on another page is not loaded, but a write needs only its id and the old value.
    const row = visibleRow ?? { id: rowId, [fieldName]: edit.seen };
    const cell = { space, field, row };
    const isAlreadyStored = visibleRow !== undefined && isEditStored(cell, edit);
    retryableEdits.push({ cell, edit, isAlreadyStored });
  }
  return retryableEdits;
}

/** True if the stored value has changed from the value that the user saw to the text that the user typed. */
function isEditStored({ row, field }: GridCell, edit: Edit): boolean {
  const hasChanged = getCellValue(row, field) !== edit.seen;
  return hasChanged && storesText(row, field, edit.text);
}
