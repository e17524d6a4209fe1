import { findSpace, type Space, type SpaceField } from '../../model/space.js';
import { endsOf, everyRow, relationsIn, type Related, type RowFilter } from '../../query/filter.js';
import type { Selection } from '../../query/read.js';
import { sharesBuckets } from '../sharded/bucket-of.js';

/** A relation of a filter, from a row of `space` to the rows of `other` whose `far` equals its `near`. */
export interface Link {
  readonly space: Space;
  readonly near: SpaceField;
  readonly far: SpaceField;
  readonly other: Omit<Selection, 'mode'>;
}

/** Which relations the nodes can test: those within a shard, and none without the role. */
export class Reach {
  readonly #spaces: readonly Space[];
  readonly #isPlain: boolean;

  constructor(spaces: readonly Space[], { isPlain }: { readonly isPlain: boolean }) {
    this.#spaces = spaces;
    this.#isPlain = isPlain;
  }

  /** Inside a rule no other applies, so the filter of its relation takes the place of the rule of the other space. */
  linkOf(space: Space, related: Related, place: 'filter' | 'rule'): Link {
    const other = findSpace(related.space, this.#spaces);
    const [near, far] = endsOf(space, related, other);
    const [filter, rule] = place === 'rule' ? [everyRow, related.filter] : [related.filter, related.access];
    return { space, near, far, other: { space: other, filter, rule } };
  }

  /** True if the nodes can answer the read alone. */
  covers({ space, filter, rule = everyRow }: Omit<Selection, 'mode'>): boolean {
    return this.coversFilter(space, filter) && this.coversFilter(space, rule);
  }

  coversFilter(space: Space, filter: RowFilter): boolean {
    return filter === everyRow || relationsIn(filter).every((each) => this.coversRelation(space, each));
  }

  coversRelation(space: Space, related: Related): boolean {
    const link = this.linkOf(space, related, 'filter');
    return this.canFollow(link) && this.covers(link.other);
  }

  /** True if a node finds the related rows, whatever is tested of them: they are in one bucket, or both on the home shard. */
  canFollow({ space, near, far, other: { space: other } }: Link): boolean {
    if (this.#isPlain) return false;
    return space.shardingKey === null
      ? other.shardingKey === null
      : sharesBuckets([space, near], [other, far]);
  }
}
