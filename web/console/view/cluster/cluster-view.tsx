import { useState } from 'preact/hooks';
import type { Abilities } from '../../../fetch-spaces.js';
import type { LiveState } from '../../state/live-state.js';
import { selectShardState } from '../../state/shard-state.js';
import '../../style/cluster.css';
import { LeadershipPanel } from './leadership-panel.js';
import { OperationsPanel } from './operations-panel.js';
import { ShardsPanel } from './shards-panel.js';
import { TopologyPanel } from './topology-panel.js';

interface Props {
  readonly live: LiveState;
  /** What the user may see and do. Null while it is loading. */
  readonly abilities: Abilities | null;
  /** Passes a message to screen readers. */
  readonly onAnnounce: (message: string) => void;
}

/** The Cluster view: a summary of all shards, and the replica set of the selected shard in detail. */
export function ClusterView({ live, abilities, onAnnounce }: Props) {
  // Null selects the first shard.
  const [selectedShard, selectShard] = useState<string | null>(null);
  const shardState = selectShardState(live, selectedShard);
  // The name is missing before the first snapshot, and in a cluster without sharding.
  const shardName = shardState.snapshot?.topology.shard;
  const allNodes = live.snapshot?.topologies.flatMap(({ nodes }) => nodes) ?? [];

  return (
    <div class="cluster-view">
      {shardName != null && <ShardsPanel live={live} selectedShard={shardName} onSelect={selectShard} />}
      <TopologyPanel
        key={shardName ?? ''}
        live={shardState}
        allNodes={allNodes}
        canManage={abilities?.canManage === true}
        onAnnounce={onAnnounce}
      />
      <LeadershipPanel live={shardState} />
      {abilities?.seesOperations && <OperationsPanel />}
    </div>
  );
}
