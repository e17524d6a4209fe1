import { useEffect, useState } from 'preact/hooks';
import { wordsOf } from '../../spaces.js';
import { watchCluster } from '../api/live.js';
import { initialLiveState } from '../state/live-state.js';
import { describeChange } from '../state/messages.js';
import { DataView } from './data-view.js';
import { Header } from './header.js';
import { useAbilities, useToken } from './hooks.js';
import { lazy } from './lazy.js';
import { useAddress } from './navigation.js';
import { focusData } from './sidebar.js';
import { currentCell } from './table/grid-focus.js';
import { UnsavedSpaces } from './table/unsaved-cells.js';
import { TokenForm } from './token-form.js';

const ClusterView = lazy(async () => (await import('./cluster/cluster-view.js')).ClusterView);

/** The key drops all loaded data when the token changes: the next user can have fewer permissions. */
export function App() {
  const { token, rejection } = useToken();
  return rejection === null ? (
    <Console key={token} />
  ) : (
    <TokenForm rejectedToken={token} rejection={rejection} />
  );
}

function skipToData(): void {
  const cell = currentCell();
  if (cell === null) focusData();
  else cell.focus();
}

function Console() {
  const [live, setLive] = useState(initialLiveState);
  const [announcement, announce] = useState('');
  useEffect(() => {
    const unmounted = new AbortController();
    void watchCluster((changes) => setLive((before) => ({ ...before, ...changes })), unmounted.signal);
    return () => unmounted.abort();
  }, []);
  const abilities = useAbilities();
  const [space, ...others] = abilities?.spaces ?? [];
  const address = useAddress();
  const isCluster = address.view === 'cluster';

  const lastChange = live.snapshot?.history.at(-1);
  useEffect(() => {
    if (lastChange !== undefined) announce(describeChange(lastChange));
  }, [lastChange?.shard, lastChange?.kind, lastChange?.term, lastChange?.via]);

  return (
    <>
      {!isCluster && space !== undefined && (
        <button type="button" class="skip primary" onClick={skipToData}>
          Skip to {others.length === 0 ? wordsOf(space.many) : 'data'}
        </button>
      )}
      <Header live={live} address={address} />
      <main>
        <UnsavedSpaces spaces={abilities?.spaces ?? []} address={address} />
        {isCluster ? (
          <ClusterView live={live} abilities={abilities} onAnnounce={announce} />
        ) : space === undefined ? (
          abilities !== null && <p class="panel muted">There is no space that you can read.</p>
        ) : (
          <DataView spaces={[space, ...others]} address={address} live={live} />
        )}
      </main>
      <p class="visually-hidden" role="status" aria-live="polite">
        {announcement}
      </p>
    </>
  );
}
