import { findSpace, type Space } from '../../model/space.js';
import { buildExpiringFilter, type Period, type RuleTimes } from '../../query/expiry.js';
import {
  createCompoundFilter,
  intersectFilters,
  listRelationFilters,
  negateFilter,
  noRow,
  omitNestedFilters,
  uniteFilters,
  type RelationFilter,
  type RowFilter,
} from '../../query/filter.js';
import { createExpiringRowsRead } from '../../query/read.js';
import type { Access } from '../access.js';
import type { RowTestScope } from '../row-tests.js';
import type { RuleClock } from '../rule-clock.js';
import { listReadRules, type ReadRules } from './caller-view.js';

interface TimelineOptions {
  readonly access: Access;
  readonly ruleClock: Pick<RuleClock, 'read'>;
}

interface TimedRules {
  readonly time: number;
  readonly rules: ReadRules;
}

/**
 * The rules of a subscriber whose related rows can expire (query/expiry.ts), at two times:
 * - `verified`: the subscriber's copy of the rows is known to agree with these rules. The cursor has their time.
 * - `latest`: further changes are evaluated with these rules. They are sent only if both rules show the same rows.
 */
export class RuleTimeline {
  verified: TimedRules;
  latest: TimedRules;
  readonly #space: Space;
  readonly #options: TimelineOptions;

  constructor(space: Space, options: TimelineOptions) {
    this.#space = space;
    this.#options = options;
    this.latest = this.#buildTimedRules(options.ruleClock.read());
    this.verified = this.latest;
  }

  /** True if the two rules can differ. */
  get hasUnverifiedPeriod(): boolean {
    return this.verified.time !== this.latest.time;
  }

  resumeAt(time: number): void {
    this.verified = this.#buildTimedRules(time);
  }

  /** Moves `latest` to the present. */
  advance(): void {
    const time = this.#options.ruleClock.read();
    if (time !== this.latest.time) this.latest = this.#buildTimedRules(time);
  }

  markVerified(): void {
    this.verified = this.latest;
  }

  /** Returns a filter for each rule, which matches at least the rows on which that rule has had different results between the two times. */
  listDifferences(): readonly RowFilter[] {
    const { from, to } = this.#period;
    const sometimes = this.#buildRules({ granting: from, denying: to });
    const always = this.#buildRules({ granting: to, denying: from });
    return sometimes.map((rule, index) => intersectFilters([rule, negateFilter(always[index] ?? noRow)]));
  }

  /**
   * Resolves to a filter for each rule, which matches the rows that are linked to a row that has expired between the two times. Indexes can
   * serve it, and it is `noRow` if there is no such row. Rejects like a read.
   */
  findLinkedRows(scope: RowTestScope): Promise<readonly RowFilter[]> {
    const period = this.#period;
    const { rules } = period.from === this.verified.time ? this.verified : this.latest;
    return Promise.all(rules.map((rule) => findRowsLinkedToExpired(rule, period, scope)));
  }

  /** The cursor can be ahead of this gateway's clock. */
  get #period(): Period {
    const times = [this.verified.time, this.latest.time];
    return { from: Math.min(...times), to: Math.max(...times) };
  }

  #buildTimedRules(time: number): TimedRules {
    return { time, rules: this.#buildRules({ granting: time, denying: time }) };
  }

  #buildRules(times: RuleTimes): ReadRules {
    return listReadRules(this.#space, this.#options.access.at(times));
  }
}

async function findRowsLinkedToExpired(
  filter: RowFilter,
  period: Period,
  scope: RowTestScope,
): Promise<RowFilter> {
  const followRelation = async (related: RelationFilter): Promise<RowFilter> => {
    const relatedRows = await Promise.all([
      findExpiredRows(related, period, scope),
      findRowsLinkedToExpired(related.filter, period, scope),
    ]);
    const relatedFilter = uniteFilters(relatedRows);
    if (relatedFilter === noRow) return noRow;
    return createCompoundFilter({ $related: [{ ...related, filter: relatedFilter }] });
  };
  return uniteFilters(await Promise.all(listRelationFilters(filter).map(followRelation)));
}

/** Resolves to the filter of the rows that can have counted for a relation, and have expired in the period. `noRow` if none exists. */
async function findExpiredRows(
  related: RelationFilter,
  period: Period,
  { spaces, source }: RowTestScope,
): Promise<RowFilter> {
  const space = findSpace(related.space, spaces);
  if (space.expires === null) return noRow;

  const expiring = buildExpiringFilter(space.expires, period);
  // The walk of a tree also depends on rows that fail its conditions.
  const isWalk = related.is_recursive !== undefined;
  const filter = isWalk ? expiring : intersectFilters([expiring, omitNestedFilters(related.filter)]);
  const { rows } = await source.read({
    ...createExpiringRowsRead(space, { filter, limit: 1 }),
    fields: space.key,
  });
  return rows.length === 0 ? noRow : filter;
}
