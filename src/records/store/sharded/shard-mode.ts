import { UnknownNodeError } from '../../../replicaset/errors.js';
import { homeBucket, type BucketRouter } from '../../../shards/bucket-router.js';
import type { Shard } from '../../../shards/shards.js';
import { leaderMode, type ReadMode } from '../../query/read-mode.js';

const listNodeNames = ({ replicaSet }: Shard): string[] => replicaSet.view.nodes.map(({ name }) => name);

/**
 * Adapts a read mode, which says which node may reply, to one shard. A named node belongs to one shard, and so
 * does a bookmark (the token for reading an earlier write). All other shards are read from their leader, because
 * the written row can have moved there.
 * @throws UnknownNodeError if no shard has the named node
 */
export function adaptModeToShard(
  mode: ReadMode,
  { shard, needsLeader = false }: { readonly shard: Shard; readonly needsLeader?: boolean },
  { shards, map }: BucketRouter,
): ReadMode {
  const { target, bookmark } = mode;
  if (target.kind === 'leader') return mode;

  if (target.kind === 'node' && !listNodeNames(shard).includes(target.name)) {
    const allNodeNames = shards.all.flatMap(listNodeNames);
    if (!allNodeNames.includes(target.name)) throw new UnknownNodeError(target.name, allNodeNames);
    return leaderMode;
  }

  if (needsLeader) return leaderMode;
  if (bookmark === null) return mode;

  // A bookmark that names no shard belongs to the home shard, which stores the unsharded spaces.
  const bookmarkShard = bookmark.shard ?? map.findOwner(homeBucket)?.name;
  return bookmarkShard === shard.name ? mode : leaderMode;
}
