import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { camelCaseToTitle, camelCaseToWords, type SpaceDescription } from '../../../spaces.js';
import type { WritePayload } from '../../graphql/records.js';
import { type ConsoleAddress, formatConsoleAddress, escapeRowId, ungrouped } from '../../state/address.js';
import { formatCount } from '../../state/format.js';
import type { LiveState } from '../../state/live-state.js';
import { updateAddress } from '../../state/outdated-address.js';
import { lazy } from '../lazy.js';
import { closeDialog } from '../navigation.js';
import { recordDialogWrite } from '../table/undo-steps.js';
import { getVisibleColumns, useColumnsInAddress } from '../table/columns.js';
import { RecordList } from './record-list.js';
import { noActivity, StatusLine, type ViewActivity } from './status-line.js';
import { AddButton, Toolbar } from './toolbar.js';
import { useLinkNotice } from './use-link-notice.js';
import { type RecordsState, useRecords } from './use-records.js';
import { useRestartCount } from './use-restart-count.js';
import { useSelection } from './use-selection.js';

const RowDialogLoader = lazy(async () => (await import('./row-dialog-loader.js')).RowDialogLoader);
const RemoveDialog = lazy(async () => (await import('./remove-dialog.js')).RemoveDialog);
const RowPage = lazy(async () => (await import('../row/row-page.js')).RowPage);
const GroupsPanel = lazy(async () => (await import('../overview/groups-panel.js')).GroupsPanel);

interface Props {
  /** All spaces that the user may read. */
  readonly spaces: readonly SpaceDescription[];
  readonly space: SpaceDescription;
  /** The parsed URL fragment, which chooses the view and the open dialog. A part that is not set is ''. */
  readonly address: ConsoleAddress;
  readonly live: LiveState;
  /** The message about the user's last action, such as "Ada was added". */
  readonly status: ComponentChildren;
  readonly setStatus: (message: ComponentChildren) => void;
}

/** Shows the data of one space as a list, as groups or as a single row, and the dialogs that change rows. */
export function RecordsPanel(props: Props) {
  const { spaces, space, live, status, setStatus } = props;
  const updated = updateAddress(props);
  const { address } = updated;
  const [reloadCount, setReloadCount] = useState(0);
  const reload = () => setReloadCount((count) => count + 1);
  // Grows when the live updates must restart, such as after an election.
  const restartCount = useRestartCount(live);
  const columns = getVisibleColumns(space, address);
  useColumnsInAddress(space, address);
  const derived = columns.filter((column) => space.derived.includes(column));
  // The list is also loaded behind the groups, which take their filter from it. A new `revision` reloads the list.
  const listRequest = { spaces, space, address: removeGrouping(address), derived, revision: reloadCount };
  const records = useRecords(listRequest, restartCount);
  const linkNotice = useLinkNotice(props.address, updated, records.error);
  // An action must not affect rows that the present filter excludes.
  const matchingRows = records.hasFormerFilter ? [] : (records.page?.nodes ?? []);
  const selection = useSelection(address, matchingRows);

  const totalCount = records.page?.totalCount;
  const view = chooseView(address);
  const [activity, setActivity] = useState(noActivity);

  // The dialog for one row is part of the URL. The dialog that removes the checked rows is local state.
  const isRowDialogOpen = requestsPermittedDialog(address, space);
  const isRemovingSelection = selection.rowsToRemove.length > 0;
  const closeSelectionDialog = () => selection.setRowsToRemove([]);

  function finishDialog(message: string, written?: WritePayload): void {
    setStatus(linkMessageToRow(message, { space, address, written }));
    recordDialogWrite(space);
    selection.select([]);
    reload();
    if (isRemovingSelection) closeSelectionDialog();
    else closeDialog();
  }

  // Opening a dialog clears the status, because screen readers would not announce the same message twice.
  useLayoutEffect(() => {
    if (isRowDialogOpen || isRemovingSelection) setStatus('');
  }, [isRowDialogOpen, isRemovingSelection]);

  function renderView() {
    const viewProps = { spaces, space, address };
    if (view === 'row')
      return <RowPage {...viewProps} restartCount={restartCount} onActivity={setActivity} />;
    if (view === 'groups') {
      return (
        <GroupsPanel
          key={space.many}
          {...viewProps}
          records={records}
          revision={reloadCount}
          restartCount={restartCount}
          onReload={reload}
          onActivity={setActivity}
        />
      );
    }
    return (
      <RecordList
        {...viewProps}
        live={live}
        records={records}
        selection={selection}
        setStatus={setStatus}
        onReload={reload}
      />
    );
  }

  return (
    <>
      <div class="title-row">
        <h2 id="records-title" tabIndex={-1}>
          {camelCaseToTitle(space.many)}
        </h2>
        <StatusLine
          address={address}
          live={live}
          list={chooseFeed(view, records, activity)}
          activity={activity}
          status={status}
        >
          <span
            class="muted count"
            role="status"
            // Screen readers announce the count after an action of the user, but not after each live update.
            aria-live={records.isUpdate ? 'off' : 'polite'}
            data-testid="count"
          >
            {view !== 'row' && totalCount !== undefined && formatRowCount(space, totalCount)}
          </span>
          {space.isReadOnly && <span class="muted">Read-only</span>}
        </StatusLine>
        {view === 'row' && <AddButton space={space} />}
      </div>
      {view !== 'row' && (
        // The key closes an open dialog when the user goes to another space.
        <Toolbar
          key={`toolbar ${space.many}`}
          spaces={spaces}
          space={space}
          address={address}
          page={records.page}
          setStatus={setStatus}
          onReload={reload}
        />
      )}
      {linkNotice !== null && (
        <p class="notice outdated-link" role="alert">
          {linkNotice}
        </p>
      )}
      {renderView()}
      {isRemovingSelection && (
        <RemoveDialog
          space={space}
          rows={selection.rowsToRemove}
          live={live}
          onFinish={finishDialog}
          onCancel={closeSelectionDialog}
        />
      )}
      {isRowDialogOpen && (
        <RowDialogLoader
          key={`${space.many} ${address.edit} ${address.remove}`}
          space={space}
          address={address}
          records={records}
          live={live}
          onFinish={finishDialog}
        />
      )}
    </>
  );
}

type View = 'row' | 'groups' | 'list';

/** Returns the state that the status line reports. The groups are live only if the list is too, because the list supplies their heading. */
function chooseFeed(view: View, records: RecordsState, activity: ViewActivity): RecordsState | null {
  if (view === 'row') return null;
  if (view === 'list') return records;
  const interruption = activity.interruption ?? records.interruption;
  return { ...records, rows: [], isLoading: activity.isLoading, interruption };
}

function chooseView(address: ConsoleAddress): View {
  if (address.row !== '') return 'row';
  return address.groups === '' ? 'list' : 'groups';
}

/** If the address shows groups, returns the address of the list with the same filter. Returns any other address as it is. */
function removeGrouping(address: ConsoleAddress): ConsoleAddress {
  return chooseView(address) === 'groups' ? { ...address, ...ungrouped } : address;
}

/** True if the address asks to add, edit or remove a row, and the user has the permission for that. */
function requestsPermittedDialog(address: ConsoleAddress, space: SpaceDescription): boolean {
  if (address.edit === 'new') return space.can.add;
  if (address.edit !== '') return space.can.update;
  return address.remove !== '' && space.can.remove;
}

/**
 * Makes the message a link to the page of the written row. A saved row is often on another page of the list, and the history of a removed
 * row can put that row back.
 */
function linkMessageToRow(
  message: string,
  {
    space,
    address,
    written,
  }: Pick<Props, 'space' | 'address'> & { readonly written: WritePayload | undefined },
): ComponentChildren {
  const isRemoval = address.edit === '';
  if (!written?.row || (isRemoval && space.history === undefined)) return message;
  const link = formatConsoleAddress({ ...address, edit: '', remove: '', row: escapeRowId(written.row.id) });
  return <a href={link}>{message}</a>;
}

function formatRowCount(space: SpaceDescription, count: number): string {
  const noun = camelCaseToWords(count === 1 ? space.one : space.many);
  return `${formatCount(count)} ${noun}`;
}
