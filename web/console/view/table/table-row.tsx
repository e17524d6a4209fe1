import { useMemo } from 'preact/hooks';
import type { ApiRow } from '../../graphql/records.js';
import { formatConsoleAddress, escapeRowId } from '../../state/address.js';
import { allowsAction } from '../../state/denials.js';
import type { MarkedRow } from '../../state/marked-rows.js';
import { formatRowName } from '../../state/values.js';
import { navigate } from '../navigation.js';
import { includesRow, type RowSelection, selectRange, toggleRows } from '../records/use-selection.js';
import { readCellState } from './cell-edits.js';
import { buildRowPageLink } from './cell-value.js';
import { Cell } from './cell.js';
import { handleRowKey } from './grid-keys.js';
import type { Grid } from './grid.js';

interface Props extends MarkedRow {
  readonly grid: Grid;
  /** True while the values of the row are outdated. The style sheet hides them. */
  readonly isUnread: boolean;
}

/**
 * A row of the editable table: a checkbox, the cells, and the actions. `mark` is `new`, `changed` or `gone` for
 * a few seconds after a live update of the row.
 */
export function TableRow({ grid, row, mark, isUnread }: Props) {
  const { space, selection, cursor } = grid;
  const cells = useMemoizedCells(grid, row);

  const rowName = formatRowName(space, row);
  const renderLabel = (action: string) => <span class="visually-hidden">{`${action} ${rowName}`}</span>;
  // A row that no longer belongs to the page can stay visible, but cannot be selected.
  const hasLeftPage = !includesRow(grid.selectableRows, row);
  // Only the row of the current cell (the cursor) has tab stops.
  const tabIndex = cursor.rowId === row.id ? 0 : -1;

  const moveCursorToRow = () => grid.moveCursor(row.id, cursor.fieldName);
  const openEditDialog = () => navigate({ edit: escapeRowId(row.id) });
  const openRemoveDialog = () => navigate({ remove: escapeRowId(row.id) });

  return (
    <tr
      class={hasLeftPage ? 'left' : undefined}
      aria-selected={includesRow(selection.rows, row)}
      aria-busy={isUnread || undefined}
      data-id={row.id}
      data-mark={mark}
      onKeyDown={(event) => handleRowKey(event, grid, row)}
      onMouseDown={(event) => handleRowPress(event, grid, row)}
    >
      <td class="select" onFocusIn={moveCursorToRow}>
        <SelectionCheckbox
          label={`Select ${rowName}`}
          rows={hasLeftPage ? [] : [row]}
          selection={selection}
          tabIndex={tabIndex}
        />
      </td>
      {cells}
      <td class="actions" onFocusIn={moveCursorToRow}>
        {mark !== undefined && <span class="row-mark">{mark}</span>}
        <a class="icon-open" title="Open" href={buildRowPageLink(grid, row)} tabIndex={tabIndex}>
          {renderLabel('Open')}
        </a>
        {allowsAction(space, row, 'update') && (
          <button
            key="edit"
            type="button"
            class="icon-edit"
            title="Edit"
            tabIndex={tabIndex}
            onClick={openEditDialog}
          >
            {renderLabel('Edit')}
          </button>
        )}
        {allowsAction(space, row, 'remove') && (
          <button
            key="remove"
            type="button"
            class="icon-remove"
            title="Remove"
            tabIndex={tabIndex}
            onClick={openRemoveDialog}
          >
            {renderLabel('Remove')}
          </button>
        )}
      </td>
    </tr>
  );
}

/** Shift with a click on a cell or a checkbox selects a range of rows. Any other click makes its row the start of the next range. */
function handleRowPress(event: MouseEvent, { selection, selectableRows }: Grid, row: ApiRow): void {
  const { target } = event;
  // Links, buttons and editors have their own uses for Shift.
  if (event.button !== 0 || !(target instanceof Element) || target.closest('a, button, .editor') !== null)
    return;
  if (!event.shiftKey) {
    selection.anchorId.current = row.id;
    return;
  }

  // The browser would select the text of the range, and a copy would then take that text in place of the rows.
  event.preventDefault();
  getSelection()?.removeAllRanges();
  target.closest<HTMLElement>('input, [data-field]')?.focus();
  selectRange(selection, row, selectableRows);
}

/**
 * Returns the cells of a row, and reuses them until something that they show changes. A page can have thousands of
 * cells, so a key press or a finished write must render only the cells of the affected row.
 */
function useMemoizedCells(grid: Grid, row: ApiRow) {
  const { space, address, columns, cursor } = grid;
  const cursorInRow = cursor.rowId === row.id ? `${cursor.fieldName} ${cursor.mode}` : null;
  const cellDependencies = columns.flatMap((field) => {
    const state = readCellState({ space, row, field });
    return [field, state.edit, state.problem];
  });

  return useMemo(
    () => columns.map((field) => <Cell key={field.name} grid={grid} row={row} field={field} />),
    [row, formatConsoleAddress(address), cursorInRow, ...cellDependencies],
  );
}

interface CheckboxProps {
  readonly label: string;
  readonly rows: readonly ApiRow[];
  readonly selection: RowSelection;
  readonly tabIndex?: number;
}

/** A checkbox that selects or deselects all of `rows`. It is indeterminate while only some are selected. */
export function SelectionCheckbox({ label, rows, selection, tabIndex = 0 }: CheckboxProps) {
  const selectedCount = rows.filter((row) => includesRow(selection.rows, row)).length;
  return (
    <input
      type="checkbox"
      aria-label={label}
      tabIndex={tabIndex}
      checked={selectedCount > 0 && selectedCount === rows.length}
      indeterminate={selectedCount > 0 && selectedCount < rows.length}
      onClick={(event) => {
        // The press of the mouse button has already selected a range.
        const isRangeEnd =
          event.shiftKey && event.detail > 0 && event.currentTarget.closest('tbody') !== null;
        if (isRangeEnd) event.preventDefault();
      }}
      onChange={() => toggleRows(selection, rows)}
    />
  );
}
