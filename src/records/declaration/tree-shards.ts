import { findShardCrossing } from '../model/colocation.js';
import { flattenRule, type Rule } from '../model/rule.js';
import { findRulePath, findSpace, listDeclaredSpaces, type Space } from '../model/space.js';
import type { ReportProblem } from './declared-entries.js';

/* One node walks a whole tree, and can test the rows on its way only against rows of its own shard. */

const advice = 'remove that relation from the rule, or the sharding_key of the space that it leads to';

/** Reports each rule for which the walk of a tree would need rows of another shard. */
export function checkTreeShards(spaces: readonly Space[], report: ReportProblem): void {
  for (const space of listDeclaredSpaces(spaces)) {
    const hasTree = space.shardingKey === null && space.fields.some(({ isTree }) => isTree);
    for (const [path, rule] of space.rules) {
      const appliesToEachWalk = hasTree && path === findRulePath(space, 'read');
      const reference = appliesToEachWalk
        ? findShardCrossing(rule, space, spaces)
        : findCrossingInWalk(rule, spaces);
      if (reference !== null)
        report(path, `would cross shards at ${reference} while a node walks a tree; ${advice}`);
    }
  }
}

function findCrossingInWalk(rule: Rule, spaces: readonly Space[]): string | null {
  for (const part of flattenRule(rule)) {
    if (part.kind !== 'relation' || part.isRecursive !== true) continue;
    const reference = findShardCrossing(part.rule, findSpace(part.space, spaces), spaces);
    if (reference !== null) return reference;
  }
  return null;
}
