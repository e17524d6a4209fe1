import {
  getField,
  isMap,
  toList,
  toMap,
  toText,
  type Field,
  type Relation,
  type Row,
  type Space,
  type Value,
} from './declaration.js';

/* The model of rules and filters, from docs/row-rules.md and docs/filters.md. Imports nothing of the product. */

export interface Scope {
  readonly getSpace: (name: string) => Space;
  readonly listRelated: (row: Row, relation: Relation) => readonly Row[];
  readonly hasPermission: (permission: string) => boolean;
  readonly readClaim: (claim: string, field: Field) => readonly Value[];
  /** True if a claim without a value decides a rule for all rows. GraphQL's checks before the execution know only permissions. */
  readonly knowsClaims: boolean;
}

/** Null if the result depends on the row. */
export type Verdict = boolean | null;

function all(verdicts: readonly Verdict[]): Verdict {
  if (verdicts.includes(false)) return false;
  return verdicts.includes(null) ? null : true;
}

const negate = (verdict: Verdict): Verdict => (verdict === null ? null : !verdict);
const some = (verdicts: readonly Verdict[]): Verdict => negate(all(verdicts.map(negate)));

/** Returns what a field compares of a value. Null is the smallest value. */
export function toComparable(field: Field, value: Value = null): string | number | null {
  if (value === null) return null;
  if (field.ordered === true) return field.values?.indexOf(toText(value)) ?? null;
  if (typeof value !== 'string' || field.type === 'decimal') return Number(value);
  return field.collation !== undefined || field.lowercase === true ? value.toLowerCase() : value;
}

export function compareValues(field: Field, a: Value = null, b: Value = null): number {
  const [left, right] = [toComparable(field, a), toComparable(field, b)];
  if (left === right) return 0;
  if (left === null) return -1;
  if (right === null) return 1;
  return left < right ? -1 : 1;
}

type Operator = (field: Field, value: Value, operand: Value) => boolean;

const isEqual: Operator = (field, value, operand) => compareValues(field, value, operand) === 0;
const byOrder =
  (accepts: (difference: number) => boolean): Operator =>
  (field, value, operand) =>
    value !== null && accepts(compareValues(field, value, operand));
const bySubstring =
  (method: 'startsWith' | 'includes'): Operator =>
  (field, value, operand) =>
    value !== null && String(toComparable(field, value))[method](String(toComparable(field, operand)));

const operators: Readonly<Record<string, Operator>> = {
  eq: isEqual,
  ne: (field, value, operand) => !isEqual(field, value, operand),
  in: (field, value, operand) => toList(operand).some((item) => isEqual(field, value, item)),
  gt: byOrder((difference) => difference > 0),
  gte: byOrder((difference) => difference >= 0),
  lt: byOrder((difference) => difference < 0),
  lte: byOrder((difference) => difference <= 0),
  starts_with: bySubstring('startsWith'),
  contains: bySubstring('includes'),
  is_null: (_field, value, operand) => (value === null) === operand,
};

function getOperator(name: string): Operator {
  const operator = operators[name];
  if (operator === undefined) throw new Error(`The model does not know the operator ${name}`);
  return operator;
}

/** The row that a part of a rule tests. Null stands for any row of the space. */
interface Subject {
  readonly space: Space;
  readonly row: Row | null;
  readonly scope: Scope;
  /** True if a relation of the rule has led to the row. */
  readonly isRelated?: boolean;
  /** True inside an odd number of `not`. */
  readonly isNegated?: boolean;
}

/** The rules that a word such as `readable` stands for. */
function listInherited({ space, isRelated }: Subject, word: string): readonly (Value | undefined)[] {
  if (word === 'readable') return [space.read];
  if (word === 'writable') return [space.read, space.write];
  const named = space.rules?.[word];
  if (named === undefined) throw new Error(`The model does not know the rule ${word}`);
  return isRelated === true ? [space.read, named] : [named];
}

/** Evaluates a rule or a filter. A rule that a valid declaration omits (missing-rules.ts) allows every row. */
export function evaluate(condition: Value | undefined, subject: Subject): Verdict {
  if (condition === undefined) return true;
  if (typeof condition === 'boolean') return condition;
  if (typeof condition === 'string') {
    const owner = { ...subject, isRelated: false };
    return all(listInherited(subject, condition).map((rule) => evaluate(rule, owner)));
  }
  return all(Object.entries(toMap(condition)).map(([key, value]) => evaluateKey(key, value, subject)));
}

function evaluateKey(key: string, value: Value, subject: Subject): Verdict {
  const { space, row, scope } = subject;
  if (key === 'and') return all(toList(value).map((part) => evaluate(part, subject)));
  if (key === 'or') return some(toList(value).map((part) => evaluate(part, subject)));
  if (key === 'not') return negate(evaluate(value, { ...subject, isNegated: subject.isNegated !== true }));
  if (key === 'permission') return scope.hasPermission(toText(value));
  if (isRowState(key)) return evaluate(value, subject);
  if (key === 'search') return row && hasWord(space, row, toText(value));

  const relation = space.relations.find(({ name }) => name === key);
  if (relation !== undefined) return evaluateRelation(relation, value, subject);
  const field = getField(space, key);
  return all(Object.entries(toMap(value)).map((entry) => evaluateOperator(field, entry, subject)));
}

const hasWord = ({ search = [] }: Space, row: Row, prefix: string): boolean =>
  search.some(
    (name) =>
      row[name] !== null &&
      toText(row[name])
        .split(' ')
        .some((word) => word.startsWith(prefix)),
  );

function evaluateOperator(field: Field, [name, operand]: [string, Value], subject: Subject): Verdict {
  const { row, scope, isNegated = false } = subject;
  if (name === 'claim') {
    const values = scope.readClaim(toText(operand), field);
    // A missing claim has the result that admits no row.
    if (values.length === 0 && (row !== null || scope.knowsClaims)) return isNegated;
    if (row === null) return null;
    return values.some((value) => isEqual(field, row[field.name] ?? null, value));
  }
  return row && getOperator(name)(field, row[field.name] ?? null, operand);
}

function evaluateRelation(relation: Relation, condition: Value, subject: Subject): Verdict {
  const { space, row, scope, isNegated = false } = subject;
  const target = { space: scope.getSpace(relation.target), scope, isRelated: true, isNegated };
  if (row !== null) {
    const matches = (related: Row) => evaluate(condition, { ...target, row: related }) === true;
    return scope.listRelated(row, relation).some(matches);
  }

  if (evaluate(condition, { ...target, row }) === false) return false;
  // A rule that is inherited through a required reference always has a row to test.
  const alwaysHasRow = !relation.isInverse && getField(space, relation.by).is_nullable !== true;
  if (!alwaysHasRow || typeof condition !== 'string') return null;
  return evaluate(condition, { ...target, row, scope: { ...scope, knowsClaims: false } }) === true || null;
}

/** Evaluates a check as SQL does. Null, the result of a comparison with null, passes. */
export function evaluateCheck(check: Value, space: Space, row: Row): Verdict {
  const evaluatePart = (part: Value) => evaluateCheck(part, space, row);
  const verdicts = Object.entries(toMap(check)).flatMap(([key, value]) => {
    if (key === 'and') return toList(value).map(evaluatePart);
    if (key === 'or') return [some(toList(value).map(evaluatePart))];
    if (key === 'not') return [negate(evaluatePart(value))];
    const stored = row[key] ?? null;
    return Object.entries(toMap(value)).map(([name, operand]) => {
      if (stored === null && name !== 'is_null') return null;
      return getOperator(name)(getField(space, key), stored, operand);
    });
  });
  return all(verdicts);
}

/** Lists the conditions of a check on single fields, each as a check of its own. */
export function listComparisons(check: Value): readonly Row[] {
  return Object.entries(toMap(check)).flatMap(([key, value]) => {
    if (key === 'and' || key === 'or') return toList(value).flatMap(listComparisons);
    return key === 'not' ? listComparisons(value) : [{ [key]: value }];
  });
}

export const listCheckedNames = (check: Value): readonly string[] =>
  listComparisons(check).flatMap((comparison) => Object.keys(comparison));

const isRowState = (key: string): boolean => key === 'before' || key === 'after';

export const namesRowState = (rule: Value): boolean =>
  isMap(rule) &&
  Object.entries(rule).some(([key, value]) => isRowState(key) || toList(value).some(namesRowState));

interface RowStates {
  readonly before: (rule: Value) => boolean;
  readonly after: (rule: Value) => boolean;
}

/** Evaluates the rule `update` of a space. A part without `before` and `after` must hold in both states. */
export function allowsUpdate(rule: Value, states: RowStates): boolean {
  if (!namesRowState(rule)) return states.before(rule) && states.after(rule);
  return Object.entries(toMap(rule)).every(([key, value]) => {
    if (key === 'before' || key === 'after') return states[key](value);
    const parts = toList(value);
    if (key === 'and') return parts.every((part) => allowsUpdate(part, states));
    if (key !== 'or') return allowsUpdate({ [key]: value }, states);
    const plainParts = { or: parts.filter((part) => !namesRowState(part)) };
    return [plainParts, ...parts.filter(namesRowState)].some((part) => allowsUpdate(part, states));
  });
}
