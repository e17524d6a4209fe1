import type { Clock } from '../base/clock.js';
import { BadInputError } from '../base/errors.js';
import { idleIntervalMs } from '../replicaset/node-connections.js';
import { attachToShards, getFirstShard, type Shard, type Shards } from '../shards/shards.js';
import { createBroadcaster } from './broadcaster.js';
import { conflate } from './conflate.js';
import { snapshotHistoryLength, type TopologySnapshot } from './leadership.type.js';
import { createShardFeed, type ShardFeed } from './shard-feed.js';
import type { Topology } from './topology.type.js';

/** The time between regular snapshots. On an idle gateway, lag and uptime change only with each poll. */
const snapshotIntervalMs = idleIntervalMs;

/**
 * Serves the leadership and the topology (nodes, roles, replication) of all shards to GraphQL clients. Uses only the results of
 * past status polls, and never calls a node.
 */
export interface LeadershipFeed {
  /** Returns the feed of the named shard, or of the first shard if no name is given. Throws BadInputError for an unknown name. */
  getShardFeed(shard?: string | null): ShardFeed;
  topologies(): readonly Topology[];
  /** Yields a snapshot now, after each change, and every second. A slow subscriber gets only the newest one. */
  snapshots(): AsyncGenerator<TopologySnapshot>;
}

export function createLeadershipFeed(shards: Shards, clock: Clock): LeadershipFeed {
  const feeds = new WeakMap<Shard, ShardFeed>();

  function getOrCreateFeed(shard: Shard): ShardFeed {
    return feeds.getOrInsertComputed(shard, () => createShardFeed(shard, { shards, clock }));
  }

  function listTopologies(): readonly Topology[] {
    return shards.all.map((shard) => getOrCreateFeed(shard).topology());
  }

  function takeSnapshot(): TopologySnapshot {
    const history = shards.all.flatMap((shard) => getOrCreateFeed(shard).history(snapshotHistoryLength));
    // The history of a single shard is already in order, and sorting would disturb it if the clock was set back.
    if (shards.all.length > 1) history.sort((a, b) => a.at.getTime() - b.at.getTime());

    return {
      topology: getOrCreateFeed(getFirstShard(shards)).topology(),
      topologies: listTopologies(),
      history: history.slice(-snapshotHistoryLength),
      at: clock.date(),
    };
  }

  /** Publishes a snapshot at each interval and after each change, until the returned function is called. */
  function startPublishing(publish: (snapshot: TopologySnapshot) => void): () => void {
    const publishSnapshot = () => publish(takeSnapshot());
    const timer = setInterval(publishSnapshot, snapshotIntervalMs);
    const detach = attachToShards(shards, (shard) => getOrCreateFeed(shard).onChange(publishSnapshot));
    return () => {
      clearInterval(timer);
      detach();
    };
  }

  const subscribeToSnapshots = createBroadcaster({ source: startPublishing, maxPending: 1 });

  return {
    getShardFeed: (name) => {
      const shard = name == null ? getFirstShard(shards) : getShardByName(name, shards);
      return getOrCreateFeed(shard);
    },
    topologies: listTopologies,
    snapshots: () => conflate(takeSnapshot, subscribeToSnapshots),
  };
}

function getShardByName(name: string, shards: Shards): Shard {
  const match = shards.all.find((shard) => shard.name === name);
  if (match !== undefined) return match;

  const shardNames = shards.all.map((shard) => shard.name);
  throw new BadInputError('shard', `must be one of ${shardNames.join(', ')}`);
}
