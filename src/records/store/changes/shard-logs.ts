import type { Space } from '../../model/space.js';
import { searchLog, type SearchResult } from '../../protocol/changes.js';
import type { HistoryFilter, Reach } from '../../query/history.js';
import type { Position } from '../../query/position.js';
import type { Operation } from '../operation.js';
import { homeNameOf, type Cluster } from '../reader.js';

export interface SearchRange {
  readonly filter: HistoryFilter;
  /** Only entries with lower numbers are found. The default is the end of the log. */
  readonly before: number | undefined;
  readonly limit: number;
}

/** The change log of a space on one shard. */
export interface SearchableLog {
  readonly shard: string;
  /** Rejects like `searchLog`. */
  readonly search: (range: SearchRange) => Promise<SearchResult>;
}

/** One for each shard that can have rows of the space. */
export function findLogs(
  { home, router }: Cluster,
  space: Space,
  operation: Operation,
): readonly SearchableLog[] {
  const isShard = router !== null && space.shardingKey !== null;
  const shards = isShard ? router.shards.all : [{ name: homeNameOf(router), replicaSet: home }];
  return shards.map(({ name, replicaSet }) => ({
    shard: name,
    search: (range) => searchLog(replicaSet, { space, isShard, ...range }, operation),
  }));
}

/** The oldest position from which the logs of all shards are complete. A shard that was added later has lost nothing. */
export const findCommonStart = (starts: readonly Position[]): Position =>
  starts.reduce((a, b) => {
    if (isWhole(a) !== isWhole(b)) return isWhole(a) ? b : a;
    const isEarlier = a.at < b.at;
    return isWhole(a) === isEarlier ? a : b;
  });

/** True if the recording of a log began at this position. */
export const isWhole = (start: Position): boolean => start.number === 1;

export const toReach = (start: Position): Reach => ({
  at: new Date(start.at / 1000),
  isWhole: isWhole(start),
});
