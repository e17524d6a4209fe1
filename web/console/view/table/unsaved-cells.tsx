import { useLayoutEffect } from 'preact/hooks';
import { camelCaseToWords, camelCaseToTitle, type SpaceDescription } from '../../../spaces.js';
import type { ApiRow } from '../../graphql/records.js';
import { formatConsoleAddress, buildSpaceAddress, escapeRowId } from '../../state/address.js';
import { formatCountWithNoun } from '../../state/format.js';
import type { LiveState } from '../../state/live-state.js';
import type { MarkedRow } from '../../state/marked-rows.js';
import { truncateEnd } from '../../state/messages.js';
import { Button } from '../button.js';
import { PendingNotice } from '../pending-notice.js';
import { discardCellEdit, retryCellEdit, stopCellWrites, useCellEdits } from './cell-edits.js';
import { focusCell } from './grid-focus.js';
import { formatCellName, type Grid } from './grid.js';
import { listRetryableEdits, listStalledEdits, listUnsavedEdits, type UnsavedEdit } from './unsaved-edits.js';

/*
 * Notices about table cells whose edits are not saved. Cells are saved in the background, so when a write fails, the user may already be
 * further down, on another page, or in another space. An edit is stalled if it waits for the user: its write has failed, or was never
 * sent.
 */

interface Props extends Pick<Grid, 'space' | 'address' | 'columns'> {
  /** The rows that the table shows. */
  readonly rows: readonly MarkedRow[];
  readonly live: LiveState;
}

/** Shows how many edits of a space are stalled or being saved, and offers to send the stalled edits again. */
export function UnsavedCount({ space, rows, live }: Pick<Props, 'space' | 'rows' | 'live'>) {
  const visibleRows = rows.map(({ row }) => row);
  const retryableEdits = listRetryableEdits(space, visibleRows);
  const stalledEdits = listStalledEdits(space);
  const stalledCount = stalledEdits.length;
  const savingCount = listUnsavedEdits(space).length - stalledCount;

  // If the response to a write was lost, the edit is left behind although the row already has its value. Such edits are discarded.
  useLayoutEffect(() => {
    for (const { cell, isAlreadyStored } of retryableEdits) {
      if (isAlreadyStored) discardCellEdit(cell);
    }
  });

  function saveAll(): void {
    // The pressed button is about to disappear, so the focus must move.
    focusFirstStalledEdit();
    for (const { cell, edit } of retryableEdits) retryCellEdit(cell, edit);
  }

  return (
    <>
      {stalledCount > 0 && (
        <Button kind="small danger" onPress={focusFirstStalledEdit}>
          {formatCountWithNoun(stalledCount, 'cell')} not saved
        </Button>
      )}
      {retryableEdits.length > 0 && (
        <Button kind="small" onPress={saveAll}>
          Save all
        </Button>
      )}
      <NewestProblem space={space} edits={stalledEdits} rows={visibleRows} />
      {savingCount > 0 && (
        <PendingNotice
          live={live}
          action={`Saving ${formatCountWithNoun(savingCount, 'cell')}`}
          onStop={stopCellWrites}
        />
      )}
    </>
  );
}

interface NewestProblemProps extends Pick<Props, 'space'> {
  readonly edits: readonly UnsavedEdit[];
  readonly rows: readonly ApiRow[];
}

/** Says why the last refused cell of this page was refused. The cell shows its message only while it has the focus, which has moved on. */
function NewestProblem({ space, edits, rows }: NewestProblemProps) {
  const edit = edits.findLast(({ rowId }) => rows.some(({ id }) => id === rowId));
  const row = rows.find(({ id }) => id === edit?.rowId);
  const field = space.fields.find(({ name }) => name === edit?.fieldName);
  if (edit === undefined || row === undefined || field === undefined) return null;

  return (
    <span class="list-message failed">
      {formatCellName({ space, row, field })}: {edit.problem}
    </span>
  );
}

/** Focuses the first failed cell of the table, or else the first link of `UnsavedElsewhere`. */
function focusFirstStalledEdit(): void {
  const failedCell = document.querySelector<HTMLElement>('[data-state=failed]');
  if (failedCell === null) document.querySelector<HTMLElement>('.unsaved a')?.focus();
  else focusCell(failedCell);
}

/** Lists the stalled edits whose cells the table does not show: they are on another page, or in a hidden column. */
export function UnsavedElsewhere({ space, address, columns, rows }: Omit<Props, 'live'>) {
  function isOutOfSight({ rowId, fieldName }: UnsavedEdit): boolean {
    const isRowVisible = rows.some(({ row }) => row.id === rowId);
    const isColumnVisible = columns.some(({ name }) => name === fieldName);
    return !isRowVisible || !isColumnVisible;
  }

  /** Returns the link to a table with only this row and this column. */
  function buildLinkToCell(rowId: string, fieldName: string): string {
    return formatConsoleAddress({
      ...buildSpaceAddress(address, space.many),
      id: escapeRowId(rowId),
      columns: fieldName,
    });
  }

  const hiddenEdits = listStalledEdits(space).filter(isOutOfSight);
  return (
    <>
      {hiddenEdits.map(({ rowId, fieldName, edit, problem, discard }) => (
        <p key={`${fieldName} ${rowId}`} class="problem unsaved" role="alert">
          <a href={buildLinkToCell(rowId, fieldName)}>
            {camelCaseToTitle(fieldName)} of {camelCaseToWords(space.one)} {rowId}
          </a>
          , “{truncateEnd(edit.text)}”: {problem}
          <Button kind="small" onPress={discard}>
            Discard
          </Button>
        </p>
      ))}
    </>
  );
}

interface UnsavedSpacesProps extends Pick<Props, 'address'> {
  readonly spaces: readonly SpaceDescription[];
}

/** Links to each space that has stalled edits, unless the table of that space is open. */
export function UnsavedSpaces({ spaces, address }: UnsavedSpacesProps) {
  // Renders again when a write ends.
  useCellEdits();
  const isAnyTableOpen = address.view === 'data' && address.row === '' && address.groups === '';

  return (
    <>
      {spaces.map((space) => {
        const stalledCount = listStalledEdits(space).length;
        const isTableOpen = isAnyTableOpen && space.many === address.space;
        if (stalledCount === 0 || isTableOpen) return null;
        return (
          <p key={space.many} class="problem" role="alert">
            {formatCountWithNoun(stalledCount, 'cell')} not saved in{' '}
            <a href={formatConsoleAddress(buildSpaceAddress(address, space.many))}>
              {camelCaseToTitle(space.many)}
            </a>
          </p>
        );
      })}
    </>
  );
}
