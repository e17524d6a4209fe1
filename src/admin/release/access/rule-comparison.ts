import type { Rule } from '../../../records/model/rule.js';
import { lookUpSpace, type Space, type SpaceField } from '../../../records/model/space.js';
import type { DeclarationMatches } from './matches.js';

/*
 * Compares the row-level rules of the running declaration and of a new one. Each rule is first converted to a formula, in which a renamed
 * field or space has the same identity on both sides.
 */

export type RuleFormula =
  | boolean
  | { readonly kind: 'and' | 'or'; readonly parts: readonly RuleFormula[] }
  | { readonly kind: 'not'; readonly part: RuleFormula }
  /** Matches if a related row matches `part`. `key` identifies the relation. */
  | {
      readonly kind: 'relation';
      readonly key: string;
      readonly isRecursive?: boolean;
      readonly part: RuleFormula;
    }
  /** Matches if a test holds for any of the values. `key` identifies the test, such as an operator with a field. */
  | { readonly kind: 'test'; readonly key: string; readonly values: readonly string[] };

/**
 * True if each caller and row that match `narrow` also match `wide`. Compares only the structure of the formulas, so false means
 * "not proven".
 */
export function implies(narrow: RuleFormula, wide: RuleFormula): boolean {
  if (narrow === false || wide === true) return true;

  // "A or B" implies C if both A and B do. A implies "B and C" if it implies both.
  if (narrow !== true && narrow.kind === 'or') return narrow.parts.every((part) => implies(part, wide));
  if (wide !== false && wide.kind === 'and') return wide.parts.every((part) => implies(narrow, part));

  // "A and B" implies C if either A or B does. A implies "B or C" if it implies either.
  if (narrow !== true && narrow.kind === 'and') {
    const isOnePartEnough = narrow.parts.some((part) => implies(part, wide));
    if (isOnePartEnough) return true;
  }
  if (wide === false) return false;
  if (wide.kind === 'or') return wide.parts.some((part) => implies(narrow, part));
  if (narrow === true) return false;

  // The remaining formulas are comparable only with their own kind. A negation reverses the direction.
  if (narrow.kind === 'not' && wide.kind === 'not') return implies(wide.part, narrow.part);
  if (narrow.kind === 'relation' && wide.kind === 'relation') {
    // A parent is an ancestor, but not the reverse.
    const reachesFurther = narrow.isRecursive === true && wide.isRecursive !== true;
    return narrow.key === wide.key && !reachesFurther && implies(narrow.part, wide.part);
  }
  if (narrow.kind === 'test' && wide.kind === 'test')
    return narrow.key === wide.key && narrow.values.every((value) => wide.values.includes(value));
  return false;
}

/** Returns the formula that matches the callers with a permission. */
export function buildPermissionFormula(permission: string): RuleFormula {
  return { kind: 'test', key: 'permission', values: [permission] };
}

/** Converts the rules of both declarations to formulas. */
export class RuleFormulas {
  readonly #runningSpaces: readonly Space[];
  readonly #newSpaces: readonly Space[];
  /** The identity of each space and field of both declarations: its name in the running declaration, or else `new NAME`. */
  readonly #identities = new Map<Space | SpaceField, string>();

  constructor(matches: DeclarationMatches) {
    this.#runningSpaces = matches.before;
    this.#newSpaces = matches.spaces.map(({ space }) => space);
    for (const space of matches.before) {
      this.#identities.set(space, space.name);
      for (const field of space.fields) this.#identities.set(field, `${space.name}.${field.name}`);
    }

    for (const { space, before, fields } of matches.spaces) {
      this.#identities.set(space, this.#identify(before) ?? `new ${space.name}`);
      for (const match of fields) {
        const identity = this.#identify(match.before) ?? `new ${space.name}.${match.field.name}`;
        this.#identities.set(match.field, identity);
      }
    }
  }

  /**
   * Returns the formula of a rule, for a space of either declaration. `path` is the key of the rule in `space.rules`. If it is null,
   * there is no rule, and the formula is `true`.
   */
  build(space: Space, path: string | null): RuleFormula {
    return this.buildFromRule(space, space.rules.get(path ?? '') ?? true);
  }

  buildFromRule(space: Space, rule: Rule): RuleFormula {
    const isRunning = lookUpSpace(space.name, this.#runningSpaces) === space;
    const declaration = isRunning ? this.#runningSpaces : this.#newSpaces;
    return this.#convert(rule, space, declaration);
  }

  #identify(spaceOrField: Space | SpaceField | null | undefined): string | undefined {
    return spaceOrField == null ? undefined : this.#identities.get(spaceOrField);
  }

  /** Returns a key with all that decides which rows a test of the field matches: identity, type, collation and referenced space. */
  #buildFieldKey(fieldName: string, space: Space, declaration: readonly Space[]): string {
    const field = space.fields.find(({ name }) => name === fieldName);
    const target = field?.references == null ? undefined : lookUpSpace(field.references, declaration);
    return JSON.stringify([this.#identify(field), field?.type, field?.collation, this.#identify(target)]);
  }

  #convert(rule: Rule, space: Space, declaration: readonly Space[]): RuleFormula {
    if (typeof rule === 'boolean') return rule;
    if ('rules' in rule) {
      const parts = rule.rules.map((part) => this.#convert(part, space, declaration));
      return { kind: rule.kind, parts };
    }
    if (rule.kind === 'not') return { kind: 'not', part: this.#convert(rule.rule, space, declaration) };
    if (rule.kind === 'permission') return buildPermissionFormula(rule.permission);

    if (rule.kind === 'relation') {
      // A rule can use the former name of a renamed space.
      const relatedSpace = lookUpSpace(rule.space, declaration) ?? space;
      // `by` is the field with the reference. It is in the related space for a relation to a list, and in this space otherwise.
      const referringSpace = rule.isList ? relatedSpace : space;
      const referenceKey = this.#buildFieldKey(rule.by, referringSpace, declaration);
      const key = `${rule.isList ? 'list' : 'target'} ${referenceKey}`;
      const part = this.#convert(rule.rule, relatedSpace, declaration);
      return { kind: 'relation', key, isRecursive: rule.isRecursive === true, part };
    }

    const fieldKey = this.#buildFieldKey(rule.field, space, declaration);
    if (rule.kind === 'claim') return { kind: 'test', key: `claim ${fieldKey}`, values: [rule.claim] };
    // `eq` becomes `in` with one value, so that the two operators can be compared.
    if (rule.operator === 'eq' || rule.operator === 'in')
      return { kind: 'test', key: `in ${fieldKey}`, values: [rule.operand].flat().map(String) };
    return { kind: 'test', key: `${rule.operator} ${fieldKey}`, values: [JSON.stringify(rule.operand)] };
  }
}
