import { useEffect, useState } from 'preact/hooks';
import { wordsOf } from '../../spaces.js';
import { watchCluster } from '../api/live.js';
import { initialLiveState, type LiveState, ofShard } from '../state/live-state.js';
import { describeChange } from '../state/messages.js';
import { LeadershipPanel } from './cluster/leadership-panel.js';
import { ShardsPanel } from './cluster/shards-panel.js';
import { TopologyPanel } from './cluster/topology-panel.js';
import { Header } from './header.js';
import { useAbilities, useToken } from './hooks.js';
import { RecordsPanel } from './records/records-panel.js';
import { TokenForm } from './token-form.js';

/** The key drops all loaded data when the token changes: the next user can have fewer permissions. */
export function App() {
  const { token, rejection } = useToken();
  return rejection === null ? (
    <Console key={token} />
  ) : (
    <TokenForm rejectedToken={token} rejection={rejection} />
  );
}

interface ClusterProps {
  readonly live: LiveState;
  readonly canManage: boolean;
  readonly onAnnounce: (message: string) => void;
}

/** All shards at a glance, and one replica set in detail. */
function ClusterPanels({ live, ...rest }: ClusterProps) {
  const [chosen, choose] = useState<string | null>(null);
  const shown = ofShard(live, chosen);
  const shard = shown.snapshot?.topology.shard;
  const allNodes = live.snapshot?.topologies.flatMap(({ nodes }) => nodes) ?? [];
  return (
    <>
      {shard != null && <ShardsPanel live={live} chosen={shard} onChoose={choose} />}
      <TopologyPanel key={shard ?? ''} live={shown} allNodes={allNodes} {...rest} />
      <LeadershipPanel live={shown} />
    </>
  );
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

  const lastChange = live.snapshot?.history.at(-1);
  useEffect(() => {
    if (lastChange !== undefined) announce(describeChange(lastChange));
  }, [lastChange?.shard, lastChange?.kind, lastChange?.term]);

  return (
    <>
      {space !== undefined && (
        <button
          type="button"
          class="skip primary"
          onClick={() => document.getElementById('records-title')?.focus()}
        >
          Skip to {others.length === 0 ? wordsOf(space.many) : 'data'}
        </button>
      )}
      <Header live={live} />
      <main>
        <ClusterPanels live={live} canManage={abilities?.canManage === true} onAnnounce={announce} />
        {space !== undefined && <RecordsPanel spaces={[space, ...others]} live={live} />}
        {abilities?.spaces.length === 0 && (
          <p class="panel data muted">There is no space that you can read.</p>
        )}
      </main>
      <p class="visually-hidden" role="status" aria-live="polite">
        {announcement}
      </p>
    </>
  );
}
