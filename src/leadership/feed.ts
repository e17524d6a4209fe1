import type { Clock } from '../base/clock.js';
import { BadInputError } from '../base/errors.js';
import { attachToShards, firstShard, type Shard, type Shards } from '../shards/shards.js';
import { type BroadcasterOptions, createBroadcaster } from './broadcaster.js';
import { conflate } from './conflate.js';
import { snapshotHistoryLength, type TopologySnapshot } from './leadership.type.js';
import { createShardFeed, type ShardFeed } from './shard-feed.js';
import type { Topology } from './topology.type.js';

// An idle gateway polls the nodes once a second: lag and uptime change no faster.
const snapshotIntervalMs = 1_000;

/** Leadership and topology of all shards, for clients. Never calls a node. */
export interface LeadershipFeed {
  /**
   * Without a name, the first shard.
   * @throws BadInputError
   */
  of(shard?: string | null): ShardFeed;
  topologies(): readonly Topology[];
  /** A snapshot now, after each change, and every second. A slow subscriber gets only the newest one. */
  snapshots(): AsyncGenerator<TopologySnapshot>;
}

export function createLeadershipFeed(shards: Shards, clock: Clock): LeadershipFeed {
  const feeds = new WeakMap<Shard, ShardFeed>();
  const topologies = () => shards.all.map((shard) => feedOf(shard).topology());

  function feedOf(shard: Shard): ShardFeed {
    const feed = feeds.get(shard) ?? createShardFeed(shard, { shards, clock });
    feeds.set(shard, feed);
    return feed;
  }

  function snapshot(): TopologySnapshot {
    const history = shards.all.flatMap((shard) => feedOf(shard).history(snapshotHistoryLength));
    // A single history is in order even if the clock was set back.
    if (shards.all.length > 1) history.sort((a, b) => a.at.getTime() - b.at.getTime());
    return {
      topology: feedOf(firstShard(shards)).topology(),
      topologies: topologies(),
      history: history.slice(-snapshotHistoryLength),
      at: clock.date(),
    };
  }

  const source: BroadcasterOptions<TopologySnapshot>['source'] = (publish) => {
    const send = () => publish(snapshot());
    const timer = setInterval(send, snapshotIntervalMs);
    const detach = attachToShards(shards, (shard) => feedOf(shard).onChange(send));
    return () => {
      clearInterval(timer);
      detach();
    };
  };
  const subscribeToSnapshots = createBroadcaster({ source, maxPending: 1 });

  return {
    of: (name) => feedOf(name == null ? firstShard(shards) : shardNamed(name, shards)),
    topologies,
    snapshots: () => conflate(snapshot, subscribeToSnapshots),
  };
}

function shardNamed(name: string, { all }: Shards): Shard {
  const shard = all.find((each) => each.name === name);
  if (shard !== undefined) return shard;
  throw new BadInputError('shard', `must be one of ${all.map((each) => each.name).join(', ')}`);
}
