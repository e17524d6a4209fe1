/* Finds the replica sets of a cluster that vshard manages. */
import { formatAddress } from '../../base/address.js';
import { OperatorError } from '../../base/errors.js';
import { BucketReader, bucketSpace } from '../../select-only/buckets.js';
import { readStoredSpace } from '../../select-only/catalog.js';
import type { Session } from '../../select-only/session.js';
import { bucketFieldOf } from '../../select-only/sharded-table.js';
import { grantRead } from '../../select-only/table.js';
import { BucketSet } from '../../shards/bucket-set.js';
import { hasMoreBuckets } from './sharding-key.js';
import { readSettings, type Storage, type SurveyedNode, type SurveyedSpace } from './survey.js';

export interface Layout {
  /** One without vshard. With it, routers are omitted. */
  readonly replicaSets: readonly { readonly name: string; readonly nodes: readonly SurveyedNode[] }[];
  /** Null without vshard. */
  readonly bucketCount: number | null;
}

export const grantsForVshard = (user: string): string =>
  `on the master of each replica set, run ${grantRead(user, bucketSpace)} ${grantRead(user, '_schema')}`;

const missingReplicaSet = (reason: string, user: string): OperatorError =>
  new OperatorError('A replica set is missing', [
    reason,
    `give the addresses of all storages; ${grantsForVshard(user)}`,
  ]);

/** Resolves to null if the user sees no buckets on the node. Rejects like the session. */
export async function surveyStorage(session: Session): Promise<Storage | null> {
  const stored = await readStoredSpace(bucketSpace, session);
  if (stored?.isReadable !== true) return null;
  const schema = await readSettings('_schema', session);
  const textAt = (key: string) => schema.get(key)?.find((value) => typeof value === 'string') ?? null;
  const version = schema.get('vshard_version')?.map(Number) ?? [];
  return {
    // The key has had this name since Tarantool 3.
    uuid: textAt('replicaset_uuid') ?? textAt('cluster'),
    name: textAt('replicaset_name'),
    buckets: (await new BucketReader().read(stored.id, session)).all,
    isOutdated: version.join('.').localeCompare('0.1.41', 'en', { numeric: true }) < 0,
  };
}

/** @throws OperatorError if the nodes are only a part of a sharded cluster */
export function layoutOf(nodes: readonly SurveyedNode[], user: string): Layout {
  const storages = nodes.flatMap(({ storage }) => storage ?? []);
  if (storages.every(({ buckets }) => buckets.isEmpty))
    return { replicaSets: [{ name: 'adopted', nodes }], bucketCount: null };
  const unknown = nodes.find(({ storage }) => storage?.uuid === null);
  if (unknown !== undefined)
    throw new OperatorError(`Cannot tell the replica set of ${formatAddress(unknown)}`, [
      grantsForVshard(user),
    ]);
  const bucketCount = Math.max(...storages.map(({ buckets }) => buckets.ranges.at(-1)?.last ?? 0));
  const missing = storages.reduce(
    (rest, { buckets }) => rest.difference(buckets),
    BucketSet.range(1, bucketCount),
  );
  if (!missing.isEmpty) throw missingReplicaSet(`no node has the buckets ${String(missing)}`, user);
  const replicaSets = [...new Map(storages.map(({ uuid, name }) => [uuid, name]))].map(
    ([uuid, name], at) => ({
      name: name ?? `shard-${at + 1}`,
      nodes: nodes.filter(({ storage }) => storage?.uuid === uuid),
    }),
  );
  return { replicaSets, bucketCount };
}

/** @throws OperatorError if the spaces show that there are more replica sets than were found */
export function assertComplete(
  { replicaSets, bucketCount }: Layout,
  { spaces, user }: { spaces: readonly SurveyedSpace[]; user: string },
): void {
  if (bucketCount !== null && hasMoreBuckets(spaces, bucketCount))
    throw missingReplicaSet(`the rows were sharded for more than these ${bucketCount} buckets`, user);
  const masters = replicaSets.flatMap(({ nodes }) => nodes).filter(({ isWritable }) => isWritable);
  if (bucketCount === null && masters.length > 1 && spaces.some((space) => bucketFieldOf(space) !== null))
    throw new OperatorError(`The nodes look like shards, but ${user} sees no buckets`, [
      grantsForVshard(user),
    ]);
}
