import type {
  Claims,
  Condition,
  Filter,
  Formula,
  Operator,
  Policy,
  Relation,
  Row,
  Space,
  Value,
} from './model.js';

/* What docs/filters.md and docs/row-rules.md say that a caller sees, by brute force. Imports nothing of the product. */

/** Null is the smallest value. The generated strings have the same order in UTF-8 and UTF-16. */
export function compareValues(a: Value = null, b: Value = null): number {
  if (a === b) return 0;
  if (a === null) return -1;
  if (b === null) return 1;
  return a < b ? -1 : 1;
}

const operators: Readonly<Record<Operator, (value: Value, operand: Value) => boolean>> = {
  eq: (value, operand) => value === operand,
  in: (value, operand) => value === operand,
  ne: (value, operand) => value !== operand,
  gt: (value, operand) => value !== null && compareValues(value, operand) > 0,
  gte: (value, operand) => value !== null && compareValues(value, operand) >= 0,
  lt: (value, operand) => value !== null && compareValues(value, operand) < 0,
  lte: (value, operand) => value !== null && compareValues(value, operand) <= 0,
  startsWith: (value, operand) => typeof value === 'string' && value.startsWith(String(operand)),
  contains: (value, operand) => typeof value === 'string' && value.includes(String(operand)),
  isNull: (value, operand) => (value === null) === operand,
};

type Predicate = (row: Row) => boolean;

const satisfies = (row: Row, { field, operator, operands }: Condition): boolean =>
  operands.some((operand) => operators[operator](row[field.name] ?? null, operand));

/** The fields that are equal in a row and in its related rows. An id is never null, so a null reference relates to nothing. */
const joinFieldsOf = ({ by, isList }: Relation) =>
  isList ? { own: 'id', related: by } : { own: by, related: 'id' };

export function groupRows<Key>(
  rows: readonly Row[],
  keyOf: (row: Row) => Key,
): ReadonlyMap<Key, readonly Row[]> {
  const groups = new Map<Key, Row[]>();
  for (const row of rows) {
    const key = keyOf(row);
    const group = groups.get(key) ?? [];
    group.push(row);
    groups.set(key, group);
  }
  return groups;
}

/** Null if no row has a value. */
export function sumValues(rows: readonly Row[], name: string): number | null {
  const values = rows.flatMap((row) => row[name] ?? []).map(Number);
  return values.length === 0 ? null : values.reduce((sum, value) => sum + value);
}

function remember<Key, Result>(cache: Map<Key, Result>, key: Key, compute: () => Result): Result {
  const result = cache.get(key) ?? compute();
  cache.set(key, result);
  return result;
}

/** The rows that exist for one caller. */
export class VisibleRows {
  readonly #policy: Policy;
  readonly #claims: Claims;
  readonly #bySpace = new Map<Space, readonly Row[]>();
  readonly #byRelation = new Map<Relation, ReadonlyMap<unknown, readonly Row[]>>();
  readonly #storedByRelation = new Map<Relation, ReadonlyMap<unknown, readonly Row[]>>();
  readonly #predicates = new Map<Filter, Predicate>();

  constructor(policy: Policy, claims: Claims) {
    this.#policy = policy;
    this.#claims = claims;
  }

  /** The rows have their derived fields, and null for hidden values. */
  of(space: Space): readonly Row[] {
    return remember(this.#bySpace, space, () => {
      const showsSecrets = this.#toRulePredicate(this.#policy.secretRules.get(space));
      const nulls = Object.fromEntries(space.secrets.map(({ name }) => [name, null]));
      return space.rows
        .filter(this.#toRulePredicate(this.#policy.rules.get(space)))
        .map((row) => this.#addDerived(space, { ...row, ...(!showsSecrets(row) && nulls) }));
    });
  }

  /** Inside a rule, no other rule applies. */
  #toRulePredicate(rule: Filter | undefined): Predicate {
    return rule === undefined ? () => true : this.#toPredicate(rule, ({ rows }) => rows);
  }

  #addDerived({ derived }: Space, row: Row): Row {
    const values = new Map<Formula, { readonly value: Value }>();
    for (const { name, formula } of derived) {
      const get = () =>
        formula && remember(values, formula, () => ({ value: this.#compute(formula, row) })).value;
      Object.defineProperty(row, name, { get });
    }
    return row;
  }

  #compute(formula: Formula, row: Row): Value {
    if (formula.kind === 'subtract') {
      const [a, b] = formula.terms.map((name) => row[name]);
      return a === null || b === null ? null : Number(a) - Number(b);
    }
    const { kind, relation, filter, operand } = formula;
    const rows = this.matching(this.relatedTo(row, relation), filter);
    if (operand === undefined) return rows.length;
    if (kind === 'sum') return sumValues(rows, operand.name) ?? 0;
    const values = rows.flatMap((each) => each[operand.name] ?? []).toSorted(compareValues);
    return values.at(kind === 'max' ? -1 : 0) ?? null;
  }

  relatedTo(row: Row, relation: Relation): readonly Row[] {
    const { related } = joinFieldsOf(relation);
    const groups = remember(this.#byRelation, relation, () =>
      groupRows(this.of(relation.target), (each) => each[related]),
    );
    return this.#listJoinValues(row, relation).flatMap((value) => groups.get(value) ?? []);
  }

  /** The values that the related rows have in their join field. A walk also passes through hidden rows. */
  #listJoinValues(row: Row, relation: Relation): readonly Value[] {
    const { own, related } = joinFieldsOf(relation);
    const value = row[own] ?? null;
    if (relation.isRecursive !== true) return [value];
    const groups = remember(this.#storedByRelation, relation, () =>
      groupRows(relation.target.rows, (each) => each[related]),
    );
    return [value, ...(groups.get(value) ?? []).flatMap((next) => this.#listJoinValues(next, relation))];
  }

  /** Applies a filter of the caller, whose relations lead to visible rows only. */
  matching(rows: readonly Row[], filter: Filter | null): readonly Row[] {
    if (filter === null) return rows;
    return rows.filter(
      remember(this.#predicates, filter, () => this.#toPredicate(filter, (space) => this.of(space))),
    );
  }

  /** `isNegated` is true inside an odd number of `not`. */
  #toPredicate(filter: Filter, rowsOf: (space: Space) => readonly Row[], isNegated = false): Predicate {
    if (filter.kind === 'condition') return (row) => satisfies(row, filter);
    if (filter.kind === 'claim') {
      const values = new Set(this.#claims[filter.claim]);
      // A missing claim has the result that admits no row.
      if (values.size === 0) return () => isNegated;
      return (row) => values.has(row[filter.field] ?? null);
    }
    if (filter.kind === 'not') {
      const matches = this.#toPredicate(filter.part, rowsOf, !isNegated);
      return (row) => !matches(row);
    }
    if (filter.kind === 'relation') {
      const { related } = joinFieldsOf(filter.relation);
      const targets = rowsOf(filter.relation.target).filter(
        this.#toPredicate(filter.part, rowsOf, isNegated),
      );
      const keys = new Set(targets.map((target) => target[related]));
      return (row) => this.#listJoinValues(row, filter.relation).some((value) => keys.has(value));
    }
    const parts = filter.parts.map((part) => this.#toPredicate(part, rowsOf, isNegated));
    if (filter.kind === 'or') return (row) => parts.some((matches) => matches(row));
    return (row) => parts.every((matches) => matches(row));
  }
}
