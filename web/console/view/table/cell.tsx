import { useLayoutEffect, useRef } from 'preact/hooks';
import type { FieldDescription } from '../../../spaces.js';
import type { ApiRow } from '../../graphql/records.js';
import { canChangeValue } from '../../state/allowed-values.js';
import { formatUntruncatedValue } from '../../state/copied-text.js';
import { formatValue } from '../../state/values.js';
import { CellEditor } from './cell-editor.js';
import { type CellState, discardCellEdit, readCellState, saveCell } from './cell-edits.js';
import { placeCellPopup } from './cell-popup.js';
import { CellValue } from './cell-value.js';
import { findCurrentCell, moveCellFocus } from './grid-focus.js';
import { beginCellEdit, explainReadOnlyCell } from './grid-keys.js';
import type { Grid } from './grid.js';
import { getColumnClass } from './pinned-columns.js';

interface Props {
  readonly grid: Grid;
  readonly row: ApiRow;
  readonly field: FieldDescription;
}

/** The maximum number of characters in a tooltip. The editor and the page of the row show the whole text. */
const maxTooltipLength = 1_000;

/** A cell of the editable table. It shows the stored value or the user's unsaved edit, and holds the editor while that is open. */
export function Cell({ grid, row, field }: Props) {
  const { space, cursor } = grid;
  const cell = { space, row, field };
  const state = readCellState(cell);
  const { edit, problem } = state;

  const hasCursor = cursor.rowId === row.id && cursor.fieldName === field.name;
  const mode = hasCursor ? cursor.mode : null;
  // The editor starts with the current text (`amend`), or empty (`replace`).
  const isEditing = mode === 'amend' || mode === 'replace';
  // After an edit at the edge of the table, the focus cannot move on. The cell is then locked, so that more typing does not overwrite it.
  const isLocked = mode === 'locked';
  const fixedReason = mode === 'fixed' ? explainReadOnlyCell(cell) : null;
  const tabIndex = hasCursor ? 0 : -1;

  const text = edit?.text ?? formatValue(row, field);
  // `space.label` is the field that names a row, such as `title`.
  const isRowHeader = field.name === space.label;
  const Tag = isRowHeader ? 'th' : 'td';

  /** Makes this cell the current cell of the table (the cursor). Also closes the editor, and unlocks the cell. */
  const moveCursorHere = () => grid.moveCursor(row.id, field.name);

  // A tap moves the focus before its `click` event, so the earlier focus is noted when the finger comes down.
  const isSecondTap = useRef(false);

  function handleClick({ target }: MouseEvent): void {
    const isOnControl = target instanceof Element && target.closest('a, button') !== null;
    if (isSecondTap.current && !isOnControl && !isEditing) beginCellEdit(grid, cell, 'amend');
    else if (isLocked) moveCursorHere();
  }

  /** Only a refused or truncated cell has a tooltip. The style sheet shows its text while the cell has the focus, too. */
  function updateTooltip(element: HTMLElement): void {
    const isTruncated = isValueOverflowing(element) || text.endsWith('…');
    if (problem !== null) element.title = problem;
    else if (isTruncated) element.title = shortenForTooltip(edit?.text ?? formatUntruncatedValue(row, field));
    else element.removeAttribute('title');
    placeCellPopup(element);
  }

  // The value or the problem of a cell can change while the cell has the focus.
  useLayoutEffect(() => {
    const element = hasCursor ? findCurrentCell() : null;
    if (element?.matches(':focus-within') === true) updateTooltip(element);
  }, [text, problem]);

  return (
    <Tag
      scope={isRowHeader ? 'row' : undefined}
      class={getColumnClass(grid, field)}
      tabIndex={tabIndex}
      aria-readonly={!canChangeValue(field, row)}
      aria-invalid={problem === null ? undefined : true}
      data-field={field.name}
      data-state={getSaveStatus(state)}
      onFocus={(event) => {
        updateTooltip(event.currentTarget);
        moveCursorHere();
      }}
      onPointerDown={({ pointerType, currentTarget }) => {
        isSecondTap.current = pointerType !== 'mouse' && currentTarget === document.activeElement;
      }}
      onClick={handleClick}
      onPointerEnter={(event) => updateTooltip(event.currentTarget)}
      onDblClick={() => {
        if (!isEditing) beginCellEdit(grid, cell, 'amend');
      }}
    >
      {edit === null ? (
        <CellValue grid={grid} row={row} field={field} tabIndex={tabIndex} />
      ) : (
        <span class="value">{text}</span>
      )}
      {isEditing && (
        <CellEditor
          cell={cell}
          isReplacing={mode === 'replace'}
          onClose={moveCursorHere}
          onReachEdge={() => grid.setCellMode(cell, 'locked')}
        />
      )}
      {isLocked && (
        <p class="cell-edge" role="status">
          Last cell. F2 edits it.
        </p>
      )}
      {fixedReason !== null && (
        <p class="cell-edge reason" role="status">
          {fixedReason}
        </p>
      )}
      {edit !== null && problem !== null && (
        <p class="cell-problem">
          <span role="alert">{problem}</span>{' '}
          <CellButton
            label="Save again"
            tabIndex={tabIndex}
            onPress={() => saveCell(cell, edit.text, state)}
          />{' '}
          <CellButton label="Discard" tabIndex={tabIndex} onPress={() => discardCellEdit(cell)} />
        </p>
      )}
    </Tag>
  );
}

interface CellButtonProps {
  readonly label: string;
  readonly tabIndex: number;
  readonly onPress: () => void;
}

/** A button that disappears when it is pressed, and therefore first moves the focus to its cell. */
function CellButton({ label, tabIndex, onPress }: CellButtonProps) {
  return (
    <button
      type="button"
      class="small"
      tabIndex={tabIndex}
      onClick={({ currentTarget }) => {
        moveCellFocus(currentTarget, 'sameCell');
        onPress();
      }}
    >
      {label}
    </button>
  );
}

/** Returns undefined if the cell has no unsaved edit. */
function getSaveStatus({ edit, problem }: CellState): 'saving' | 'failed' | undefined {
  if (edit === null) return undefined;
  return problem === null ? 'saving' : 'failed';
}

function isValueOverflowing(cellElement: HTMLElement): boolean {
  const valueElement = cellElement.firstElementChild;
  return valueElement !== null && valueElement.scrollWidth > valueElement.clientWidth;
}

function shortenForTooltip(text: string): string {
  return text.length > maxTooltipLength ? `${text.slice(0, maxTooltipLength)}…` : text;
}
