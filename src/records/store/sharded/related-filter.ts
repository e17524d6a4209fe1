import { GraphQLError } from 'graphql';
import { fits, Row } from '../../model/row.js';
import { findSpace, type Space, type SpaceField } from '../../model/space.js';
import {
  allOf,
  combined,
  endsOf,
  type Conditions,
  type Related,
  type RowFilter,
} from '../../query/filter.js';
import type { Selection } from '../../query/read.js';
import { sharesBuckets } from './bucket-of.js';
import { maxListLength } from '../../values/operators.js';

/** Of all relations of one filter. It is the number of values that a client can put in a filter itself. */
const maxRelatedRows = 1_000;

class TooManyRelatedRowsError extends GraphQLError {
  constructor({ names }: Space) {
    super(
      `The relations of a filter may match ${maxRelatedRows} rows at most across shards: narrow the filter of ${names.many}`,
      { extensions: { code: 'LIMIT_EXCEEDED', limit: 'relatedRows', max: maxRelatedRows } },
    );
  }
}

/** True if the filter has a relation whose rows can be on different shards. */
export function crossesShards(space: Space, filter: RowFilter, spaces: readonly Space[]): boolean {
  const { $and = [], $or = [], $not = [], $related = [] } = filter;
  return (
    [$and, $or, $not].flat().some((part) => crossesShards(space, part, spaces)) ||
    $related.some((related) => {
      const other = findSpace(related.space, spaces);
      return !isWithinShard(space, related, other) || crossesShards(other, related.filter, spaces);
    })
  );
}

/** True if related rows are in one bucket, or both on the home shard. */
function isWithinShard(space: Space, related: Related, other: Space): boolean {
  if (space.shardingKey === null) return other.shardingKey === null;
  const [near, far] = endsOf(space, related, other);
  return sharesBuckets([space, near], [other, far]);
}

/** Copies `eq` and `in` to the other side of a relation: one customer's orders are few, however many orders there are. */
const restrictionOf = (far: SpaceField, conditions: Conditions = {}): readonly RowFilter[] =>
  Object.entries(conditions)
    .filter(([operator]) => operator === 'eq' || operator === 'in')
    .map(([operator, value]) => ({ [far.name]: { [operator]: value } }));

/** Reads up to `limit` matching rows. */
type ReadRows = (selection: Omit<Selection, 'mode'>, limit: number) => Promise<readonly Row[]>;

/** Replaces those relations in one filter by the values of the rows that they match. */
export class RelationResolver {
  readonly #spaces: readonly Space[];
  readonly #readRows: ReadRows;
  #rowsLeft = maxRelatedRows;

  constructor(spaces: readonly Space[], readRows: ReadRows) {
    this.#spaces = spaces;
    this.#readRows = readRows;
  }

  /**
   * One relation after the other, so that a filter beyond the limit reads no more than that. `around` has the conditions of
   * the enclosing filters: the result need not be right for rows that fail them.
   */
  async resolve(space: Space, filter: RowFilter, around: readonly RowFilter[] = []): Promise<RowFilter> {
    const { $and = [], $or, $not, $related = [], ...fields } = filter;
    const known = [...around, fields];
    const parts = await this.#resolveEach(space, $and, known);
    if ($or !== undefined) parts.push(combined({ $or: await this.#resolveEach(space, $or, known) }));
    if ($not !== undefined) parts.push(combined({ $not: await this.resolve(space, $not, known) }));
    for (const related of $related) parts.push(await this.#resolveRelation(space, related, known));
    return allOf([fields, ...parts]);
  }

  async #resolveEach(
    space: Space,
    filters: readonly RowFilter[],
    known: readonly RowFilter[],
  ): Promise<RowFilter[]> {
    const resolved = [];
    for (const filter of filters) resolved.push(await this.resolve(space, filter, known));
    return resolved;
  }

  async #resolveRelation(space: Space, related: Related, known: readonly RowFilter[]): Promise<RowFilter> {
    const other = findSpace(related.space, this.#spaces);
    const filter = await this.resolve(other, related.filter);
    if (isWithinShard(space, related, other)) return combined({ $related: [{ ...related, filter }] });
    const [near, far] = endsOf(space, related, other);
    const relevant = known.flatMap(({ [near.name]: conditions }) => restrictionOf(far, conditions));
    // Inside `$and`, the filter has a budget, as it has inside a relation.
    const rows = await this.#readRows(
      { space: other, filter: combined({ $and: [filter, ...relevant] }), rule: related.access },
      this.#rowsLeft + 1,
    );
    this.#rowsLeft -= rows.length;
    if (this.#rowsLeft < 0) throw new TooManyRelatedRowsError(other);
    const referring = rows.filter((row) => fits(Row.readOrDefault(row, far), far));
    const values = [...new Set(referring.map((row) => Row.idPart(row, far)))];
    const $or: RowFilter[] = [];
    while (values.length > 0) $or.push({ [near.name]: { in: values.splice(0, maxListLength) } });
    return combined({ $or });
  }
}
