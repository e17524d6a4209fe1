import { isDeepStrictEqual } from 'node:util';
import type { Claims } from '../../base/claims.js';
import { createPresetRule, findExpiryRulePath } from '../model/implied-rules.js';
import type { Rule } from '../model/rule.js';
import type { Space, SpaceField } from '../model/space.js';
import { parseValueToStore } from '../model/values.js';
import { findNewExpiry, listGivenPresets } from '../query/guarded-fields.js';
import { readClaimInputs } from '../query/rule-filter.js';
import { getNewRowValues, type StepKind, type WriteStep } from '../query/write.js';

/* Applies the rules of model/implied-rules.ts to one step. The node evaluates them with the declared rules, so a retry gets its outcome. */

/** Returns what the presets that a step gives demand of its row. For an upsert, `kind` tells whether it updates or adds its row. */
export function listPresetRules(step: WriteStep, kind: StepKind, claims: Claims): readonly Rule[] {
  return listGivenPresets(step, kind).map((field) => {
    const value = kind === 'add' ? getNewRowValues(step)?.[field.index] : getChange(step, field);
    if (!isClaimValue(value, field, claims)) return false;
    return kind === 'add' ? true : createPresetRule(field);
  });
}

/** Returns undefined for an increment, whose result only the node knows. */
const getChange = (step: WriteStep, { name }: SpaceField): unknown =>
  'changes' in step ? step.changes[name] : undefined;

/** Compares exactly, also in a field with a collation. */
function isClaimValue(value: unknown, field: SpaceField, claims: Claims): boolean {
  const inputs = readClaimInputs(claims, field.preset ?? '', field);
  return inputs.some((input) => isDeepStrictEqual(parseValueToStore(input, field, field.graphqlName), value));
}

/** Returns what an update demands of its stored row for the time at which that row expires. Null if it demands nothing. */
export function findExpiryRule(step: WriteStep): Rule | null {
  const { space } = step;
  const time = findNewExpiry(step);
  if (time === null || space.expires === null) return null;

  const expiresNoLater: Rule = {
    kind: 'condition',
    field: space.expires.name,
    operator: 'lte',
    operand: time,
  };
  return { kind: 'or', rules: [expiresNoLater, getRemoveRule(space)] };
}

const getRemoveRule = (space: Space): Rule => space.rules.get(findExpiryRulePath(space) ?? '') ?? true;
