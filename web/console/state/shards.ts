import type { BucketsState, TopologyState } from '../graphql/operations.js';
import { counted, formatCount } from './format.js';

/** The texts and figures of the shards. All functions are pure. */

export function describeBuckets({ active, target, sending, receiving, garbage }: BucketsState): string {
  const others = Object.entries({ sending, receiving, 'cleaning up': garbage })
    .filter(([, count]) => count > 0)
    .map(([state, count]) => `${state} ${formatCount(count)}`);
  const own = counted(active, 'bucket');
  return [own, ...(active === target ? [] : [`target ${formatCount(target)}`]), ...others].join(' · ');
}

/** How many buckets are where the weights of the shards want them. Null unless every shard has reported. */
export function progressOf(topologies: readonly TopologyState[]) {
  const all = topologies.flatMap(({ buckets }) => buckets ?? []);
  if (all[0] === undefined || all.length < topologies.length) return null;
  return {
    total: all[0].total,
    placed: all.reduce((sum, { active, target }) => sum + Math.min(active, target), 0),
    // Most polls fall between two buckets, and see only the garbage of the last one.
    isMoving: all.some(({ sending, receiving, garbage }) => sending + receiving + garbage > 0),
  };
}
