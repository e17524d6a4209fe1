import type { ApiRow } from '../../graphql/records.js';
import { escapeRowId } from '../../state/address.js';
import { canChangeValue, explainFixedValue, explainRefusedChange } from '../../state/allowed-values.js';
import { navigate } from '../navigation.js';
import { toggleRows } from '../records/use-selection.js';
import { discardCellEdit, readCellState } from './cell-edits.js';
import { buildReferenceLink, buildRowPageLink } from './cell-value.js';
import { type FocusMove, moveCellFocus } from './grid-focus.js';
import type { Grid, GridCell } from './grid.js';

const movesByKey: Readonly<Record<string, FocusMove>> = {
  ArrowUp: 'up',
  ArrowDown: 'down',
  ArrowLeft: 'left',
  ArrowRight: 'right',
  Home: 'firstColumn',
  End: 'lastColumn',
  PageUp: 'pageUp',
  PageDown: 'pageDown',
};

/** Matches a single character, an accent key (`Dead`), a key of an input method (`Process`), and the keys that erase. */
const typingKeyPattern = /^(.|Dead|Process|Backspace|Delete)$/u;

/** Gives a table row the keys of a spreadsheet: to move, select and edit. Ignores keys inside an open cell editor. */
export function handleRowKey(event: KeyboardEvent, grid: Grid, row: ApiRow): void {
  const { target } = event;
  if (!(target instanceof HTMLElement) || target.closest('.editor') !== null) return;

  const move = movesByKey[event.key];
  // Keys with Alt are left to the browser, which uses them for Back and Forward.
  if (move !== undefined && !event.altKey) {
    event.preventDefault();
    if (event.shiftKey && (move === 'up' || move === 'down')) extendSelection(grid, row, move);
    moveCellFocus(target, move);
    return;
  }

  // The other keys apply only to a focused cell, not to a checkbox, link or button.
  const field = grid.columns.find(({ name }) => name === target.dataset['field']);
  if (field !== undefined) handleCellKey(event, grid, { space: grid.space, row, field });
}

/** Adds a row and its neighbor to the selection. */
function extendSelection({ selectableRows, selection }: Grid, row: ApiRow, direction: 'up' | 'down'): void {
  const index = selectableRows.findIndex(({ id }) => id === row.id);
  const neighborIndex = direction === 'up' ? index - 1 : index + 1;
  const neighbor = selectableRows[neighborIndex] ?? row;
  selection.select([...selection.rows, row, neighbor]);
}

function handleCellKey(event: KeyboardEvent, grid: Grid, cell: GridCell): void {
  // After an edit at the edge of the table, the focus cannot move on. The cell is then locked, so that more typing does not overwrite it.
  const isLocked = grid.cursor.mode === 'locked';
  if (isLocked && (event.key === 'Enter' || isTyping(event))) {
    event.preventDefault();
    return;
  }

  const wasShortcut = runShortcut(event, grid, cell);
  if (wasShortcut) {
    event.preventDefault();
  } else if (isTyping(event)) {
    // Opens an empty editor. The default action of the key then types the character into it.
    beginCellEdit(grid, cell, 'replace');
  }
}

/** Says why a cell cannot be edited. Null if the cell is editable. */
export function explainReadOnlyCell(cell: GridCell): string | null {
  if (canChangeValue(cell.field, cell.row)) return null;
  return findSpecificReason(cell) ?? explainRefusedChange(cell.field);
}

function findSpecificReason({ space, row, field }: GridCell): string | null {
  return space.derived.includes(field) ? 'Derived from other fields.' : explainFixedValue(field, row);
}

/** Opens the editor of a cell, or shows why the cell is read-only. Returns false if it does neither. */
export function beginCellEdit(grid: Grid, cell: GridCell, mode: 'amend' | 'replace'): boolean {
  if (canChangeValue(cell.field, cell.row)) {
    grid.setCellMode(cell, mode);
    return true;
  }

  // Typing always gets a response. Enter and a double click have other uses in an id, or in a read-only table.
  const hasReason = findSpecificReason(cell) !== null || cell.field.updateRequirement !== undefined;
  const isUnexpected = grid.space.can.update && hasReason;
  const isFixed = mode === 'replace' || isUnexpected;
  if (isFixed) grid.setCellMode(cell, 'fixed');
  return isFixed;
}

/** Runs the command of a key. Returns false if the key has no command in this cell. */
function runShortcut({ key, ctrlKey, metaKey, altKey }: KeyboardEvent, grid: Grid, cell: GridCell): boolean {
  if (key === ' ') {
    toggleRows(grid.selection, [cell.row]);
    return true;
  }
  if (key === 'a' && (ctrlKey || metaKey)) {
    grid.selection.select(grid.selectableRows);
    return true;
  }
  if (key === 'Escape') {
    const hasFailedEdit = readCellState(cell).problem !== null;
    if (hasFailedEdit) discardCellEdit(cell);
    else grid.selection.select([]);
    return true;
  }
  if (key === 'Enter' && altKey) {
    location.hash = buildReferenceLink(grid, cell.row, cell.field) ?? buildRowPageLink(grid, cell.row);
    return true;
  }
  if (key === 'Enter' || key === 'F2') {
    const hasResponded = beginCellEdit(grid, cell, 'amend');
    if (hasResponded) return true;
  }
  if (key === 'Enter') {
    // In a read-only cell, Enter opens the page of the row.
    navigate({ row: escapeRowId(cell.row.id) });
    return true;
  }
  return false;
}

/** True if the key would change the text of an input. */
function isTyping({ key, ctrlKey, altKey, metaKey }: KeyboardEvent): boolean {
  // Ctrl together with Alt is no shortcut: some systems report AltGr, which types characters, in that way.
  const hasShortcutModifier = metaKey || ctrlKey !== altKey;
  return typingKeyPattern.test(key) && !hasShortcutModifier;
}
