import type { Space } from '../../model/space.js';
import { unknownLogEnd, type LogEndStamp } from '../../query/position.js';
import type { Change } from './journal.js';

/**
 * Tells which changes some replies of the nodes can include. Each reply has a stamp: the entry numbers at which the change logs of its
 * shard ended when the node began the reply (`first`), and when it finished (`last`).
 */
export class LogStamps {
  /** The shards that have replied. */
  shards: readonly string[] = [];
  readonly #spaceNames: readonly string[];
  /** For each of `shards`, the lowest `first` and the highest `last`. Each open query keeps these, and arrays are smaller than a map. */
  #merged: readonly LogEndStamp[] = [];
  #latest: LogEndStamp | null = null;

  /** Each stamp has one number for each of these spaces. */
  constructor(spaceNames: readonly string[]) {
    this.#spaceNames = spaceNames;
  }

  /** True if no log has grown between the start of the first reply of its shard and the end of the last. */
  get areAllEqual(): boolean {
    return this.#merged.every(({ first, last }) =>
      this.#spaceNames.every((_, index) => isKnownEnd(first[index]) && first[index] === last[index]),
    );
  }

  hasShard(shard: string): boolean {
    return this.shards.includes(shard);
  }

  add(shard: string, stamp: LogEndStamp): void {
    // All results of one call have the same stamp object.
    if (stamp === this.#latest) return;
    this.#latest = stamp;

    const index = this.shards.indexOf(shard);
    if (index === -1) {
      this.shards = [...this.shards, shard];
      this.#merged = [...this.#merged, stamp];
      return;
    }
    this.#merged = this.#merged.map((known, at) => (at === index ? mergeStamps(known, stamp) : known));
  }

  /** Returns where a log ended before the first reply of a shard, or after its last reply. Can be `unknownLogEnd`. */
  findEnd(side: keyof LogEndStamp, { space, shard }: { space: Space; shard: string }): number {
    const stamp = this.#merged[this.shards.indexOf(shard)];
    return stamp?.[side][this.#spaceNames.indexOf(space.name)] ?? unknownLogEnd;
  }

  /** True if the change was committed before all replies of its shard. */
  include(change: Change): boolean {
    return change.entry.number <= this.findEnd('first', change);
  }

  /** True if the change was committed before the end of the last reply of its shard. */
  canInclude(change: Change): boolean {
    return change.entry.number <= this.findEnd('last', change);
  }
}

const isKnownEnd = (end: number | undefined): boolean => end !== undefined && end !== unknownLogEnd;

/** Replies need not arrive in the order in which a node has read them. */
const mergeStamps = (a: LogEndStamp, b: LogEndStamp): LogEndStamp => ({
  first: a.first.map((end, index) => Math.min(end, b.first[index] ?? end)),
  last: a.last.map((end, index) => Math.max(end, b.last[index] ?? end)),
});
