import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { titleOf, wordsOf, type SpaceDescription } from '../../../spaces.js';
import type { Written } from '../../graphql/records.js';
import { type Address, formatAddress, inSpace } from '../../state/address.js';
import { formatCount } from '../../state/format.js';
import type { LiveState } from '../../state/live-state.js';
import { Button } from '../button.js';
import { Choice } from '../choice.js';
import { FileActions } from '../files/file-actions.js';
import { lazy } from '../lazy.js';
import { closeDialog, navigate, useAddress } from '../navigation.js';
import { FeedStatus } from './feed-status.js';
import { OpenRow } from './open-row.js';
import { RecordList } from './record-list.js';
import { RemoveDialog } from './remove-dialog.js';
import { useRecords } from './use-records.js';
import { useSelection } from './use-selection.js';

const RowPage = lazy(async () => (await import('../row/row-page.js')).RowPage);

interface Props {
  /** At least one. */
  readonly spaces: readonly [SpaceDescription, ...SpaceDescription[]];
  readonly live: LiveState;
}

/** The rows of one space at a time. */
export function RecordsPanel({ spaces, live }: Props) {
  const chosen = useAddress();
  const space = spaces.find(({ many }) => many === chosen.space) ?? spaces[0];
  // The filter and the open row of an unknown space must not be applied to another one.
  const address = chosen.space === space.many ? chosen : inSpace(chosen, space.many);
  const [status, setStatus] = useState('');
  useLayoutEffect(() => {
    if (address === chosen) return;
    if (chosen.space !== '') setStatus(`The space ${chosen.space} does not exist, or needs a permission.`);
    navigate(address, 'same');
  }, [chosen.space, space.many]);

  const [bookmark, setBookmark] = useState<string | null>(null);
  const [reloads, setReloads] = useState(0);
  const reload = () => setReloads((before) => before + 1);
  const records = useRecords({ spaces, space, address, bookmark, revision: reloads }, useRestarts(live));
  const selection = useSelection(address, records.page?.nodes ?? []);
  const isRemoving = selection.removing.length > 0;
  const close = isRemoving ? () => selection.setRemoving([]) : closeDialog;

  function finish(message: string, written?: Written): void {
    if (written !== undefined) setBookmark(written.bookmark);
    setStatus(message);
    selection.select([]);
    reload();
    close();
  }

  const isOpen = canOpen(space, address);
  // Screen readers announce the next status only if it is a change.
  useLayoutEffect(() => {
    if (isOpen || isRemoving) setStatus('');
  }, [isOpen, isRemoving]);
  // A link to certain rows opens at these rows, once they and the cluster above them have their height.
  const mustScroll = useRef(formatAddress(address) !== formatAddress(inSpace(address, space.many)));
  useLayoutEffect(() => {
    if (!mustScroll.current || records.isLoading || live.link === 'connecting') return;
    mustScroll.current = false;
    document.getElementById('records-title')?.closest('section')?.scrollIntoView();
  });

  return (
    <section class="panel data" aria-labelledby="records-title">
      {spaces.length > 1 && (
        <fieldset class="source spaces">
          <legend>Show</legend>
          <div class="choices">
            {spaces.map(({ many }) => (
              <Choice
                key={many}
                name="space"
                label={titleOf(many)}
                chosen={many === space.many}
                onChoose={() => navigate(inSpace(address, many))}
              />
            ))}
          </div>
        </fieldset>
      )}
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
          {records.page?.totalCount !== undefined && countOf(space, records.page.totalCount)}
        </span>
        <FeedStatus live={live} records={records} />
        <p class="muted success" role="status">
          {status}
        </p>
        {space.isReadOnly && <span class="muted">Read-only</span>}
        <FileActions
          spaces={spaces}
          space={space}
          address={address}
          onFinish={(message) => {
            setStatus(message);
            reload();
          }}
        />
        {space.can.add && (
          <Button kind="primary" onPress={() => navigate({ edit: 'new' })}>
            Add {wordsOf(space.one)}
          </Button>
        )}
      </div>
      {address.row !== '' ? (
        <RowPage spaces={spaces} space={space} address={address} live={live} />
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
    </section>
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
