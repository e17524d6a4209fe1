import { unknownLogEnd, type LogEndStamp } from '../../query/position.js';
import type { FollowedSpace } from './followed-space.js';
import type { RecentChange } from './recent-changes.js';
import type { Watch } from './watch.js';

/*
 * Finds the commits that happened between the reads of one run of a live query. Each reply of a node has a stamp: the entry numbers
 * at which the change logs ended when the node began the reply (`first`), and when it finished (`last`). Both lists have one number
 * for each space that the query follows. The number is `unknownLogEnd` if that log was incomplete at the time.
 */

export interface ShardStamp {
  readonly shard: string;
  readonly stamp: LogEndStamp;
}

interface StampedRead {
  readonly watches: readonly Watch[];
  /** One stamp for each reply to the read. */
  readonly stamps: readonly ShardStamp[];
}

/**
 * The entries that were added to one log between two moments: the first reply of its shard in the whole run, and the last reply of that
 * shard to one read. That read can have seen these commits, whereas earlier reads have not.
 */
export interface LogGap {
  /** The watches of the read. */
  readonly watches: readonly Watch[];
  readonly followedSpace: FollowedSpace;
  readonly shard: string;
  /** The number of the last entry before the gap, or `unknownLogEnd`. */
  readonly from: number;
  /** The number of the last entry in the gap. */
  readonly to: number;
}

/** Recognizes the common case that has no gaps: all replies come from one shard, whose logs have not grown meanwhile. */
export class StampTracker {
  areAllEqual = true;
  #firstReply: ShardStamp | null = null;

  add(reply: ShardStamp): void {
    if (!this.areAllEqual) return;
    this.#firstReply ??= reply;
    const { shard, stamp } = this.#firstReply;
    this.areAllEqual = reply.shard === shard && staysAt(reply.stamp, stamp.first);
  }
}

/** True if all logs are known to have ended at `ends` during a whole reply. */
const staysAt = ({ first, last }: LogEndStamp, ends: readonly number[]): boolean =>
  ends.every((end, index) => end !== unknownLogEnd && first[index] === end && last[index] === end);

export function isInGap(change: RecentChange, gap: LogGap): boolean {
  const isSameLog = change.space === gap.followedSpace.space && change.shard === gap.shard;
  return isSameLog && change.number > gap.from && change.number <= gap.to;
}

/** Returns the gaps of each read, in the logs of the spaces that the read depends on. */
export function findLogGaps(
  reads: readonly StampedRead[],
  followedSpaces: readonly FollowedSpace[],
): readonly LogGap[] {
  const allStamps = reads.flatMap(({ stamps }) => stamps);
  const earliestEnds = mergeStampsByShard(allStamps, 'first');

  const gaps: LogGap[] = [];
  for (const { watches, stamps } of reads) {
    for (const [shard, latestEnds] of mergeStampsByShard(stamps, 'last')) {
      for (const [index, followedSpace] of followedSpaces.entries()) {
        const from = earliestEnds.get(shard)?.[index] ?? 0;
        const to = latestEnds[index] ?? 0;
        // If the earlier end is unknown, the log can have grown, unless the space has no log on this shard at all.
        const canHaveGrown = from === unknownLogEnd ? followedSpace.followsShard(shard) : to > from;
        if (!canHaveGrown) continue;

        const dependsOnSpace = watches.some(({ space }) => space === followedSpace.space);
        if (dependsOnSpace) gaps.push({ watches, followedSpace, shard, from, to });
      }
    }
  }
  return gaps;
}

/**
 * Returns for each shard and each log the lowest `first`, or the highest `last`. All stamps are compared, because replies need not
 * arrive in the order in which the node has read them.
 */
function mergeStampsByShard(
  stamps: readonly ShardStamp[],
  side: 'first' | 'last',
): ReadonlyMap<string, readonly number[]> {
  const pick = side === 'first' ? Math.min : Math.max;
  const endsByShard = new Map<string, readonly number[]>();
  for (const { shard, stamp } of stamps) {
    const ends = stamp[side];
    const endsSoFar = endsByShard.get(shard);
    const mergedEnds = endsSoFar?.map((end, index) => pick(end, ends[index] ?? end));
    endsByShard.set(shard, mergedEnds ?? ends);
  }
  return endsByShard;
}
