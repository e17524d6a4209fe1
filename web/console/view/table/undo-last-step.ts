import type { SpaceDescription } from '../../../spaces.js';
import { mutate } from '../../api/mutate.js';
import { buildRowMutation } from '../../graphql/records.js';
import { ApiError } from '../../graphql/response.js';
import { assignErrorsToInputs } from '../../state/record-form.js';
import { buildUndoInput, findUndoObstacle, type SavedStep } from '../../state/undo-history.js';
import { formatValue } from '../../state/values.js';
import { discardCellEdit } from './cell-edits.js';
import { formatCellName, type GridCell } from './grid.js';
import { announceStoredRow } from './stored-rows.js';
import { findNextUndoStep, findStepCell, undoHistory } from './undo-steps.js';

export interface UndoOutcome {
  readonly isUndone: boolean;
  readonly message: string;
  /** True if the outcome is unknown, so that the step must stay for another attempt. */
  readonly canRetry?: boolean;
}

const refuse = (message: string): UndoOutcome => ({ isUndone: false, message });

/** Takes back the last step in a space. A refused step is dropped, so that the next call reaches the step before. */
export async function undoLastStep(space: SpaceDescription, signal: AbortSignal): Promise<UndoOutcome> {
  const step = findNextUndoStep(space);
  if (step === undefined) return refuse('Nothing to undo.');
  const cell = findStepCell(space, step);

  let outcome: UndoOutcome;
  if (step.kind === 'dialog') {
    outcome = refuse(
      'A change by a form, a paste or an import cannot be undone. Undo again for the cell that you saved before.',
    );
  } else if (cell === null) {
    outcome = refuse('Not undone: the field was renamed or removed.');
  } else if (step.kind === 'refused') {
    discardCellEdit(cell);
    outcome = { isUndone: true, message: `${formatCellName(cell)}: the unsaved text was discarded.` };
  } else {
    outcome = await restorePreviousValue(cell, step, signal);
  }

  if (outcome.canRetry !== true) undoHistory.remove(space.many, step);
  return outcome;
}

/** Sends an ordinary update, so that rules and constraints apply. Rejects only with the signal's reason. */
async function restorePreviousValue(
  cell: GridCell,
  step: SavedStep,
  signal: AbortSignal,
): Promise<UndoOutcome> {
  const { space, row, field } = cell;
  const notUndone = `${formatCellName(cell)} was not undone.`;
  const obstacle = findUndoObstacle(step, field);
  if (obstacle !== null) return refuse(`${notUndone} ${obstacle}`);

  try {
    const { row: storedRow } = await mutate(
      { operation: buildRowMutation('update', space), input: buildUndoInput(step, field) },
      signal,
    );
    announceStoredRow(space, storedRow);
    const name = formatCellName({ ...cell, row: storedRow });
    const change = `from “${formatValue(row, field)}” back to “${formatValue(storedRow, field)}”`;
    return { isUndone: true, message: `Undone: ${name}, ${change}.` };
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    if (error.code.endsWith('_CHANGED'))
      return refuse(`${notUndone} It was changed again after you saved it.`);

    const reason = Object.values(assignErrorsToInputs([field], error, [space])).join(' ');
    if (!error.retryable) return refuse(`${notUndone} ${reason}`);
    return {
      isUndone: false,
      message: `${formatCellName(cell)}: ${reason} Undo again to retry.`,
      canRetry: true,
    };
  }
}
