import { listRuleTerms, type Rule } from './rule.js';
import { lookUpSpace, type Space } from './space.js';

interface ClaimComparison {
  readonly claim: string;
  readonly space: Space;
  readonly fieldName: string;
}

/** Lists the fields that the rules of a space compare with claims, also those of related spaces that are in `spaces`. */
export function listClaimComparisons(
  ruledSpace: Space,
  spaces: readonly Space[],
): readonly ClaimComparison[] {
  const listInRule = (rule: Rule, space: Space): readonly ClaimComparison[] =>
    listRuleTerms(rule).flatMap((term) => {
      if (term.kind === 'claim') return { claim: term.claim, space, fieldName: term.field };
      if (term.kind !== 'relation') return [];
      const relatedSpace = lookUpSpace(term.space, spaces);
      return relatedSpace === undefined ? [] : listInRule(term.rule, relatedSpace);
    });
  return [...ruledSpace.rules.values()].flatMap((rule) => listInRule(rule, ruledSpace));
}
