/*
 * Groups the nodes that were given to the command `adopt` into replica sets. With Tarantool's sharding module vshard,
 * rows are in buckets numbered from 1. A "storage" is a node that holds buckets; a "router" holds no data.
 */
import { formatAddress } from '../../base/address.js';
import { OperatorError } from '../../base/errors.js';
import { compareVersions } from '../../config/options/versions.js';
import { BucketReader, bucketSpaceName } from '../../select-only/buckets.js';
import { readStoredSpace } from '../../select-only/catalog.js';
import type { SelectSession } from '../../select-only/session.js';
import { findBucketFieldPosition } from '../../select-only/sharded-table.js';
import { formatGrantRead } from '../../select-only/table.js';
import { BucketSet } from '../../shards/bucket-set.js';
import { hasMoreBuckets } from './sharding-key.js';
import { readKeyValueSpace, type VshardStorage, type SurveyedNode, type SurveyedSpace } from './survey.js';

export interface ClusterLayout {
  /** Without vshard, one replica set with all nodes. With vshard, the replica sets of the storages. */
  readonly replicaSets: readonly { readonly name: string; readonly nodes: readonly SurveyedNode[] }[];
  /** Null without vshard. */
  readonly bucketCount: number | null;
}

/** Returns the instruction that lets a user see the buckets and the replica set of a node. */
export const describeVshardGrants = (user: string): string =>
  `on the master of each replica set, run ${formatGrantRead(user, bucketSpaceName)} ${formatGrantRead(user, '_schema')}`;

const createMissingShardError = (reason: string, user: string): OperatorError =>
  new OperatorError('A replica set is missing', [
    reason,
    `give the addresses of all storages; ${describeVshardGrants(user)}`,
  ]);

/** With an older vshard, a node with our Lua role does not start: catalog/vshard_version.lua. */
const minVshardVersion = '0.1.41';

/**
 * Reads the replica set and the buckets of a node. Resolves to null if the node is not a storage, or if the user
 * cannot read its buckets. Rejects if a request fails.
 */
export async function surveyStorage(session: SelectSession): Promise<VshardStorage | null> {
  const storedSpace = await readStoredSpace(bucketSpaceName, session);
  if (storedSpace?.isReadable !== true) return null;

  // A row of `_schema` is a key and its values, such as ['replicaset_name', 'shard-a'] or ['vshard_version', 0, 1, 41, 0].
  const schema = await readKeyValueSpace('_schema', session);
  const findString = (key: string) => schema.get(key)?.find((value) => typeof value === 'string') ?? null;
  const versionParts = schema.get('vshard_version')?.map(Number) ?? [];
  const buckets = await new BucketReader().read(storedSpace.id, session);
  return {
    // Before Tarantool 3, the key is `cluster`.
    uuid: findString('replicaset_uuid') ?? findString('cluster'),
    name: findString('replicaset_name'),
    buckets: buckets.all,
    isOutdated: compareVersions(versionParts.join('.'), minVshardVersion) < 0,
  };
}

/**
 * Returns the replica sets of the nodes. The highest bucket number on any node is taken for the bucket count.
 * @throws OperatorError if the nodes are only a part of a sharded cluster
 */
export function inferClusterLayout(nodes: readonly SurveyedNode[], user: string): ClusterLayout {
  const storages = nodes.flatMap(({ storage }) => storage ?? []);
  const isSharded = storages.some(({ buckets }) => !buckets.isEmpty);
  if (!isSharded) return { replicaSets: [{ name: 'adopted', nodes }], bucketCount: null };

  const unidentifiedNode = nodes.find(({ storage }) => storage?.uuid === null);
  if (unidentifiedNode !== undefined) {
    throw new OperatorError(`Cannot tell the replica set of ${formatAddress(unidentifiedNode)}`, [
      describeVshardGrants(user),
    ]);
  }

  const highestBuckets = storages.map(({ buckets }) => buckets.ranges.at(-1)?.last ?? 0);
  const bucketCount = Math.max(...highestBuckets);
  let missingBuckets = BucketSet.range(1, bucketCount);
  for (const { buckets } of storages) missingBuckets = missingBuckets.difference(buckets);
  if (!missingBuckets.isEmpty)
    throw createMissingShardError(`no node has the buckets ${String(missingBuckets)}`, user);

  const namesByUuid = new Map(storages.map(({ uuid, name }) => [uuid, name]));
  const replicaSets = [...namesByUuid].map(([uuid, name], index) => ({
    name: name ?? `shard-${index + 1}`,
    nodes: nodes.filter(({ storage }) => storage?.uuid === uuid),
  }));
  return { replicaSets, bucketCount };
}

/** @throws OperatorError if the spaces show that there are more replica sets than were found */
export function assertNoShardMissing(
  { replicaSets, bucketCount }: ClusterLayout,
  { spaces, user }: { spaces: readonly SurveyedSpace[]; user: string },
): void {
  if (bucketCount !== null && hasMoreBuckets(spaces, bucketCount))
    throw createMissingShardError(`the rows were sharded for more than these ${bucketCount} buckets`, user);

  const masters = replicaSets.flatMap(({ nodes }) => nodes).filter(({ isWritable }) => isWritable);
  const looksSharded = masters.length > 1 && spaces.some((space) => findBucketFieldPosition(space) !== null);
  if (bucketCount === null && looksSharded)
    throw new OperatorError(`The nodes look like shards, but ${user} sees no buckets`, [
      describeVshardGrants(user),
    ]);
}
