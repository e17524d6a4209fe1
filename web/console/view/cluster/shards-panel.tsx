import type { TopologyState } from '../../graphql/operations.js';
import { formatCount } from '../../state/format.js';
import type { LiveState } from '../../state/live-state.js';
import { describeTopologyDetails, describeReplicaSetStatus } from '../../state/messages.js';
import { describeBuckets, measureRebalancing } from '../../state/shards.js';
import { HealthLabels } from '../health-labels.js';

interface Props {
  readonly live: LiveState;
  /** The name of the shard that the other panels show in detail. */
  readonly selectedShard: string;
  readonly onSelect: (shard: string | null) => void;
}

/**
 * Shows a selectable card for each shard. Rows are assigned to buckets, and each bucket is stored on one shard.
 * The home shard also stores the data that is not sharded.
 */
export function ShardsPanel(props: Props) {
  const topologies = props.live.snapshot?.topologies ?? [];
  return (
    <section class="panel shards" aria-labelledby="shards-title">
      <h2 id="shards-title">Shards</h2>
      <RebalancingProgress topologies={topologies} />
      <div class="shard-cards" role="radiogroup" aria-label="The shard to show in detail">
        {topologies.map((topology) => (
          <ShardCard key={topology.shard} topology={topology} {...props} />
        ))}
      </div>
    </section>
  );
}

/** Shows how many buckets are on their target shards. Renders nothing until every shard has reported its buckets. */
function RebalancingProgress({ topologies }: { topologies: readonly TopologyState[] }) {
  const progress = measureRebalancing(topologies);
  if (progress === null) return null;

  const { placed, total, isMoving } = progress;
  const isUnbalanced = placed < total;
  return (
    <label class="moving muted" data-testid="moving">
      {isMoving && isUnbalanced && 'Moving data: '}
      {formatCount(placed)} of {formatCount(total)} buckets in place
      {isUnbalanced && <progress value={placed} max={total} />}
    </label>
  );
}

function ShardCard({ topology, live, selectedShard, onSelect }: Props & { topology: TopologyState }) {
  const { shard, buckets } = topology;
  const { tone, headline } = describeReplicaSetStatus(topology, live.link);
  return (
    <label class={`shard ${tone}`} data-testid={`shard-${shard}`}>
      <strong>
        <input type="radio" name="shard" checked={shard === selectedShard} onChange={() => onSelect(shard)} />
        {shard}
        {buckets?.isHome && ' (home)'}
      </strong>
      <span class="shard-status">{headline}</span>
      {live.link === 'live' && <HealthLabels topologies={[topology]} />}
      <span class="muted">{describeTopologyDetails([topology])}</span>
      <span class="muted">{buckets === null ? 'Buckets unknown' : describeBuckets(buckets)}</span>
      {/* `preparing` says what the shard must finish before buckets can move. */}
      {buckets?.preparing != null && <span class="preparing">Preparing: {buckets.preparing}</span>}
    </label>
  );
}
