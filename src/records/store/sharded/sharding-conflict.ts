import { NotSetUpError } from '../../../replicaset/errors.js';
import { findBucketStatus } from '../../../replicaset/view.js';
import type { Shard } from '../../../shards/shards.js';
import type { BucketStatus } from '../../../tarantool/node-status.js';
import { isShardedById, type Space, type SpaceField } from '../../model/space.js';

/*
 * Detects that the gateway and the nodes disagree on the sharding key of a space, or on the number of buckets.
 * Such a gateway would look for rows on the wrong shards.
 */

export const sameConfigAdvice =
  'give nodes and gateways the same `sharding`, restart the nodes before the gateways, and release each sharding_key';

const noKey = 'no sharding_key';

/**
 * Describes the sharding key of a space. The text is compared with that of sharding/shard.lua, so the formats must
 * match.
 */
function describeKey({ shardingKey }: Space, getName: (field: SpaceField) => string): string {
  if (shardingKey === null) return noKey;
  const names = shardingKey.map(getName).join(', ');
  const note = isShardedById(shardingKey) ? ' (a generated id)' : '';
  return `sharding_key [${names}]${note}`;
}

/**
 * Returns a message if the nodes report another sharding key for the space. Returns null if the keys are equal by
 * their current or former field names, or if the nodes report no keys at all.
 */
export function findKeyConflict(space: Space, { keys }: BucketStatus): string | null {
  const isAliasOfRenamedSpace = space.renamedTo !== null;
  if (keys === undefined || isAliasOfRenamedSpace) return null;

  // If a field of the key was renamed, the nodes report the key twice: with the current names, then with the former names.
  const reportedKeys = keys.filter((key) => key.space === space.name).map((key) => key.text);
  const [nodeKey = noKey, ...alternativeNodeKeys] = reportedKeys;
  const gatewayKey = describeKey(space, ({ name }) => name);
  if (gatewayKey === nodeKey || alternativeNodeKeys.includes(gatewayKey)) return null;

  const formerGatewayKey = describeKey(space, (field) => field.renamedFrom ?? field.name);
  if (formerGatewayKey === nodeKey) return null;
  return `${space.name} has ${nodeKey} on the nodes, but ${gatewayKey} in CLUSTER_CONFIG`;
}

/** @throws NotSetUpError if the shard computes other buckets for the rows of the space than the gateway does */
export function assertSameSharding(space: Space, { replicaSet }: Shard, bucketCount: number): void {
  const status = findBucketStatus(replicaSet.view);
  // If only the gateway or only the nodes have a sharding key for the space, the nodes refuse the request themselves. The
  // gateway cannot detect that case reliably: a new space can still be missing from the status that it has last polled.
  const nodesHaveKey = status?.keys?.some((key) => key.space === space.name) === true;
  if (space.shardingKey === null || !nodesHaveKey) return;

  const conflict =
    status.count === bucketCount
      ? findKeyConflict(space, status)
      : `The nodes have ${status.count} buckets, but CLUSTER_CONFIG has ${bucketCount}`;
  if (conflict !== null) throw new NotSetUpError({ message: `${conflict}: ${sameConfigAdvice}` });
}
