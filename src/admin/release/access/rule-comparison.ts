import type { Rule } from '../../../records/model/rule.js';
import type { Space, SpaceField } from '../../../records/model/space.js';
import type { Matches } from './matches.js';

/** A rule in a form that two declarations share: renamed fields and spaces have one identity. */
export type Formula =
  | boolean
  | { readonly kind: 'and' | 'or'; readonly parts: readonly Formula[] }
  | { readonly kind: 'not'; readonly part: Formula }
  | { readonly kind: 'relation'; readonly key: string; readonly part: Formula }
  /** Matches if what `key` names has one of the values. */
  | { readonly kind: 'test'; readonly key: string; readonly values: readonly string[] };

/**
 * True if each caller and row that match `narrow` also match `wide`. Decides by the form alone, so false means only that this is not
 * certain.
 */
export function implies(narrow: Formula, wide: Formula): boolean {
  if (narrow === false || wide === true) return true;
  if (narrow !== true && narrow.kind === 'or') return narrow.parts.every((part) => implies(part, wide));
  if (wide !== false && wide.kind === 'and') return wide.parts.every((part) => implies(narrow, part));
  if (narrow !== true && narrow.kind === 'and' && narrow.parts.some((part) => implies(part, wide)))
    return true;
  if (wide === false) return false;
  if (wide.kind === 'or') return wide.parts.some((part) => implies(narrow, part));
  if (narrow === true) return false;
  if (narrow.kind === 'not' && wide.kind === 'not') return implies(wide.part, narrow.part);
  if (narrow.kind === 'relation' && wide.kind === 'relation')
    return narrow.key === wide.key && implies(narrow.part, wide.part);
  if (narrow.kind === 'test' && wide.kind === 'test')
    return narrow.key === wide.key && narrow.values.every((value) => wide.values.includes(value));
  return false;
}

export const needsPermission = (permission: string): Formula => ({
  kind: 'test',
  key: 'permission',
  values: [permission],
});

/** Converts the rules of both declarations. */
export class Formulas {
  readonly #matches: Matches;
  /** A field or space of the new declaration has the identity of its match. */
  readonly #identities = new Map<Space | SpaceField, string>();

  constructor(matches: Matches) {
    this.#matches = matches;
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

  /** The rule of a space of either declaration that has this path; true without a path. */
  find(space: Space, path: string | null): Formula {
    const { before, spaces } = this.#matches;
    const all = before.includes(space) ? before : spaces.map((match) => match.space);
    return this.#convert(space.rules.get(path ?? '') ?? true, space, all);
  }

  #identify(named: Space | SpaceField | null | undefined): string | undefined {
    return named == null ? undefined : this.#identities.get(named);
  }

  /** A collation, a type and the target of a reference decide which rows a test of the field matches. */
  #describeField(name: string, space: Space, all: readonly Space[]): string {
    const field = space.fields.find((each) => each.name === name);
    const target = all.find((each) => each.name === field?.references);
    return JSON.stringify([this.#identify(field), field?.type, field?.collation, this.#identify(target)]);
  }

  #convert(rule: Rule, space: Space, all: readonly Space[]): Formula {
    if (typeof rule === 'boolean') return rule;
    if ('rules' in rule)
      return { kind: rule.kind, parts: rule.rules.map((part) => this.#convert(part, space, all)) };
    if (rule.kind === 'not') return { kind: 'not', part: this.#convert(rule.rule, space, all) };
    if (rule.kind === 'permission') return needsPermission(rule.permission);
    if (rule.kind === 'relation') {
      // A rule can name the former API of a renamed space.
      const other = all.find(({ name, renamedFrom }) => [name, renamedFrom].includes(rule.space)) ?? space;
      const reference = this.#describeField(rule.by, rule.isList ? other : space, all);
      const key = `${rule.isList ? 'list' : 'target'} ${reference}`;
      return { kind: 'relation', key, part: this.#convert(rule.rule, other, all) };
    }
    const field = this.#describeField(rule.field, space, all);
    if (rule.kind === 'claim') return { kind: 'test', key: `claim ${field}`, values: [rule.claim] };
    if (rule.operator === 'eq' || rule.operator === 'in')
      return { kind: 'test', key: `in ${field}`, values: [rule.operand].flat().map(String) };
    return { kind: 'test', key: `${rule.operator} ${field}`, values: [JSON.stringify(rule.operand)] };
  }
}
