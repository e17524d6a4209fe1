import { listRuleTerms, type Rule } from './rule.js';
import { findField, isShardedById, lookUpSpace, type Space, type SpaceField } from './space.js';

/* Tells whether related rows are always on one shard, so that a node can follow their relation. */

interface JoinSide {
  readonly space: Space;
  readonly field: SpaceField;
}

const isShardedByField = ({ space: { shardingKey }, field }: JoinSide): boolean =>
  shardingKey?.length === 1 && shardingKey[0].name === field.name;

/** True if rows of two spaces have the same bucket whenever the two fields are equal. */
export function sharesBuckets(a: JoinSide, b: JoinSide): boolean {
  if (!isShardedByField(a) || !isShardedByField(b)) return false;
  // A generated id and a hashed key map the same value to different buckets.
  return isShardedById(a.space.shardingKey) === isShardedById(b.space.shardingKey);
}

/** True if rows of two spaces are on the same shard whenever the two fields are equal. */
export function areColocated(a: JoinSide, b: JoinSide): boolean {
  // All spaces without a sharding key are on the same shard.
  if (a.space.shardingKey === null) return b.space.shardingKey === null;
  return sharesBuckets(a, b);
}

/** Returns the first reference by which a rule of `space` leaves the shard of its row, such as `orders.customer_id`, or null. */
export function findShardCrossing(rule: Rule, space: Space, spaces: readonly Space[]): string | null {
  for (const relation of listRuleTerms(rule).filter((term) => term.kind === 'relation')) {
    const other = lookUpSpace(relation.space, spaces);
    if (other === undefined) continue;
    const referring = relation.isList ? other : space;
    const target = relation.isList ? space : other;
    const reference = { space: referring, field: findField(relation.by, referring) };
    if (!areColocated(reference, { space: target, field: target.key[0] }))
      return `${referring.name}.${relation.by}`;

    const nestedCrossing = findShardCrossing(relation.rule, other, spaces);
    if (nestedCrossing !== null) return nestedCrossing;
  }
  return null;
}
