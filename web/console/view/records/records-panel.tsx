import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { titleOf, wordsOf, type SpaceDescription } from '../../../spaces.js';
import type { Written } from '../../graphql/records.js';
import { type Address, formatAddress, newList, toAddress, ungrouped } from '../../state/address.js';
import { formatCount } from '../../state/format.js';
import type { LiveState } from '../../state/live-state.js';
import { Button } from '../button.js';
import { FileActions } from '../import-export/file-actions.js';
import { lazy } from '../lazy.js';
import { closeDialog, navigate } from '../navigation.js';
import { Tabs } from '../tabs.js';
import { FeedStatus } from './feed-status.js';
import { RecordList } from './record-list.js';
import { useRecords } from './use-records.js';
import { useSelection } from './use-selection.js';

const OpenRow = lazy(async () => (await import('./open-row.js')).OpenRow);
const RemoveDialog = lazy(async () => (await import('./remove-dialog.js')).RemoveDialog);
const RowPage = lazy(async () => (await import('../row/row-page.js')).RowPage);
const GroupsPanel = lazy(async () => (await import('../overview/groups-panel.js')).GroupsPanel);

interface Props {
  readonly spaces: readonly SpaceDescription[];
  readonly space: SpaceDescription;
  readonly address: Address;
  readonly live: LiveState;
  /** What has just happened. */
  readonly status: ComponentChildren;
  readonly setStatus: (message: ComponentChildren) => void;
}

/** The rows of one space. */
export function RecordsPanel({ spaces, space, address, live, status, setStatus }: Props) {
  const [reloads, setReloads] = useState(0);
  const reload = () => setReloads((before) => before + 1);
  const isList = address.row === '';
  const isGrouped = isList && address.groups !== '';
  const listed = isGrouped ? { ...address, ...ungrouped } : address;
  const records = useRecords({ spaces, space, address: listed, revision: reloads }, useRestarts(live));
  const selection = useSelection(address, records.page?.nodes ?? []);
  const isRemoving = selection.removing.length > 0;
  const close = isRemoving ? () => selection.setRemoving([]) : closeDialog;

  function finish(message: string, written?: Written): void {
    // A new row is often on another page.
    const row = address.edit === 'new' && written?.row && toAddress(written.row.id);
    setStatus(row ? <a href={formatAddress({ ...address, edit: '', row })}>{message}</a> : message);
    selection.select([]);
    reload();
    close();
  }

  const isOpen = canOpen(space, address);
  // Screen readers announce the next status only if it is a change.
  useLayoutEffect(() => {
    if (isOpen || isRemoving) setStatus('');
  }, [isOpen, isRemoving]);

  return (
    <>
      <div class="title-row">
        <h2 id="records-title" tabIndex={-1}>
          {titleOf(space.many)}
        </h2>
        <span
          class="muted count"
          role="status"
          aria-live={records.isUpdate ? 'off' : 'polite'}
          data-testid="count"
        >
          {isList && records.page?.totalCount !== undefined && countOf(space, records.page.totalCount)}
        </span>
        {isList && !isGrouped && <FeedStatus live={live} records={records} />}
        <p class="muted success" role="status">
          {status}
        </p>
        {space.isReadOnly && <span class="muted">Read-only</span>}
        {isList && (
          <Tabs
            label="Show"
            tabs={[
              { name: 'Rows', to: listed, isCurrent: !isGrouped },
              {
                name: 'Groups',
                to: { ...address, ...newList, groups: address.groups || '*' },
                isCurrent: isGrouped,
              },
            ]}
          />
        )}
        {isList && (
          <FileActions
            spaces={spaces}
            space={space}
            address={address}
            onFinish={(message) => {
              setStatus(message);
              reload();
            }}
          />
        )}
        {space.can.add && (
          <Button kind="primary" onPress={() => navigate({ edit: 'new' })}>
            Add {wordsOf(space.one)}
          </Button>
        )}
      </div>
      {!isList ? (
        <RowPage spaces={spaces} space={space} address={address} live={live} />
      ) : isGrouped ? (
        <GroupsPanel
          key={space.many}
          spaces={spaces}
          space={space}
          address={address}
          records={records}
          live={live}
          revision={reloads}
          onReload={reload}
        />
      ) : (
        <RecordList
          spaces={spaces}
          selection={selection}
          space={space}
          address={address}
          records={records}
          live={live}
          onReload={reload}
        />
      )}
      {isRemoving && (
        <RemoveDialog
          space={space}
          rows={selection.removing}
          live={live}
          onFinish={finish}
          onCancel={close}
        />
      )}
      {isOpen && (
        <OpenRow
          key={`${space.many} ${address.edit} ${address.remove}`}
          space={space}
          address={address}
          records={records}
          live={live}
          onFinish={finish}
        />
      )}
    </>
  );
}

/** True if the address names a dialog that the user can submit. */
function canOpen({ can }: SpaceDescription, { edit, remove }: Address): boolean {
  if (edit === '') return remove !== '' && can.remove;
  return edit === 'new' ? can.add : can.update;
}

/** Counts elections and reconnects, after which another node can answer, and each time that the tab is hidden or shown. */
function useRestarts({ link, snapshot }: LiveState): number {
  const [restarts, setRestarts] = useState(0);
  const restart = () => setRestarts((before) => before + 1);
  useEffect(() => {
    document.addEventListener('visibilitychange', restart);
    return () => document.removeEventListener('visibilitychange', restart);
  }, []);
  const leaders =
    link === 'live' ? snapshot?.topologies.flatMap(({ leader }) => leader?.name ?? []).join() : '';
  const isFirst = useRef(true);
  useEffect(() => {
    if (leaders !== '' && !isFirst.current) restart();
    if (link !== 'connecting') isFirst.current = false;
  }, [leaders, link]);
  return restarts;
}

const countOf = ({ one, many }: SpaceDescription, count: number): string =>
  `${formatCount(count)} ${wordsOf(count === 1 ? one : many)}`;
