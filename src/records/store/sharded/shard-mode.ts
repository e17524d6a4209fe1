import { UnknownNodeError } from '../../../replicaset/errors.js';
import { homeBucket, type BucketRouter } from '../../../shards/bucket-router.js';
import { listNodeNames, type Shard } from '../../../shards/shards.js';
import { leaderMode, type ReadMode } from '../../query/read-mode.js';

/**
 * Adapts a read mode, which says which node may reply, to one shard. A mode can name a node, or have a bookmark. Both apply to only one
 * shard, and all other shards are read from their leader. For a bookmark, that is necessary because the written row can have moved to
 * another shard.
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

  // A bookmark that names no shard belongs to the home shard.
  const bookmarkShard = bookmark.shard ?? map.findOwner(homeBucket)?.name;
  return bookmarkShard === shard.name ? mode : leaderMode;
}
