import type { SpaceDescription } from '../../../spaces.js';
import type { Edit, Edits } from '../../state/record-form.js';
import { followRenames, readDraft, writeDraft } from '../drafts.js';
import type { GridCell } from './grid.js';

/*
 * Stores the unsaved edits of table cells. Each space has one draft in the storage of the browser tab, so an edit survives navigation and
 * a reload.
 */

const changeListeners = new Set<() => void>();

/** Calls the listener whenever the state of any cell changes. Returns a function that unsubscribes. */
export function subscribeToCellChanges(listener: () => void): () => void {
  changeListeners.add(listener);
  return () => void changeListeners.delete(listener);
}

export function notifyCellListeners(): void {
  for (const listener of changeListeners) listener();
}

/** Returns the cell key: the space, the field and the row id, such as `employees salary 7`. */
export const formatCellKey = ({ space, row, field }: GridCell): string =>
  `${space.many} ${field.name} ${row.id}`;

export function parseCellKey(key: string): { fieldName: string; rowId: string } {
  // Only the row id can contain blanks.
  const [_spaceName, fieldName = '', ...idParts] = key.split(' ');
  return { fieldName, rowId: idParts.join(' ') };
}

const getDraftName = (space: SpaceDescription): string => `${space.many} cells`;

/** Returns the unsaved edits of a space, by cell key. */
export const readCellEdits = (space: SpaceDescription): Edits => readDraft(getDraftName(space)).edits;

/** Replaces the edit of a cell and notifies the listeners. Null removes the edit. */
export function setCellEdit(space: SpaceDescription, key: string, edit: Edit | null): void {
  const edits = { ...readCellEdits(space) };
  delete edits[key];
  if (edit !== null) edits[key] = edit;

  const isEmpty = Object.keys(edits).length === 0;
  writeDraft(getDraftName(space), isEmpty ? null : { edits });
  // A rename closes the editor of its cell, which then leaves its text under the former name.
  followRenames();
  notifyCellListeners();
}
