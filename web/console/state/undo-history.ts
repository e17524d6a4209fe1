import type { FieldDescription } from '../../spaces.js';
import { getCellValue, hasInvalidStoredValue, type ApiRow, type CellValue } from '../graphql/records.js';

/* What Ctrl-Z takes back in the table of a space. */

/** A cell that the gateway has saved. */
export interface SavedStep {
  readonly kind: 'saved';
  readonly fieldName: string;
  /** The row as the write has returned it. */
  readonly row: ApiRow;
  readonly previousValue: CellValue;
  /** False if the console has no exact copy of the previous value, such as of a hidden value. */
  readonly isPreviousKnown: boolean;
  /** Every attempt to undo this step sends the same key, so that a repetition after a lost response is no conflict. */
  readonly idempotencyKey: string;
}

export type UndoStep =
  | SavedStep
  /** A text that was refused, and is still in its cell. */
  | { readonly kind: 'refused'; readonly fieldName: string; readonly row: ApiRow }
  /** A write by a dialog, which cannot be undone. Without this step, Ctrl-Z would silently undo an older cell instead. */
  | { readonly kind: 'dialog' };

/** Enough for a column of the largest page. */
export const maxUndoSteps = 100;

/** The last steps in each space, by the name of the space. */
export class UndoHistory {
  readonly #stepsBySpace = new Map<string, readonly UndoStep[]>();

  /** Returns the steps of a space, the oldest first. */
  list(spaceName: string): readonly UndoStep[] {
    return this.#stepsBySpace.get(spaceName) ?? [];
  }

  add(spaceName: string, step: UndoStep): void {
    const steps = this.list(spaceName);
    const repeatsDialog = step.kind === 'dialog' && steps.at(-1)?.kind === 'dialog';
    if (!repeatsDialog) this.#stepsBySpace.set(spaceName, [...steps, step].slice(-maxUndoSteps));
  }

  remove(spaceName: string, step: UndoStep): void {
    const otherSteps = this.list(spaceName).filter((other) => other !== step);
    this.#stepsBySpace.set(spaceName, otherSteps);
  }

  clear(): void {
    this.#stepsBySpace.clear();
  }
}

/** True if `value`, which the console has read from this row, is exactly what is stored. */
export function isExactCopy(
  value: CellValue,
  { row, field }: { row: ApiRow; field: FieldDescription },
): boolean {
  // The API also returns null for a value that is hidden from the user, or that does not fit its type.
  if (value === null) return field.isReadable && !field.hasReadRule && !hasInvalidStoredValue(row, field);
  // Bytes that are not valid UTF-8 are read as U+FFFD.
  return !String(value).includes('\ufffd');
}

/** Says why a step cannot be undone without the risk of losing a value. Null if it can be undone. */
export function findUndoObstacle(step: SavedStep, field: FieldDescription): string | null {
  if (!step.isPreviousKnown) return 'Its previous value was hidden or invalid.';
  if (!field.can.update) return 'You are no longer allowed to change it.';
  return field.can.expect ? null : 'A change by another user could not be detected.';
}

/** Returns the input of the mutation that stores the previous value, provided that the cell still has the saved value. */
export function buildUndoInput({ row, previousValue, idempotencyKey }: SavedStep, field: FieldDescription) {
  // The console holds JSON as a string, but the API takes it parsed.
  const toVariable = (value: CellValue): unknown =>
    field.input === 'json' ? JSON.parse(String(value)) : value;
  return {
    id: row.id,
    [field.name]: toVariable(previousValue),
    expected: { [field.name]: toVariable(getCellValue(row, field)) },
    idempotencyKey,
  };
}
