import { findShardCrossing } from '../model/colocation.js';
import { listOperands } from '../model/derived.js';
import { listRuleTerms, type Rule } from '../model/rule.js';
import {
  findRulePath,
  findSpace,
  listDeclaredSpaces,
  listReadableFields,
  toRelationRule,
  type Space,
  type SpaceField,
} from '../model/space.js';
import type { ReportProblem } from './declared-entries.js';

/* A node computes a derived field from the rows of its own shard, and applies the rules of the caller to these rows. */

/** Reports each derived field that would need rows of another shard. */
export function checkDerivedShards(spaces: readonly Space[], report: ReportProblem): void {
  for (const space of listDeclaredSpaces(spaces)) {
    for (const field of space.derived) {
      const reference = findDerivedCrossing(field, space, spaces);
      if (reference === null) continue;
      report(
        `spaces.${space.name}.derived.${field.name}`,
        `would cross shards at ${reference}, by itself or by a rule; give both sides of that reference the same sharding_key, or none`,
      );
    }
  }
}

/** Returns the first reference by which the reading of a field leaves the shard of its row, or null. */
export const findDerivedCrossing = (
  field: SpaceField,
  space: Space,
  spaces: readonly Space[],
): string | null => findShardCrossing(collectRelations(field, space, spaces), space, spaces);

const getRule = ({ rules }: Space, path: string | null): Rule =>
  path === null ? true : (rules.get(path) ?? true);

/** Returns a rule that has all relations which a node follows to read a field. */
function collectRelations(
  { derivation, readRule }: SpaceField,
  space: Space,
  spaces: readonly Space[],
): Rule {
  if (derivation === undefined) return getRule(space, readRule);
  const owner = derivation.kind === 'related' ? findSpace(derivation.relation.space, spaces) : space;
  const rules = listOperands(derivation).map((operand) => collectRelations(operand, owner, spaces));
  if (derivation.kind !== 'related') return { kind: 'and', rules };

  const { relation, filter } = derivation;
  const ofOperands = toRelationRule(relation, { kind: 'and', rules });
  const ofFilter = collectFilterRelations(toRelationRule(relation, filter), space, spaces);
  const ofReference = relation.isList || getRule(space, relation.field.readRule);
  return { kind: 'and', rules: [ofOperands, ofFilter, ofReference] };
}

/** Returns a rule that has the relations of a filter, and the rules of the fields and spaces that the filter tests. */
function collectFilterRelations(filter: Rule, space: Space, spaces: readonly Space[]): Rule {
  const rules = listRuleTerms(filter).map((term): Rule => {
    if (term.kind === 'permission') return true;
    if (term.kind !== 'relation') {
      const field = listReadableFields(space).find(({ name }) => name === term.field);
      return field === undefined || collectRelations(field, space, spaces);
    }

    const related = findSpace(term.space, spaces);
    const ofFilter = collectFilterRelations(term.rule, related, spaces);
    const ofSpace = getRule(related, findRulePath(related, 'read'));
    return { ...term, rule: { kind: 'and', rules: [ofFilter, ofSpace] } };
  });
  return { kind: 'and', rules };
}
