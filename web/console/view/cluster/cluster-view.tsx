import { useState } from 'preact/hooks';
import { type LiveState, ofShard } from '../../state/live-state.js';
import '../../style/cluster.css';
import { LeadershipPanel } from './leadership-panel.js';
import { ShardsPanel } from './shards-panel.js';
import { TopologyPanel } from './topology-panel.js';

interface Props {
  readonly live: LiveState;
  readonly canManage: boolean;
  readonly onAnnounce: (message: string) => void;
}

/** All shards at a glance, and one replica set in detail. */
export function ClusterView({ live, ...rest }: Props) {
  const [chosen, choose] = useState<string | null>(null);
  const shown = ofShard(live, chosen);
  const shard = shown.snapshot?.topology.shard;
  const allNodes = live.snapshot?.topologies.flatMap(({ nodes }) => nodes) ?? [];
  return (
    <div class="cluster-view">
      {shard != null && <ShardsPanel live={live} chosen={shard} onChoose={choose} />}
      <TopologyPanel key={shard ?? ''} live={shown} allNodes={allNodes} {...rest} />
      <LeadershipPanel live={shown} />
    </div>
  );
}
