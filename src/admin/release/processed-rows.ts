import type { ObservedShards } from '../../shards/observed-shards.js';

interface LeaderReading {
  readonly shard: ObservedShards['all'][number];
  readonly leader: string;
  /** The count since the start of the leader's process. */
  readonly processed_rows: number;
}

/**
 * Counts the rows that the leader of each shard has processed in one stage of a release. The count starts again with each election, as
 * the work does. So leaders that are deposed one after the other make no progress.
 */
export class ProcessedRows {
  /** The first reading in the current term, by the name of the shard. */
  readonly #baselines = new Map<string, { readonly leadership: string; readonly total: number }>();

  /** Takes a reading of each shard, and returns the count of all shards. */
  record(readings: readonly LeaderReading[]): number {
    let count = 0;
    for (const reading of readings) count += this.#recordShard(reading);
    return count;
  }

  #recordShard({ shard, leader, processed_rows: total }: LeaderReading): number {
    const leadership = `${leader} ${shard.replicaSet.view.term}`;
    const baseline = this.#baselines.get(shard.name);
    if (baseline?.leadership === leadership) return total - baseline.total;

    this.#baselines.set(shard.name, { leadership, total });
    return 0;
  }
}
