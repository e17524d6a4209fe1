import type { Space } from '../../model/space.js';
import { unknownLogEnd, type LogEndStamp } from '../../query/position.js';
import type { Change } from './journal.js';

/**
 * Tells which changes some replies of the nodes can include. Each reply has a stamp: the entry numbers at which the change logs of its
 * shard ended when the node began the reply (`first`), and when it finished (`last`).
 */
export class LogStamps {
  readonly #spaceNames: readonly string[];
  /** The lowest `first` and the highest `last` of each shard. Replies need not arrive in the order in which a node has read them. */
  readonly #merged = new Map<string, LogEndStamp>();
  #latest: LogEndStamp | null = null;

  /** Each stamp has one number for each of these spaces. */
  constructor(spaceNames: readonly string[]) {
    this.#spaceNames = spaceNames;
  }

  /** The shards that have replied. */
  get shards(): readonly string[] {
    return [...this.#merged.keys()];
  }

  hasShard(shard: string): boolean {
    return this.#merged.has(shard);
  }

  add(shard: string, stamp: LogEndStamp): void {
    // All results of one call have the same stamp object.
    if (stamp === this.#latest) return;
    this.#latest = stamp;

    const { first, last } = this.#merged.get(shard) ?? stamp;
    this.#merged.set(shard, {
      first: first.map((end, index) => Math.min(end, stamp.first[index] ?? end)),
      last: last.map((end, index) => Math.max(end, stamp.last[index] ?? end)),
    });
  }

  /** Returns where a log ended before the first reply of a shard, or after its last reply. Can be `unknownLogEnd`. */
  findEnd(side: keyof LogEndStamp, { space, shard }: { space: Space; shard: string }): number {
    return this.#merged.get(shard)?.[side][this.#spaceNames.indexOf(space.name)] ?? unknownLogEnd;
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
