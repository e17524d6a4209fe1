import { useState } from 'preact/hooks';
import type { Abilities } from '../../../fetch-spaces.js';
import { type LiveState, ofShard } from '../../state/live-state.js';
import '../../style/cluster.css';
import { LeadershipPanel } from './leadership-panel.js';
import { OperationsPanel } from './operations-panel.js';
import { ShardsPanel } from './shards-panel.js';
import { TopologyPanel } from './topology-panel.js';

interface Props {
  readonly live: LiveState;
  readonly abilities: Abilities | null;
  readonly onAnnounce: (message: string) => void;
}

/** All shards at a glance, and one replica set in detail. */
export function ClusterView({ live, abilities, onAnnounce }: Props) {
  const [chosen, choose] = useState<string | null>(null);
  const shown = ofShard(live, chosen);
  const shard = shown.snapshot?.topology.shard;
  const allNodes = live.snapshot?.topologies.flatMap(({ nodes }) => nodes) ?? [];
  return (
    <div class="cluster-view">
      {shard != null && <ShardsPanel live={live} chosen={shard} onChoose={choose} />}
      <TopologyPanel
        key={shard ?? ''}
        live={shown}
        allNodes={allNodes}
        canManage={abilities?.canManage === true}
        onAnnounce={onAnnounce}
      />
      <LeadershipPanel live={shown} />
      {abilities?.seesOperations && <OperationsPanel />}
    </div>
  );
}
