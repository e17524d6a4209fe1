import { BucketSet } from '../../../shards/bucket-set.js';

/*
 * The logs of the shards end at slightly different moments, so a moving bucket can be in two of them, or be active in none. This gives
 * each bucket to the shard with its newest complete copy. The sender of a bucket keeps its rows for a minute, which covers the difference.
 */

/** A row of vshard's space `_bucket`. */
export interface BucketCopy {
  readonly id: number;
  readonly status: string;
  /** Rises with each attempt to move the bucket, on the sender and on the receiver. */
  readonly generation: number;
  /** The name of the other shard of a move. */
  readonly destination?: string | null | undefined;
}

export interface ShardCopies {
  readonly name: string;
  readonly bucketCopies: readonly BucketCopy[];
}

/** What one shard must do with its buckets. */
export interface Settlement {
  /** All buckets that the shard has afterwards. */
  readonly owned: BucketSet;
  /** The owned buckets that are not active yet. */
  readonly activate: readonly number[];
  /** Buckets that it would serve, or go on to move, although they belong to another shard. */
  readonly discard: readonly number[];
}

/** The states in which a shard has all rows of a bucket. Within a generation, a copy that has arrived is newer than one that leaves. */
const rankByStatus: Readonly<Record<string, number>> = {
  sending: 0,
  sent: 0,
  active: 1,
  pinned: 1,
  readonly: 1,
};
const servedStatuses = new Set(['active', 'pinned']);
const abandonedStatuses = new Set(['sent', 'garbage']);

/** Returns a higher number for a newer copy, and undefined for an incomplete one. */
function rank({ status, generation }: BucketCopy): number | undefined {
  const statusRank = rankByStatus[status];
  return statusRank === undefined ? undefined : 2 * generation + statusRank;
}

/** Returns a function that tells whether no shard has a newer copy of a bucket. */
function createNewestTest(allShards: readonly ShardCopies[]): (copy: BucketCopy) => boolean {
  const highestRanks = new Map<number, number>();
  for (const copy of allShards.flatMap(({ bucketCopies }) => bucketCopies))
    highestRanks.set(copy.id, Math.max(highestRanks.get(copy.id) ?? 0, rank(copy) ?? 0));
  return (copy) => rank(copy) === highestRanks.get(copy.id);
}

/**
 * Returns the names of further shards to which buckets had been sent. Such a shard may have taken writes, so the copy that its sender has
 * kept cannot stand in for it.
 */
export function findMissingReceivers(allShards: readonly ShardCopies[]): readonly string[] {
  const isNewest = createNewestTest(allShards);
  const receivers = allShards
    .flatMap(({ bucketCopies }) => bucketCopies)
    .filter((copy) => copy.status === 'sent' && isNewest(copy))
    .flatMap(({ destination }) => destination ?? []);
  return [...new Set(receivers)].filter((receiver) => !allShards.some(({ name }) => name === receiver));
}

/** Decides for one of the shards. Equally new copies all stay: the cluster itself had that bucket twice. */
export function decideSettlement(shard: ShardCopies, allShards: readonly ShardCopies[]): Settlement {
  const isNewest = createNewestTest(allShards);
  const newest = shard.bucketCopies.filter(isNewest);
  const outdated = shard.bucketCopies.filter((copy) => !isNewest(copy));
  return {
    owned: BucketSet.of(newest.map(({ id }) => id)),
    activate: newest.filter(({ status }) => !servedStatuses.has(status)).map(({ id }) => id),
    discard: outdated.filter(({ status }) => !abandonedStatuses.has(status)).map(({ id }) => id),
  };
}
