import { useLayoutEffect, useState } from 'preact/hooks';
import { getCellValue, type ApiRow, type CellValue } from '../../graphql/records.js';
import { ApiError } from '../../graphql/response.js';
import type { Edit } from '../../state/record-form.js';
import { formatInputText } from '../../state/values.js';
import {
  formatCellKey,
  notifyCellListeners,
  readCellEdits,
  setCellEdit,
  subscribeToCellChanges,
} from './cell-drafts.js';
import { CellWriteQueue } from './cell-write-queue.js';
import { findCurrentCell } from './grid-focus.js';
import type { GridCell } from './grid.js';
import { announceStoredRow } from './stored-rows.js';
import { recordCellWrite } from './undo-steps.js';
import { type CellWriteOutcome, writeCell } from './write-cell.js';

/*
 * Saves what the user types into table cells. An `Edit` is the typed `text`, and the value that the user had `seen`
 * in the cell before. A write expects that value to be still stored; any other value is a conflict (optimistic locking).
 *
 * An edit is first kept as a draft in the browser, and then written in the background. A successful write removes
 * the draft. A failed write adds a `problem` to it, and the user decides whether to save again or to discard.
 */

export interface CellState {
  readonly row: ApiRow;
  /** Null if nothing is unsaved. */
  readonly edit: Edit | null;
  /** Why the edit was not saved. Null while it is being saved, and if there is no edit. */
  readonly problem: string | null;
}

// The queue belongs to no component, because writes go on after the user has left the table.
export const writeQueue = new CellWriteQueue(notifyCellListeners);

/** Stops waiting for all writes of cells. Their edits stay as drafts. */
export function stopCellWrites(): void {
  // The pressed button is about to disappear, so the focus must move.
  findCurrentCell()?.focus();
  writeQueue.stop();
}

/** Returns what a cell should show now. */
export function readCellState(cell: GridCell): CellState {
  const key = formatCellKey(cell);
  const edit = readCellEdits(cell.space)[key] ?? null;
  const problem = edit === null ? null : describeEditProblem(key, edit);
  return { row: cell.row, edit, problem };
}

/** Returns why an edit is not saved, or null while it is being saved. */
export function describeEditProblem(cellKey: string, edit: Edit): string | null {
  if (writeQueue.isPending(cellKey)) return null;
  return edit.problem ?? 'Not saved yet.';
}

export function discardCellEdit(cell: GridCell): void {
  setCellEdit(cell.space, formatCellKey(cell), null);
}

/** Keeps a typed text as a draft and queues its write. `initialState` is the state in which the user began to type. */
export function saveCell(cell: GridCell, text: string, initialState: CellState): void {
  const needsWrite = updateCellDraft(cell, text, initialState);
  if (needsWrite) queueWrite(cell);
}

/** Clears the problem of an unsaved edit, and queues its write. */
export function retryCellEdit(cell: GridCell, { text, seen }: Edit): void {
  setCellEdit(cell.space, formatCellKey(cell), { text, seen });
  queueWrite(cell);
}

/**
 * Keeps a typed text as a draft without sending it, and returns true. If the text changes nothing, removes the draft
 * and returns false. `initialState` is the state in which the user began to type.
 */
export function updateCellDraft(cell: GridCell, text: string, initialState: CellState): boolean {
  const key = formatCellKey(cell);
  const baseRow = chooseBaseRow(cell, initialState);

  // While a write is pending, even the original text is a change: it must undo that write.
  const isChange = writeQueue.isPending(key) || text !== formatInputText(baseRow, cell.field);
  const edit = isChange ? { text, seen: findSeenValue(cell, baseRow) } : null;
  setCellEdit(cell.space, key, edit);
  return isChange;
}

/** Returns the version of the row that the user has typed over. */
function chooseBaseRow(cell: GridCell, initialState: CellState): ApiRow {
  // The row from before the typing is used, so that a change by another user in the meantime causes a conflict.
  if (initialState.edit === null) return initialState.row;

  // The user has typed over their own earlier edit. That edit may have been saved in the meantime, so the current row is used.
  return cell.row;
}

/** Returns `seen` for a new edit. If the cell still has an unsaved edit, the new edit takes over its `seen`. */
function findSeenValue(cell: GridCell, baseRow: ApiRow): CellValue {
  const unsavedEdit = readCellState(cell).edit;
  return unsavedEdit === null ? getCellValue(baseRow, cell.field) : unsavedEdit.seen;
}

function queueWrite(cell: GridCell): void {
  writeQueue.add(formatCellKey(cell), (signal) => sendDraft(cell, signal));
}

/** Writes the draft that the cell has when the earlier writes have ended, and records the outcome. */
async function sendDraft(cell: GridCell, signal: AbortSignal): Promise<void> {
  const edit = readCellEdits(cell.space)[formatCellKey(cell)];
  // An earlier queued write of this cell may already have saved this draft, or failed with it.
  const isAlreadyHandled = edit === undefined || edit.problem !== undefined;
  if (isAlreadyHandled || signal.aborted) return;

  const outcome = await writeCell(cell, edit, signal);
  // The outcome of a stopped write is recorded, but nothing is recorded for the next user.
  const isStopped = signal.reason instanceof ApiError;
  if (!isStopped) signal.throwIfAborted();

  if (outcome.kind !== 'failed') announceStoredRow(cell.space, outcome.storedRow);
  recordCellWrite(cell, edit, outcome);
  applyOutcomeToDraft(cell, edit.text, outcome);
}

/** Updates the draft after a write. The user may have discarded or retyped the draft while the write was in flight. */
function applyOutcomeToDraft(cell: GridCell, sentText: string, outcome: CellWriteOutcome): void {
  const { space, field } = cell;
  const key = formatCellKey(cell);
  const draft = readCellEdits(space)[key];
  if (draft === undefined) return;
  const wasRetyped = draft.text !== sentText;

  if (outcome.kind === 'saved') {
    // A retyped text stays, and now expects the value that was just saved.
    const seen = getCellValue(outcome.storedRow, field);
    setCellEdit(space, key, wasRetyped ? { ...draft, seen } : null);
    return;
  }

  // A retyped text keeps its old `seen`, so that it cannot overwrite a conflicting value that the user was never shown.
  if (wasRetyped) return;

  if (outcome.kind === 'conflict') {
    // The message shows the conflicting value, so the next attempt may replace that value.
    const seen = getCellValue(outcome.storedRow, field);
    setCellEdit(space, key, { ...draft, seen, problem: outcome.problem, isConflict: true });
  } else {
    setCellEdit(space, key, { ...draft, problem: outcome.problem });
  }
}

/** Renders the component again whenever the state of a cell changes. */
export function useCellEdits(): void {
  const [, setRenderCount] = useState(0);
  useLayoutEffect(() => subscribeToCellChanges(() => setRenderCount((count) => count + 1)), []);
}
