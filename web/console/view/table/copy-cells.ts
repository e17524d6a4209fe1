import type { Row } from '../../graphql/records.js';
import {
  copiedCell,
  copiedText,
  copiedValue,
  copiedValuesType,
  ownCopyType,
} from '../../state/copied-text.js';
import { stateOf } from './cell-edits.js';
import { cellSelector } from './grid-focus.js';
import type { Grid } from './grid.js';

/** The cells that a marked text touches; otherwise those of the checked rows, or the focused one. None if the browser should copy. */
function cellsToCopy(table: HTMLElement): readonly HTMLElement[] {
  const { activeElement } = document;
  if (activeElement?.closest('dialog, textarea, input:not([type=checkbox])')) return [];
  const cells = Array.from(table.querySelectorAll<HTMLElement>(cellSelector));
  const marked = getSelection();
  if (marked?.isCollapsed === false) {
    const touched = cells.filter((cell) => marked.containsNode(cell, true));
    return touched.length > 1 ? touched : [];
  }
  const checked = cells.filter(({ parentElement }) => parentElement?.ariaSelected === 'true');
  return checked.length > 0 ? checked : cells.filter((cell) => cell === activeElement);
}

/** Puts only values on the clipboard, with tabs between them. */
export function copyCells(event: ClipboardEvent, table: HTMLElement, { space, columns, rows }: Copied): void {
  const cells = cellsToCopy(table);
  if (cells.length === 0) return;
  // A marked text begins and ends within a row. Whole columns keep the values below each other.
  const fields = columns.filter(({ name }) => cells.some(({ dataset }) => dataset['field'] === name));
  const ids = new Set(cells.map(({ parentElement }) => parentElement?.dataset['id']));
  const copiedRows = rows.filter(({ id }) => ids.has(id));
  const textBy = (format: typeof copiedCell) =>
    copiedText(
      copiedRows.map((row) => fields.map((field) => format(stateOf({ space, row, field }).row, field))),
    );
  const text = textBy(copiedCell);
  for (const type of ['text/plain', ownCopyType]) event.clipboardData?.setData(type, text);
  event.clipboardData?.setData(copiedValuesType, textBy(copiedValue));
  event.preventDefault();
}

interface Copied extends Pick<Grid, 'space' | 'columns'> {
  readonly rows: readonly Row[];
}
