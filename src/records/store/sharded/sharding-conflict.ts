import { NotAvailableError } from '../../../replicaset/errors.js';
import { bucketStatusOf } from '../../../replicaset/view.js';
import type { Shard } from '../../../shards/shards.js';
import type { BucketStatus } from '../../../tarantool/node-status.js';
import { isShardedById, type Space, type SpaceField } from '../../model/space.js';

/* A gateway whose config.yaml spreads a space differently than that of the nodes would look for its rows on the wrong shards. */

export const sameConfigAdvice =
  'use the same config.yaml for nodes and gateway, and restart the nodes before the gateways';

const noKey = 'no sharding_key';

/** The same text as in sharding/shard.lua. */
const describeKey = ({ shardingKey: key }: Space, nameOf: (field: SpaceField) => string): string =>
  key === null
    ? noKey
    : `sharding_key [${key.map(nameOf).join(', ')}]${isShardedById(key) ? ' (a generated id)' : ''}`;

/** Null if the keys are equal, by present or former names, or the nodes have no declaration. */
export function findKeyConflict(space: Space, { keys }: BucketStatus): string | null {
  if (keys === undefined || space.renamedTo !== null) return null;
  const own = describeKey(space, ({ name }) => name);
  const [ofNodes = noKey, ...others] = keys.flatMap((key) => (key.space === space.name ? key.text : []));
  const isSame =
    own === ofNodes ||
    others.includes(own) ||
    describeKey(space, (field) => field.renamedFrom ?? field.name) === ofNodes;
  return isSame ? null : `${space.name} has ${ofNodes} on the nodes, but ${own} in CLUSTER_CONFIG`;
}

/**
 * If only one side has a key, the nodes refuse the request themselves: their status can be older than a new space.
 * @throws NotAvailableError if this shard computes other buckets for the rows of the space
 */
export function assertSameSharding(space: Space, { replicaSet }: Shard, bucketCount: number): void {
  const status = bucketStatusOf(replicaSet.view);
  if (space.shardingKey === null || status?.keys?.some((key) => key.space === space.name) !== true) return;
  const conflict =
    status.count === bucketCount
      ? findKeyConflict(space, status)
      : `The nodes have ${status.count} buckets, but CLUSTER_CONFIG has ${bucketCount}`;
  if (conflict !== null) throw new NotAvailableError({ message: `${conflict}: ${sameConfigAdvice}` });
}
