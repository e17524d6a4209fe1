import type { FieldDescription } from '../../../spaces.js';
import type { ApiRow } from '../../graphql/records.js';
import {
  formatClipboardCell,
  joinClipboardCells,
  formatClipboardValue,
  copiedValuesType,
  consoleCopyType,
} from '../../state/copied-text.js';
import { cellSelector } from './grid-focus.js';
import type { Grid } from './grid.js';

interface TableContent extends Pick<Grid, 'columns'> {
  readonly rows: readonly ApiRow[];
}

/** Handles a `copy` event like a spreadsheet: puts only the values of cells on the clipboard, with tabs between them. */
export function copyCells(event: ClipboardEvent, table: HTMLElement, content: TableContent): void {
  const cells = findCellsToCopy(table);
  if (cells.length === 0) return;
  const copiedContent = cropToCells(content, cells);

  const spreadsheetText = formatContent(copiedContent, formatClipboardCell);
  event.clipboardData?.setData('text/plain', spreadsheetText);
  // This type tells the import that the text comes from this console, so its number format is known.
  event.clipboardData?.setData(consoleCopyType, spreadsheetText);
  // This type has the values without spreadsheet quoting, for pasting into an input.
  event.clipboardData?.setData(copiedValuesType, formatContent(copiedContent, formatClipboardValue));
  event.preventDefault();
}

/**
 * Returns the cells that the text selection touches, or else the cells of the checked rows, or else the focused cell.
 * Returns no cells if the browser should copy as usual.
 */
function findCellsToCopy(table: HTMLElement): readonly HTMLElement[] {
  const { activeElement } = document;
  const isInDialogOrInput = activeElement?.closest('dialog, textarea, input:not([type=checkbox])') != null;
  if (isInDialogOrInput) return [];
  const cells = Array.from(table.querySelectorAll<HTMLElement>(cellSelector));

  const textSelection = getSelection();
  if (textSelection !== null && !textSelection.isCollapsed) {
    const touchedCells = cells.filter((cell) => textSelection.containsNode(cell, true));
    // Within a single cell, the user wants only the selected characters.
    return touchedCells.length > 1 ? touchedCells : [];
  }

  const checkedCells = cells.filter((cell) => cell.parentElement?.ariaSelected === 'true');
  if (checkedCells.length > 0) return checkedCells;

  return cells.filter((cell) => cell === activeElement);
}

/**
 * Returns the rows and columns that contain any of the cells. A text selection can begin and end in the middle of
 * a row; a full rectangle keeps the copied values aligned.
 */
function cropToCells({ columns, rows }: TableContent, cells: readonly HTMLElement[]): TableContent {
  const fieldNames = new Set(cells.map((cell) => cell.dataset['field']));
  const rowIds = new Set(cells.map((cell) => cell.parentElement?.dataset['id']));
  return {
    columns: columns.filter(({ name }) => fieldNames.has(name)),
    rows: rows.filter(({ id }) => rowIds.has(id)),
  };
}

/** Returns one line of tab-separated values for each row. */
function formatContent(
  { columns, rows }: TableContent,
  formatCell: (row: ApiRow, field: FieldDescription) => string,
): string {
  const formatRow = (row: ApiRow) => columns.map((field) => formatCell(row, field));
  return joinClipboardCells(rows.map(formatRow));
}
