import { evaluate, type Scope, type Verdict } from './conditions.js';
import {
  getField,
  getRows,
  getSpace,
  toList,
  toMap,
  toPermission,
  type Data,
  type Declaration,
  type Field,
  type Formula,
  type Relation,
  type Row,
  type Space,
  type User,
  type Value,
} from './declaration.js';

/* The model of what a caller sees, by brute force. Imports nothing of the product. */

/** A user, and the way in which it reaches the rows. */
export interface Actor {
  readonly user: User;
  /** True in custom code, which checks rules and the permissions of fields, but not those of spaces. */
  readonly isCode?: boolean;
  /** The names of the spaces whose rules, and the permissions of whose fields, do not apply. */
  readonly bypassed?: readonly string[];
  /** True in a task with `touch: false`. */
  readonly keepsStamps?: boolean;
}

/** `read: { permission: x }` alone means the same as `permission: x`. */
export function getFieldAccess({ permission, read }: Field): {
  permission: Value | undefined;
  rule: Value | undefined;
} {
  const isLongForm = permission === undefined && Object.keys(toMap(read)).join() === 'permission';
  return isLongForm ? { permission: toMap(read)['permission'], rule: undefined } : { permission, rule: read };
}

function join(row: Row, { by, isInverse }: Relation, candidates: readonly Row[]): readonly Row[] {
  const [own, related] = isInverse ? ['id', by] : [by, 'id'];
  return candidates.filter((candidate) => candidate[related] === row[own]);
}

/** Returns the stored rows that a relation leads to. */
export function follow(data: Data, row: Row, relation: Relation): readonly Row[] {
  const next = join(row, relation, getRows(data, { name: relation.target }));
  if (relation.isRecursive !== true) return next;
  return next.flatMap((each) => [each].concat(follow(data, each, relation)));
}

export class Sight {
  readonly declaration: Pick<Declaration, 'spaces'>;
  readonly data: Data;
  readonly actor: Actor;
  /** The names of the spaces to which a relation has led so far. */
  readonly reached = new Set<string>();
  readonly #ruleScope: Scope;
  readonly #rowsBySpace = new Map<string, readonly Row[]>();

  constructor(declaration: Pick<Declaration, 'spaces'>, data: Data, actor: Actor) {
    this.declaration = declaration;
    this.data = data;
    this.actor = actor;
    this.#ruleScope = {
      getSpace: (name) => getSpace(declaration, name),
      // A rule also sees hidden rows and values.
      listRelated: (row, relation) => {
        this.reached.add(relation.target);
        return follow(data, row, relation);
      },
      hasPermission: (permission) => actor.user.permissions.includes(permission),
      readClaim: (claim, field) => this.readClaim(claim, field),
      knowsClaims: actor.isCode === true,
    };
  }

  /** Returns the values of a claim that the field can equal. */
  readClaim(claim: string, { type }: Field): readonly Value[] {
    const given = [this.actor.user.claims[claim] ?? null].flat();
    const usable = given.filter((value) => typeof value !== 'object' && value !== '');
    if (type === 'string') return usable.filter((value) => typeof value === 'string');
    return type === 'unsigned' || type === 'integer' ? usable.map(Number) : usable;
  }

  /** Without a row, tells whether the rule has the same result for all rows. */
  judge(space: Space, rule: Value | undefined, row: Row | null): Verdict {
    if (this.actor.bypassed?.includes(space.name) === true) return true;
    return evaluate(rule, { space, row, scope: this.#ruleScope });
  }

  allows(space: Space, rule: Value | undefined, row: Row): boolean {
    return this.judge(space, rule, row) === true;
  }

  sees(space: Space, row: Row): boolean {
    return this.allows(space, space.read, row);
  }

  /** Returns the row with null for its hidden values. */
  mask(space: Space, row: Row): Row {
    const isWithheld = (field: Field) => this.actor.isCode === true && !this.hasFieldPermission(space, field);
    const hidden = space.fields.filter(
      (field) => isWithheld(field) || !this.allows(space, getFieldAccess(field).rule, row),
    );
    return { ...row, ...Object.fromEntries(hidden.map(({ name }) => [name, null])) };
  }

  /** Returns the visible rows, masked, and with their derived fields. */
  list(space: Space): readonly Row[] {
    return this.#rowsBySpace.getOrInsertComputed(space.name, () =>
      getRows(this.data, space)
        .map((row) => this.show(space, row))
        .filter((row) => row !== null),
    );
  }

  /** Like `list`, for one row. Null if the row is hidden. */
  show(space: Space, row: Row): Row | null {
    if (!this.sees(space, row)) return null;
    const masked = this.mask(space, row);
    for (const { name, formula } of space.derived)
      Object.defineProperty(masked, name, { get: () => formula && this.#compute(formula, masked) });
    return masked;
  }

  /** A hidden reference leads nowhere, but a walk in a tree passes through hidden rows. */
  listRelated(row: Row, relation: Relation): readonly Row[] {
    this.reached.add(relation.target);
    const visible = this.list(getSpace(this.declaration, relation.target));
    if (relation.isRecursive !== true) return join(row, relation, visible);
    const ids = follow(this.data, row, relation).map((each) => each['id']);
    return visible.filter((each) => ids.includes(each['id']));
  }

  /** Applies a filter to a row of `list`. */
  matches(space: Space, filter: Value | undefined, row: Row): boolean {
    const listRelated: Scope['listRelated'] = (from, relation) => this.listRelated(from, relation);
    return evaluate(filter, { space, row, scope: { ...this.#ruleScope, listRelated } }) === true;
  }

  select(space: Space, filter: Value): readonly Row[] {
    return this.list(space).filter((row) => this.matches(space, filter, row));
  }

  #compute({ kind, relation, filter }: Formula, row: Row): Value {
    const target = getSpace(this.declaration, relation.target);
    const rows = this.listRelated(row, relation).filter((each) => this.matches(target, filter, each));
    if (kind === 'count') return rows.length;
    const amounts = rows.map((each) => each['amount']).filter((amount) => typeof amount === 'number');
    if (kind === 'sum') return amounts.reduce((sum, amount) => sum + amount, 0);
    if (amounts.length === 0) return null;
    return kind === 'max' ? Math.max(...amounts) : Math.min(...amounts);
  }

  /** True if the caller has the permission of a space for an action, or needs none. */
  hasPermission(space: Space, action: 'read' | 'write'): boolean {
    const { user, isCode = false } = this.actor;
    return (
      isCode || [`*:${action}`, toPermission(space, action)].some((name) => user.permissions.includes(name))
    );
  }

  canRead(space: Space): boolean {
    return this.hasPermission(space, 'read');
  }

  hasFieldPermission(space: Space, field: Field): boolean {
    const { permission } = getFieldAccess(field);
    if (permission === undefined || this.actor.bypassed?.includes(space.name) === true) return true;
    return this.actor.user.permissions.some((each) => each === permission);
  }

  /** True if the caller may select, sort and aggregate a field. */
  canSelect(space: Space, field: Field): boolean {
    if (field.formula === undefined) {
      if (!this.hasFieldPermission(space, field)) return false;
      return this.actor.isCode === true || this.judge(space, getFieldAccess(field).rule, null) !== false;
    }

    const { kind, relation } = field.formula;
    const target = getSpace(this.declaration, relation.target);
    const canFollow = this.canRead(target) && this.canSelect(...this.getReference(space, relation));
    return canFollow && (kind === 'count' || this.canSelect(target, getField(target, 'amount')));
  }

  /** True if the caller may filter by a field, or compare it in a write. That needs access to the field in every row. */
  canCompare(space: Space, field: Field): boolean {
    if (field.formula !== undefined) return this.canSelect(space, field);
    return (
      this.hasFieldPermission(space, field) && this.judge(space, getFieldAccess(field).rule, null) === true
    );
  }

  /** Returns the field of a relation, after the space that has this field. */
  getReference(space: Space, { target, by, isInverse }: Relation): [Space, Field] {
    const owner = isInverse ? getSpace(this.declaration, target) : space;
    return [owner, getField(owner, by)];
  }

  canFilter(space: Space, filter: Value): boolean {
    return Object.entries(toMap(filter)).every(([key, value]) => {
      if (key === 'and' || key === 'or') return toList(value).every((part) => this.canFilter(space, part));
      if (key === 'not') return this.canFilter(space, value);

      const relation = space.relations.find(({ name }) => name === key);
      if (relation !== undefined) {
        const target = getSpace(this.declaration, relation.target);
        const canFollow = this.canRead(target) && this.canCompare(...this.getReference(space, relation));
        return canFollow && this.canFilter(target, value);
      }
      const names = key === 'search' ? (space.search ?? []) : [key];
      return names.every((name) => this.canCompare(space, getField(space, name)));
    });
  }
}
