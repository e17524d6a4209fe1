import type { RelationRule, Rule } from '../model/rule.js';
import {
  findField,
  findRulePath,
  findSpace,
  toRelationRule,
  type ArithmeticKind,
  type Derivation,
  type Space,
  type SpaceField,
} from '../model/space.js';
import { isFloat, type TypeName } from '../values/field-types.js';
import {
  createCompoundFilter,
  everyRow,
  intersectFilters,
  negateFilter,
  noRow,
  toRelationFilter,
  uniteFilters,
  type RelationFilter,
  type RowFilter,
} from './filter.js';

/*
 * Turns derived fields into the definitions that a request carries: docs/protocol.md#derived-fields. All rules of the caller are
 * filled in here, so that a node computes with only the rows and values which that caller can see.
 */

type Term = { readonly field: string } | { readonly constant: string | number };

type Computation =
  | {
      readonly kind: 'related';
      readonly take: string;
      readonly relation: RelationFilter;
      readonly field?: string;
      /** In a tree: the rows whose reference the walk follows. */
      readonly rule?: RowFilter;
    }
  | { readonly kind: 'visible'; readonly field: string; readonly rule: RowFilter }
  | {
      readonly kind: 'json';
      readonly field: string;
      readonly keys: readonly string[];
      readonly collation?: string;
    }
  | { readonly kind: 'round'; readonly field: string; readonly scale: number }
  | { readonly kind: 'rank'; readonly field: string; readonly values: readonly string[] }
  | { readonly kind: ArithmeticKind; readonly terms: readonly Term[] };

export type DerivedDefinition = Computation & {
  readonly space: string;
  readonly name: string;
  readonly type: TypeName;
};

/** The spaces as one caller sees them. */
export interface Viewpoint {
  readonly spaces: readonly Space[];
  /** Returns the filter for the rule at a path of config.yaml. */
  getRuleFilter(space: Space, path: string | null): RowFilter;
  /** Returns the field itself, or its masked field if a rule can hide it. Throws FORBIDDEN if no node can evaluate that rule. */
  maskField(space: Space, field: SpaceField): SpaceField;
}

/** Collects definitions, each after those that it uses. Methods throw like those of the viewpoint. */
export class DerivedDefinitions {
  readonly list: DerivedDefinition[] = [];
  readonly #viewpoint: Viewpoint;

  constructor(viewpoint: Viewpoint) {
    this.#viewpoint = viewpoint;
  }

  find(spaceName: string, fieldName: string): DerivedDefinition | undefined {
    return this.list.find(({ space, name }) => space === spaceName && name === fieldName);
  }

  /** Defines a field if it is derived. */
  add(space: Space, field: SpaceField): void {
    const { name, type, derivation } = field;
    if (derivation === undefined || this.find(space.name, name) !== undefined) return;
    const computation = this.#translate(derivation, space, field);

    // A hidden reference leads to no row.
    const isLookup =
      derivation.kind === 'related' && !derivation.relation.isList && !derivation.relation.isRecursive;
    const rule = this.#viewpoint.getRuleFilter(space, isLookup ? derivation.relation.field.readRule : null);
    if (rule === everyRow) {
      this.list.push({ ...computation, space: space.name, name, type });
      return;
    }
    const unmaskedName = `unmasked ${name}`;
    this.list.push({ ...computation, space: space.name, name: unmaskedName, type });
    this.list.push({ kind: 'visible', field: unmaskedName, rule, space: space.name, name, type });
  }

  /** Defines an operand, and returns the name of the field that has its values as the caller sees them. */
  #addOperand(space: Space, field: SpaceField): string {
    const seenField = this.#viewpoint.maskField(space, field);
    this.add(space, seenField);
    return seenField.name;
  }

  #translate(derivation: Derivation, space: Space, { type, collation }: SpaceField): Computation {
    if (derivation.kind === 'masked') {
      const { name, readRule } = derivation.operand;
      return { kind: 'visible', field: name, rule: this.#viewpoint.getRuleFilter(space, readRule) };
    }
    if (derivation.kind === 'json')
      return {
        kind: 'json',
        field: this.#addOperand(space, derivation.operand),
        keys: derivation.keys,
        ...(collation && { collation }),
      };
    if (derivation.kind === 'related') return this.#translateRelated(derivation);
    if (derivation.kind === 'round')
      return { kind: 'round', field: this.#addOperand(space, derivation.operand), scale: derivation.scale };
    if (derivation.kind === 'rank') {
      const { operand } = derivation;
      return { kind: 'rank', field: this.#addOperand(space, operand), values: operand.values ?? [] };
    }

    const terms = derivation.terms.map((term) => {
      if (typeof term === 'object') return { field: this.#addOperand(space, term) };
      return { constant: isFloat(type) ? Number(term) : term };
    });
    return { kind: derivation.kind, terms };
  }

  #translateRelated(derivation: Derivation & { kind: 'related' }): Computation {
    const { take, operand } = derivation;
    const rule = toRelationRule(derivation.relation, derivation.filter);
    const relation = this.#translateRelation(rule);
    const referenceRule = rule.isRecursive ? this.#getReferenceRule(rule) : everyRow;
    const total = {
      kind: 'related',
      take,
      relation,
      ...(referenceRule !== everyRow && { rule: referenceRule }),
    } as const;
    if (operand === null) return total;
    return { ...total, field: this.#addOperand(findSpace(relation.space, this.#viewpoint.spaces), operand) };
  }

  /** For a list or a tree, returns the filter of the related rows whose reference the caller sees. Throws like `maskField`. */
  #getReferenceRule({ space, by }: RelationRule): RowFilter {
    const referring = findSpace(space, this.#viewpoint.spaces);
    const reference = findField(by, referring);
    const isMasked = this.#viewpoint.maskField(referring, reference) !== reference;
    return isMasked ? this.#viewpoint.getRuleFilter(referring, reference.readRule) : everyRow;
  }

  #translateRelation(rule: RelationRule): RelationFilter {
    const related = findSpace(rule.space, this.#viewpoint.spaces);
    const relation = toRelationFilter(rule, this.#translateFilter(rule.rule, related));
    const access = this.#viewpoint.getRuleFilter(related, findRulePath(related, 'read'));
    const referenceRule = rule.isList ? this.#getReferenceRule(rule) : everyRow;
    if (referenceRule !== everyRow) return { ...relation, access: intersectFilters([access, referenceRule]) };
    return related.hasRules ? { ...relation, access } : relation;
  }

  #translateFilter(filter: Rule, space: Space): RowFilter {
    if (typeof filter === 'boolean') return filter ? everyRow : noRow;
    if ('rules' in filter) {
      const parts = filter.rules.map((part) => this.#translateFilter(part, space));
      return filter.kind === 'and' ? intersectFilters(parts) : uniteFilters(parts);
    }
    if (filter.kind === 'not') return negateFilter(this.#translateFilter(filter.rule, space));
    if (filter.kind === 'condition') {
      const name = this.#addOperand(space, findField(filter.field, space));
      return { [name]: { [filter.operator]: filter.operand } };
    }
    if (filter.kind !== 'relation') throw new TypeError(`A ${filter.kind} in the filter of a derived field`);
    return this.#translateRelatedFilter(filter, space);
  }

  /** Defines the number of matches in a tree, and returns its name. Unlike a filter, a count can stop at a hidden reference. */
  #addMatchCount(walk: RelationRule, rule: RowFilter): string {
    const relation = this.#translateRelation(walk);
    const name = `matches ${this.list.length}`;
    this.list.push({
      kind: 'related',
      take: 'count',
      relation,
      rule,
      space: walk.space,
      name,
      type: 'integer',
    });
    return name;
  }

  #translateRelatedFilter(rule: RelationRule, space: Space): RowFilter {
    const referenceRule = rule.isRecursive ? this.#getReferenceRule(rule) : everyRow;
    if (referenceRule !== everyRow) return { [this.#addMatchCount(rule, referenceRule)]: { gt: 0 } };

    const hasMatch = createCompoundFilter({ $related: [this.#translateRelation(rule)] });
    if (rule.isList) return hasMatch;

    const seenName = this.#addOperand(space, findField(rule.by, space));
    return seenName === rule.by ? hasMatch : intersectFilters([{ [seenName]: { is_null: false } }, hasMatch]);
  }
}

export const createViewpointWithoutRules = (spaces: readonly Space[]): Viewpoint => ({
  spaces,
  getRuleFilter: () => everyRow,
  maskField: (_space, field) => field,
});
