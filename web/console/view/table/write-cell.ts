import type { FieldDescription } from '../../../spaces.js';
import { completeReference } from '../../api/find-rows.js';
import { mutate, newIdempotencyKey } from '../../api/mutate.js';
import { queryGateway } from '../../api/query.js';
import { getCellValue, type ApiRow, buildRowQuery, buildRowMutation } from '../../graphql/records.js';
import { ApiError } from '../../graphql/response.js';
import { type Edit, parseForm, assignErrorsToInputs } from '../../state/record-form.js';
import { listSharedValues } from '../../state/shared-values.js';
import { formatValue, parseInputText, formatRelatedLabel } from '../../state/values.js';
import type { GridCell } from './grid.js';

/** How the write of a cell has ended. `storedRow` is the row as the database has it now; `problem` is a message for the user. */
export type CellWriteOutcome =
  | { readonly kind: 'saved'; readonly storedRow: ApiRow }
  | { readonly kind: 'conflict'; readonly storedRow: ApiRow; readonly problem: string }
  | { readonly kind: 'failed'; readonly problem: string };

/**
 * Sends the text that was typed into a table cell to the gateway. The outcome is a conflict if the field no longer
 * has the value that the user saw. Rejects only with the signal's reason, unless that is an ApiError.
 */
export async function writeCell(cell: GridCell, edit: Edit, signal: AbortSignal): Promise<CellWriteOutcome> {
  try {
    // In a reference field, the user may have typed the label of a row in place of its id.
    const sharedValues = listSharedValues(
      { space: cell.space, form: { row: cell.row, edits: {} } },
      cell.field,
    );
    const text = await completeReference(cell.field, edit.text, { sharedValues, signal });
    return await sendUpdate(cell, { ...edit, text }, signal);
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    const messages = Object.values(assignErrorsToInputs([cell.field], error, [cell.space]));
    return { kind: 'failed', problem: messages.join(' ') };
  }
}

/** Validates the edit and sends the mutation. A conflict is returned as an outcome; any other error of the gateway is thrown. */
async function sendUpdate(
  { space, row, field }: GridCell,
  edit: Edit,
  signal: AbortSignal,
): Promise<CellWriteOutcome> {
  const { input, problems } = parseForm(space, { row, edits: { [field.name]: edit } });
  const problem = problems[field.name];
  if (problem !== undefined) return { kind: 'failed', problem };

  try {
    const inputWithKey = { ...input, idempotencyKey: newIdempotencyKey() };
    const payload = await mutate(
      { operation: buildRowMutation('update', space), input: inputWithKey },
      signal,
    );
    return { kind: 'saved', storedRow: payload.row };
  } catch (error) {
    // The code of a conflict begins with the type of the row, as in `EMPLOYEE_CHANGED`.
    const isConflict = error instanceof ApiError && error.code.endsWith('_CHANGED');
    if (!isConflict) throw error;

    const { row: storedRow } = await queryGateway(buildRowQuery(space), { id: row.id }, signal);
    if (storedRow === null) throw error;

    // An earlier attempt, whose response was lost, may have stored the same text.
    if (storesText(storedRow, field, edit.text)) return { kind: 'saved', storedRow };
    return {
      kind: 'conflict',
      storedRow,
      problem: `Changed in the meantime to: ${formatValue(storedRow, field)}`,
    };
  }
}

/** True if the row already has the value that a write of this text would store. */
export function storesText(row: ApiRow, field: FieldDescription, text: string): boolean {
  const value = getCellValue(row, field);
  const trimmedText = text.trim();

  if (value === null) {
    // The API also returns null for a value that is hidden from the user, by a permission or by a row-level rule.
    const isCertainlyNull = field.isReadable && !field.hasReadRule;
    return isCertainlyNull && trimmedText === '';
  }

  // The gateway trims strings unless the field is declared with `trim: false`, so either form can be stored.
  const isSameValue = parseInputText(text, field) === value || parseInputText(trimmedText, field) === value;
  // A reference can be typed as the label of its row, such as `Research`.
  return isSameValue || trimmedText === formatRelatedLabel(row, field);
}
