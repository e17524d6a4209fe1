import type { StoredValue } from '../values/stored-value.js';

/*
 * Row-level rules decide which rows a caller may read or write (docs/row-rules.md). A rule is identified by its path in
 * config.yaml, such as `spaces.articles.read`.
 */

/** The permissions that a caller has. */
export interface Permissions extends Pick<ReadonlySet<string>, 'has'> {
  /** The pseudo-permissions of rules (permissions.ts) that no token can have. */
  readonly unattainable?: ReadonlySet<string> | undefined;
  /** What messages call each rule, by its path: field-paths.ts. */
  readonly ruleNames?: ReadonlyMap<string, string>;
}

/** A filter that depends on the caller. Fields have their names in the declaration. */
export type Rule =
  | boolean
  | { readonly kind: 'and' | 'or'; readonly rules: readonly Rule[] }
  | { readonly kind: 'not'; readonly rule: Rule }
  | { readonly kind: 'permission'; readonly permission: string }
  /** Matches if the field equals a claim of the caller's token. */
  | { readonly kind: 'claim'; readonly field: string; readonly claim: string }
  | {
      readonly kind: 'condition';
      readonly field: string;
      readonly operator: string;
      readonly operand: StoredValue | readonly StoredValue[];
    }
  | RelationRule;

/** Matches if a related row in `space` matches `rule`. */
export interface RelationRule {
  readonly kind: 'relation';
  readonly space: string;
  /** The foreign key: a field of the related row if `isList`, otherwise of the tested row. */
  readonly by: string;
  readonly isList: boolean;
  /** See `Relation`. */
  readonly isRecursive?: true;
  /** True if each row is known to have a related row. A caller for whom `rule` matches all rows then needs no lookup. */
  readonly alwaysExists: boolean;
  readonly rule: Rule;
}

/** One way to be allowed an update: the stored row matches `before`, and the changed row matches `after`. */
export interface UpdateCase<Condition = Rule> {
  readonly before: Condition;
  readonly after: Condition;
}

type Combination = Extract<Rule, { kind: 'and' | 'or' | 'not' }>;

export const isCombination = (rule: Exclude<Rule, boolean>): rule is Combination =>
  rule.kind === 'and' || rule.kind === 'or' || rule.kind === 'not';

/** Lists the rules directly inside a rule. That of a relation tests the related row. */
export function listSubrules(rule: Exclude<Rule, boolean>): readonly Rule[] {
  if ('rules' in rule) return rule.rules;
  return 'rule' in rule ? [rule.rule] : [];
}

/** Returns a rule and all rules nested in it, also inside relations, except for the constants true and false. */
export const flattenRule = (rule: Rule): readonly Exclude<Rule, boolean>[] =>
  typeof rule === 'boolean' ? [] : [rule, ...listSubrules(rule).flatMap(flattenRule)];

/** Lists what a rule combines with `and`, `or` and `not`, except for constants. Does not enter relations. */
export function listRuleTerms(rule: Rule): readonly Exclude<Rule, boolean | Combination>[] {
  if (typeof rule === 'boolean') return [];
  return isCombination(rule) ? listSubrules(rule).flatMap(listRuleTerms) : [rule];
}

/** Lists the fields of the row itself that a rule depends on. */
export const listTestedFieldNames = (rule: Rule): readonly string[] =>
  listRuleTerms(rule).flatMap((term) => {
    if (term.kind === 'relation') return term.isList ? [] : term.by;
    return term.kind === 'permission' ? [] : term.field;
  });

const splitAnd = (rule: Rule): readonly Rule[] =>
  typeof rule !== 'boolean' && rule.kind === 'and' ? rule.rules.flatMap(splitAnd) : [rule];

const followsReference = (rule: Rule): rule is RelationRule =>
  typeof rule !== 'boolean' && rule.kind === 'relation' && !rule.isList && !rule.isRecursive;

/**
 * Combines rules of one space with AND. Relations by the same reference lead to the same row, so they become one relation,
 * and a part that occurs twice is kept once. The `read` and `write` rules of a chain of spaces thus follow the chain only once.
 */
export function intersectRules(rules: readonly Rule[]): Rule {
  const parts: Rule[] = [];
  for (const part of rules.flatMap(splitAnd)) {
    if (part === true || parts.includes(part)) continue;
    if (!followsReference(part)) {
      parts.push(part);
      continue;
    }

    const earlier = parts.filter(followsReference).find(({ by }) => by === part.by);
    if (earlier === undefined) {
      parts.push(part);
      continue;
    }
    const rule = intersectRules([earlier.rule, part.rule]);
    const alwaysExists = earlier.alwaysExists && part.alwaysExists;
    parts[parts.indexOf(earlier)] = { ...earlier, alwaysExists, rule };
  }
  return parts.length > 1 ? { kind: 'and', rules: parts } : (parts[0] ?? true);
}

/** Returns whether a rule matches, if the permissions alone decide that. Null if it depends on the row or on claims. */
export function decideRule(rule: Rule, permissions: Permissions): boolean | null {
  if (typeof rule === 'boolean') return rule;

  switch (rule.kind) {
    case 'permission':
      return permissions.has(rule.permission);
    case 'and': {
      const results = rule.rules.map((part) => decideRule(part, permissions));
      if (results.includes(false)) return false;
      return results.includes(null) ? null : true;
    }
    case 'or': {
      const results = rule.rules.map((part) => decideRule(part, permissions));
      if (results.includes(true)) return true;
      return results.includes(null) ? null : false;
    }
    case 'not': {
      const result = decideRule(rule.rule, permissions);
      return result === null ? null : !result;
    }
    case 'relation': {
      const result = decideRule(rule.rule, permissions);
      // Even if the inner rule is always true, the result can depend on whether a related row exists.
      return result === true && !rule.alwaysExists ? null : result;
    }
    case 'claim':
    case 'condition':
      return null;
    default:
      return rule satisfies never;
  }
}
