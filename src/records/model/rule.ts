import type { StoredValue } from '../values/stored-value.js';

/* Rules by row: docs/row-rules.md. A rule is known by its path in config.yaml, such as `spaces.articles.read`. */

/** Those that a caller has. */
export type Permissions = Pick<ReadonlySet<string>, 'has'>;

/** A filter that depends on the caller. Fields have their names in the declaration. */
export type Rule =
  | boolean
  | { readonly kind: 'and' | 'or'; readonly rules: readonly Rule[] }
  | { readonly kind: 'not'; readonly rule: Rule }
  | { readonly kind: 'permission'; readonly permission: string }
  | { readonly kind: 'claim'; readonly field: string; readonly claim: string }
  | {
      readonly kind: 'condition';
      readonly field: string;
      readonly operator: string;
      readonly operand: StoredValue | readonly StoredValue[];
    }
  | {
      readonly kind: 'relation';
      readonly space: string;
      readonly by: string;
      readonly isList: boolean;
      readonly rule: Rule;
    };

/** A rule, and all rules inside it. */
export function partsOf(rule: Rule): readonly Exclude<Rule, boolean>[] {
  if (typeof rule === 'boolean') return [];
  return [rule, ...('rules' in rule ? rule.rules : 'rule' in rule ? [rule.rule] : []).flatMap(partsOf)];
}

/** Whether a rule matches, if the permissions alone decide that. Null if it depends on the row or on claims. */
export function decideRule(rule: Rule, permissions: Permissions): boolean | null {
  if (typeof rule === 'boolean') return rule;
  if (rule.kind === 'permission') return permissions.has(rule.permission);
  if ('rules' in rule) {
    const [results, decisive] = [rule.rules.map((each) => decideRule(each, permissions)), rule.kind === 'or'];
    if (results.includes(decisive)) return decisive;
    return results.includes(null) ? null : !decisive;
  }
  const inner = 'rule' in rule ? decideRule(rule.rule, permissions) : null;
  if (rule.kind === 'not') return inner === null ? null : !inner;
  return inner === false ? false : null;
}
