import { UnknownNodeError } from '../../../replicaset/errors.js';
import { homeBucket, type BucketRouter } from '../../../shards/bucket-router.js';
import type { Shard } from '../../../shards/shards.js';
import { leaderMode, type ReadMode } from '../../query/read-mode.js';

const nodeNamesOf = ({ replicaSet }: Shard): string[] => replicaSet.view.nodes.map(({ name }) => name);

/**
 * The mode of a read on one shard. A named node and a bookmark belong to one shard. On the others the leader replies: the
 * row of the bookmark can have moved there. @throws UnknownNodeError
 */
export function modeOnShard(
  mode: ReadMode,
  { shard, needsLeader = false }: { readonly shard: Shard; readonly needsLeader?: boolean },
  { shards, map }: BucketRouter,
): ReadMode {
  const { target, bookmark } = mode;
  if (target.kind === 'leader') return mode;
  if (target.kind === 'node' && !nodeNamesOf(shard).includes(target.name)) {
    const known = shards.all.flatMap(nodeNamesOf);
    if (!known.includes(target.name)) throw new UnknownNodeError(target.name, known);
    return leaderMode;
  }
  const isForeign = bookmark !== null && (bookmark.shard ?? map.ownerOf(homeBucket)?.name) !== shard.name;
  return needsLeader || isForeign ? leaderMode : mode;
}
