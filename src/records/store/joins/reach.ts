import { areColocated } from '../../model/colocation.js';
import { findSpace, type Space, type SpaceField } from '../../model/space.js';
import {
  getJoinFields,
  everyRow,
  listRelationFilters,
  type RelationFilter,
  type RowFilter,
} from '../../query/filter.js';
import type { ReadSelection } from '../../query/read.js';

/**
 * A relation in a filter, with its names resolved: a row of `space` matches if a row of `other` has the same join
 * value.
 */
export interface JoinLink {
  readonly space: Space;
  /** The join field of `space`. */
  readonly near: SpaceField;
  /** The join field of the related space. */
  readonly far: SpaceField;
  /** The related space, with the conditions that a related row must match. */
  readonly other: Omit<ReadSelection, 'mode'>;
}

/** Where a relation occurs: in the filter of a client, or in a row-level rule. */
export type RelationOrigin = 'filter' | 'rule';

/**
 * Decides which relations (conditions on related rows of another space) the nodes can evaluate themselves. A node
 * sees only the rows of its own shard. In select-only mode (`isSelectOnly`), nodes evaluate no relations at all.
 */
export class NodeReach {
  readonly #spaces: readonly Space[];
  readonly #isSelectOnly: boolean;

  constructor(spaces: readonly Space[], { isSelectOnly }: { readonly isSelectOnly: boolean }) {
    this.#spaces = spaces;
    this.#isSelectOnly = isSelectOnly;
  }

  resolveLink(space: Space, related: RelationFilter, origin: RelationOrigin): JoinLink {
    const other = findSpace(related.space, this.#spaces);
    const [near, far] = getJoinFields(space, related, other);

    // A relation in a client's filter sees only the related rows that the caller may read (`access`). A relation in a rule
    // sees all related rows, so its own filter takes the place of the rule of the related space.
    const filter = origin === 'rule' ? everyRow : related.filter;
    const rule = origin === 'rule' ? related.filter : related.access;
    return { space, near, far, other: { space: other, filter, rule } };
  }

  /** True if the nodes can evaluate all relations in the filter and the rule of a read. */
  covers({ space, filter, rule = everyRow }: Omit<ReadSelection, 'mode'>): boolean {
    return this.coversFilter(space, filter) && this.coversFilter(space, rule);
  }

  coversFilter(space: Space, filter: RowFilter): boolean {
    return (
      filter === everyRow ||
      listRelationFilters(filter).every((related) => this.coversRelation(space, related))
    );
  }

  /** True if the nodes can evaluate a relation, and all relations that are nested in it. */
  coversRelation(space: Space, related: RelationFilter): boolean {
    const link = this.resolveLink(space, related, 'filter');
    return this.canFollow(link) && this.covers(link.other);
  }

  /**
   * True if a node can look up the related rows of a link. Relations that are nested in the link are not
   * considered.
   */
  canFollow({ space, near, far, other }: JoinLink): boolean {
    if (this.#isSelectOnly) return false;
    return areColocated({ space, field: near }, { space: other.space, field: far });
  }
}
