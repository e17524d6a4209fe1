import { useEffect, useLayoutEffect, useState } from 'preact/hooks';
import type { Abilities } from '../../fetch-spaces.js';
import { type SpaceDescription, camelCaseToWords } from '../../spaces.js';
import { askForSignIn } from '../../token-store.js';
import { usePageAccess, ViewAs } from '../../view-as.js';
import { watchWriteOutage } from '../../write-status.js';
import { watchCluster } from '../api/watch-cluster.js';
import type { ConsoleAddress } from '../state/address.js';
import { hasWritableLeaders, initialLiveState, type LiveState } from '../state/live-state.js';
import { describeChange } from '../state/messages.js';
import { Button } from './button.js';
import { DataView } from './data-view.js';
import { dropAbandonedVersions, dropDrafts } from './drafts.js';
import { ConsoleHeader, type ConsoleTab } from './header.js';
import { useAbilities, useToken } from './hooks.js';
import { lazy } from './lazy.js';
import { useAddress } from './navigation.js';
import { focusDataHeading } from './sidebar.js';
import { findCurrentCell } from './table/grid-focus.js';
import { UnsavedSpaces } from './table/unsaved-cells.js';

const ClusterView = lazy(async () => (await import('./cluster/cluster-view.js')).ClusterView);
const SignInPage = lazy(async () => (await import('./sign-in/sign-in-page.js')).SignInPage);
const TasksView = lazy(async () => (await import('./tasks/tasks-view.js')).TasksView);

/** The root component. Shows the web console, or the sign-in page if the gateway requires a new token. */
export function App() {
  const state = useToken();
  if (state.rejection !== null) return <SignInPage key={state.generation} state={state} />;

  // The key drops all loaded data when the user changes: the next user can have fewer permissions.
  return <Console key={state.generation} />;
}

function Console() {
  const live = useLiveClusterState();
  const abilities = useAbilities();
  // The address is the parsed URL fragment: the view, the filter, the open dialog and so on.
  const address = useAddress();

  // A form can be left without its own buttons: by Back, by a link, or while it is still loading.
  const isFormOpen = address.edit !== '';
  useLayoutEffect(() => {
    if (!isFormOpen) dropAbandonedVersions();
  }, [isFormOpen]);

  // Screen readers read the announcement aloud whenever it changes.
  const [announcement, announce] = useState('');
  // Announces each change of leadership once. Each snapshot has a new `lastChange` object, so the effect compares its properties.
  const lastChange = live.snapshot?.history.at(-1);
  useEffect(() => {
    if (lastChange !== undefined) announce(describeChange(lastChange));
  }, [lastChange?.shard, lastChange?.kind, lastChange?.term, lastChange?.via]);

  const spaces = abilities?.spaces ?? [];
  const seesTasks = abilities?.seesTasks === true;
  const tab = chooseTab(address, abilities);
  return (
    <>
      {tab === 'data' && <SkipButton spaces={spaces} />}
      <ConsoleHeader
        live={live}
        address={address}
        tab={tab}
        hasTasksTab={seesTasks}
        seesOperations={abilities?.seesOperations === true}
      />
      <main>
        <UnsavedSpaces spaces={spaces} address={address} />
        {tab === 'cluster' && <ClusterView live={live} abilities={abilities} onAnnounce={announce} />}
        {tab === 'tasks' && <TasksView />}
        {tab === 'data' && <ReadableData abilities={abilities} address={address} live={live} />}
      </main>
      <p class="visually-hidden" role="status" aria-live="polite">
        {announcement}
      </p>
    </>
  );
}

/** A link to the tasks leads to the data if the user may not see them. */
function chooseTab({ view }: ConsoleAddress, abilities: Abilities | null): ConsoleTab {
  if (view === 'tasks' && abilities?.seesTasks === true) return 'tasks';
  return view === 'cluster' ? 'cluster' : 'data';
}

/** Subscribes to the topology and the leadership history of the cluster, and to outages of writes, while the component is mounted. */
function useLiveClusterState(): LiveState {
  const [live, setLive] = useState(initialLiveState);
  useEffect(() => {
    const unmounted = new AbortController();
    let current = initialLiveState;
    function applyChanges(changes: Partial<LiveState>): void {
      current = { ...current, ...changes };
      setLive(current);
    }
    void watchCluster(applyChanges, unmounted.signal);
    void watchWriteOutage((writeOutage) => applyChanges({ writeOutage }), {
      signal: unmounted.signal,
      seesLeaders: () => hasWritableLeaders(current),
    });
    return () => unmounted.abort();
  }, []);
  return live;
}

/** Lets keyboard users jump past the header and the sidebar. */
function SkipButton({ spaces }: { spaces: readonly SpaceDescription[] }) {
  const [firstSpace] = spaces;
  if (firstSpace === undefined) return null;
  return (
    <button type="button" class="skip primary" onClick={skipToData}>
      Skip to {spaces.length === 1 ? camelCaseToWords(firstSpace.many) : 'data'}
    </button>
  );
}

function skipToData(): void {
  const cell = findCurrentCell();
  if (cell === null) focusDataHeading();
  else cell.focus();
}

interface ReadableDataProps {
  /** What the user may see and do. Null while it is loading. */
  readonly abilities: Abilities | null;
  readonly address: ConsoleAddress;
  readonly live: LiveState;
}

/** Shows the spaces that the user may read, or says that no space is readable. */
function ReadableData({ abilities, address, live }: ReadableDataProps) {
  if (abilities === null) return null;

  const [firstSpace, ...otherSpaces] = abilities.spaces;
  if (firstSpace === undefined) return <NoAccess />;
  return <DataView spaces={[firstSpace, ...otherSpaces]} address={address} live={live} />;
}

function NoAccess() {
  const access = usePageAccess();
  return (
    <div class="panel no-access">
      <p class="muted">There is no space that you can read.</p>
      <ViewAs invitation="Choose a user" onChange={dropDrafts} />
      {access?.hasViewAs === false && (
        <Button kind="primary" onPress={() => askForSignIn(null)}>
          Go to sign-in
        </Button>
      )}
    </div>
  );
}
