import { createHash } from 'node:crypto';
import { findClaim } from '../../base/claims.js';
import type { RelationRule, Rule } from '../model/rule.js';
import { findField, findRulePath, findSpace, type Space, type SpaceField } from '../model/space.js';
import type { CallerCredentials } from './rule-filter.js';

/*
 * A release can change what a subscriber may read, without any entry in a change log. So a cursor of changes has a stamp of the read
 * rules under which it was made, and expires if they have changed for its subscriber.
 *
 * A rule has up to four hashes, and counts as unchanged if it shares one with the cursor:
 * - As declared, and as it applies to the caller. So a cursor stays valid for another caller until a release changes the rule, and for
 *   its own caller as long as releases change only the parts for others.
 * - With former and with present names. So a cursor stays valid across a rename, and when `renamed_from` is deleted.
 *
 * The values of claims are not hashed. There are thus few different stamps, and subscribers still share their events.
 */

/** The hashes of each read rule of a space: by the name of its field, or under `rowRuleName`. What has no rule has no entry. */
export type RuleStamp = ReadonlyMap<string, readonly string[]>;

const rowRuleName = '';

/** Eight characters are enough: a forged stamp reveals nothing. */
const hashLength = 8;

interface StampScope {
  readonly spaces: readonly Space[];
  /** Null if no rules apply to the caller. */
  readonly caller: CallerCredentials | null;
}

/** Returns the stamp of the rule for whole rows, and of the rules for single fields. */
export function createRuleStamp(space: Space, scope: StampScope): RuleStamp {
  const stamp = new Map<string, readonly string[]>();
  const addRule = (path: string | null, names: readonly string[]): void => {
    const rule = path === null ? undefined : space.rules.get(path);
    if (rule === undefined) return;
    const hashes = listHashes(rule, space, scope);
    for (const name of names) stamp.set(name, hashes);
  };

  addRule(findRulePath(space, 'read'), [rowRuleName]);
  for (const field of space.fields) addRule(field.readRule, listFieldNames(field));
  return stamp;
}

/** True if a subscriber that gets these fields may see other rows or values than under an earlier stamp. */
export function haveRulesChanged(
  earlier: RuleStamp,
  present: RuleStamp,
  fields: readonly SpaceField[],
): boolean {
  const hasChanged = (names: readonly string[]): boolean => {
    const earlierHashes = findHashes(earlier, names);
    return !findHashes(present, names).some((hash) => earlierHashes.includes(hash));
  };
  return hasChanged([rowRuleName]) || fields.map(listFieldNames).some(hasChanged);
}

const listFieldNames = ({ name, renamedFrom }: SpaceField): readonly string[] =>
  renamedFrom === null ? [name] : [name, renamedFrom];

function findHashes(stamp: RuleStamp, names: readonly string[]): readonly string[] {
  const hashes = names.flatMap((name) => stamp.get(name) ?? []);
  return hashes.length > 0 ? hashes : [hashOfNoRule];
}

const hashForm = (form: NormalForm): string =>
  createHash('sha256').update(JSON.stringify(form)).digest('base64url').slice(0, hashLength);

const hashOfNoRule = hashForm(true);

function listHashes(rule: Rule, space: Space, { spaces, caller }: StampScope): readonly string[] {
  const forms = [formerNames, presentNames].flatMap((names) => {
    const declared = normalize(rule, space, { spaces, names, caller: null });
    const effective = caller === null ? true : normalize(rule, space, { spaces, names, caller });
    return [declared, effective];
  });
  return [...new Set(forms.map(hashForm))];
}

interface Names {
  readonly ofSpace: (space: Space) => string;
  readonly ofField: (field: SpaceField) => string;
}

const formerNames: Names = {
  ofSpace: ({ name, renamedFrom }) => renamedFrom ?? name,
  ofField: ({ name, renamedFrom }) => renamedFrom ?? name,
};
const presentNames: Names = {
  ofSpace: ({ name, renamedTo }) => renamedTo ?? name,
  ofField: ({ name }) => name,
};

/** A rule without constant parts, and without the order and the nesting of its `and` and `or`. */
type NormalForm = boolean | { readonly kind: string; readonly parts: readonly unknown[] };

interface NormalScope {
  readonly spaces: readonly Space[];
  readonly names: Names;
  /** Decides the permissions, and the claims that its token lacks. Null leaves both open. */
  readonly caller: CallerCredentials | null;
  /** True inside an odd number of `not`, where a missing claim counts as a match: rule-filter.ts. */
  readonly isNegated?: boolean;
}

function normalize(rule: Rule, space: Space, scope: NormalScope): NormalForm {
  if (typeof rule === 'boolean') return rule;
  const { names, caller, isNegated = false } = scope;
  const { kind } = rule;

  switch (kind) {
    case 'permission':
      return caller?.permissions.has(rule.permission) ?? { kind, parts: [rule.permission] };
    case 'claim': {
      const lacksClaim = caller !== null && [findClaim(caller.claims, rule.claim) ?? []].flat().length === 0;
      if (lacksClaim) return isNegated;
      return { kind, parts: [names.ofField(findField(rule.field, space)), rule.claim] };
    }
    case 'condition': {
      const operands = sortDistinct([rule.operand].flat());
      return { kind, parts: [names.ofField(findField(rule.field, space)), rule.operator, operands] };
    }
    case 'not': {
      const negated = normalize(rule.rule, space, { ...scope, isNegated: !isNegated });
      return typeof negated === 'boolean' ? !negated : { kind, parts: [negated] };
    }
    case 'relation':
      return normalizeRelation(rule, space, scope);
    case 'and':
    case 'or':
      return combineForms(
        kind,
        rule.rules.map((part) => normalize(part, space, scope)),
      );
    default:
      return kind satisfies never;
  }
}

function normalizeRelation(relation: RelationRule, space: Space, scope: NormalScope): NormalForm {
  const { kind, isList, isRecursive = false, alwaysExists } = relation;
  const relatedSpace = findSpace(relation.space, scope.spaces);
  const condition = normalize(relation.rule, relatedSpace, scope);
  if (condition === false) return false;
  if (condition === true && alwaysExists) return true;

  const reference = findField(relation.by, isList ? relatedSpace : space);
  const link = [scope.names.ofSpace(relatedSpace), scope.names.ofField(reference), isList, isRecursive];
  const expiry = relatedSpace.expires === null ? [] : [scope.names.ofField(relatedSpace.expires)];
  return { kind, parts: [...link, condition, ...expiry] };
}

function combineForms(kind: 'and' | 'or', forms: readonly NormalForm[]): NormalForm {
  const decisive = kind === 'or';
  if (forms.includes(decisive)) return decisive;

  const openForms = sortDistinct(forms.filter((form) => typeof form !== 'boolean'));
  if (openForms.length <= 1) return openForms[0] ?? !decisive;
  return {
    kind,
    parts: sortDistinct(openForms.flatMap((form) => (form.kind === kind ? form.parts : [form]))),
  };
}

function sortDistinct<Item>(items: readonly Item[]): readonly Item[] {
  const itemsByText = new Map(items.map((item) => [JSON.stringify(item), item]));
  return [...itemsByText].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, item]) => item);
}
