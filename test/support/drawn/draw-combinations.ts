import type { Dice } from '../dice.js';
import { evaluateCheck, listCheckedNames } from './conditions.js';
import {
  getField,
  getRows,
  getSpace,
  rulePermissions,
  type Declaration,
  type Field,
  type Row,
  type Space,
  type Value,
} from './declaration.js';
import {
  drawComparison,
  drawRule,
  drawSelective,
  drawUpdateRule,
  type ConditionScope,
  type RuleScope,
} from './draw-conditions.js';
import { createEditor, fieldKinds, ranges } from './field-kinds.js';

/* Edits a drawn declaration, so that it has the combinations of keys that independent draws rarely give. */

interface Draft extends Declaration {
  readonly firstRows: Record<string, readonly Row[]>;
}

interface Reference {
  readonly space: Space;
  readonly field: Field;
  readonly parent: Space;
}

/** Each of the many rules of one space must allow most rows. Otherwise several rules would refuse each request. */
const minShare = 0.6;

export function combineKeys(dice: Dice, declaration: Draft, seed: number): void {
  const linked = dice.oneOf(listReferences(declaration)).space;
  const computed = dice.oneOf(declaration.spaces.filter((space) => space !== linked));
  const others = declaration.spaces.filter((space) => space !== linked && space !== computed);
  // An inherited rule could lead back to the rule that is replaced.
  const scopeOf = (space: Space): RuleScope => ({ dice, declaration, space, inheritable: [] });

  addCheckOfNulls(dice, declaration, dice.oneOf(others));
  chainRemovals(dice, declaration, seed % 2 === 0 ? 'restrict' : 'set_null');
  addEditor(dice, declaration, computed);
  giveAllRules(scopeOf(linked), drawLinkedRule);
  giveAllRules(scopeOf(computed), drawComputedRule);
  linked.update = drawSelective(scopeOf(linked), minShare, drawLinkedUpdateRule);
  shareWriteRule(dice, others);

  const references = dice.shuffle(listReferences(declaration)).filter(({ field }) => field.unique !== true);
  const tested = references.find(({ space }) => others.includes(space));
  const hidden = references.find(
    ({ space, field }) => space !== tested?.space && !space.key.includes(field.name),
  );
  if (tested !== undefined) testReferenceInRule(dice, tested);
  if (hidden !== undefined) hideReference(scopeOf(hidden.space), hidden);
}

/**
 * Gives spaces one and the same rule for their removals, on fields that each has at a position of its own. The rule has a negation, so
 * that most rows match it if it tests the wrong position.
 */
function shareWriteRule(dice: Dice, spaces: readonly Space[]): void {
  const rule = { or: [{ owner: { claim: 'sub' } }, { not: { tenant: { claim: 'org.tenant' } } }] };
  for (const space of spaces) {
    space.write = rule;
    delete space.remove;
    if (dice.chance(0.5)) delete space.update;
  }
}

/** Without the references of trees. */
function listReferences(declaration: Declaration): readonly Reference[] {
  return declaration.spaces.flatMap((space) =>
    space.fields.flatMap((field) => {
      if (field.references === undefined || field.tree === true) return [];
      return { space, field, parent: getSpace(declaration, field.references) };
    }),
  );
}

/** Adds a check with `and`, `or` and `not` over three nullable fields. */
function addCheckOfNulls(dice: Dice, { firstRows }: Draft, space: Space): void {
  const checked = listCheckedFields(space);
  const suits = (field: Field) =>
    field.domain.claim === field.name &&
    field.name !== 'amount' &&
    field.lowercase !== true &&
    !checked.includes(field.name) &&
    (field.immutable ?? field.transitions) === undefined;
  const fields = dice.someOf(space.fields.filter(suits), 3, 3);
  if (fields.length < 3) return;
  for (const field of fields) field.is_nullable = true;

  const nulls = Object.fromEntries(fields.map(({ name }) => [name, null]));
  let check = drawCheck(dice, fields);
  while (evaluateCheck(check, space, nulls) === false) check = drawCheck(dice, fields);
  space.checks = { ...space.checks, with_nulls: check };
  const repair = (row: Row): Row => (evaluateCheck(check, space, row) === false ? { ...row, ...nulls } : row);
  firstRows[space.name] = getRows(firstRows, space).map(repair);
}

function drawCheck(dice: Dice, fields: readonly Field[]): Value {
  const negateSome = (part: Value): Value => (dice.chance(0.3) ? { not: part } : part);
  const [single = null, ...pair] = fields.map((field) => drawComparison(dice, [field]));
  const [outer = '', inner = ''] = dice.shuffle(['and', 'or']);
  return negateSome({ [outer]: dice.shuffle([single, negateSome({ [inner]: pair })]) });
}

const listCheckedFields = ({ checks = {} }: Space): readonly string[] =>
  Object.values(checks).flatMap(listCheckedNames);

/** Lets a cascade reach rows that are referenced with another action. */
function chainRemovals(dice: Dice, declaration: Draft, action: 'restrict' | 'set_null'): void {
  const references = listReferences(declaration);
  const chains = references.flatMap((upper) =>
    references
      .filter(({ space, field, parent }) => parent === upper.space && !space.key.includes(field.name))
      .map((lower) => ({ upper, lower })),
  );
  if (chains.length === 0) return;

  const { upper, lower } = dice.oneOf(chains);
  upper.field.on_remove = 'cascade';
  lower.field.on_remove = action;
  if (action === 'restrict') return;
  lower.field.is_nullable = true;
  delete lower.field.immutable;
  addEditor(dice, declaration, lower.space);
}

function addEditor(dice: Dice, { firstRows }: Draft, space: Space): void {
  const editor = createEditor();
  if (space.fields.some(({ name }) => name === editor.name)) return;
  space.fields.push(editor);
  const addValue = (row: Row): Row => ({ ...row, [editor.name]: dice.oneOf(editor.domain.values) });
  firstRows[space.name] = getRows(firstRows, space).map(addValue);
}

const canChange = (field: Field) => field.domain.claim === field.name && field.immutable !== true;

/** A rule whose result an earlier write of the same transaction can alter. */
function drawLinkedRule(scope: ConditionScope): Value {
  const { dice, declaration, space } = scope;
  const { name, target } = dice.oneOf(space.relations);
  const relationRule = {
    [name]: drawComparison(dice, getSpace(declaration, target).fields.filter(canChange)),
  };
  return dice.chance(0.8) ? relationRule : { or: [relationRule, drawRule(scope)] };
}

function drawLinkedUpdateRule(scope: ConditionScope): Value {
  const states = scope.dice.someOf(['before', 'after'], 1, 2);
  return Object.fromEntries(states.map((state) => [state, drawLinkedRule(scope)]));
}

/** Often a rule on a value that the node computes: the result of an increment, or the author of an update. */
function drawComputedRule(scope: ConditionScope): Value {
  const { dice, space } = scope;
  if (dice.chance(0.5)) return drawRule(scope);
  const comparison = drawComparison(dice, [getField(space, dice.pick(['amount', 'editor']))]);
  return { [dice.pick(['and', 'or'])]: [comparison, drawRule(scope)] };
}

/** Puts copies without children before the first rows. A rule that needs children would refuse every new row. */
function withNewRows(scope: RuleScope): RuleScope {
  const { declaration, space } = scope;
  const rows = getRows(declaration.firstRows, space);
  const copies = rows.map((row) => ({ ...row, id: 'new' }));
  const firstRows = { ...declaration.firstRows, [space.name]: [...copies, ...rows] };
  return { ...scope, declaration: { ...declaration, firstRows } };
}

/** Gives all kinds of rules to the space, and to two optional fields without constraints, so that their rules alone can decide a write. */
function giveAllRules(scope: RuleScope, draw: (scope: ConditionScope) => Value): void {
  const { dice, space } = scope;
  const ofNewRows = withNewRows(scope);
  for (const key of ['read', 'write', 'add'] as const) space[key] = drawSelective(ofNewRows, minShare, draw);
  space.remove = drawSelective(scope, minShare, draw);
  space.update = drawSelective(scope, minShare, dice.pick([draw, drawUpdateRule]));

  const checked = listCheckedFields(space);
  const isFree = (field: Field) =>
    field.name in fieldKinds &&
    (field.is_nullable === true || field.default !== undefined) &&
    (field.immutable ?? field.transitions) === undefined &&
    !checked.includes(field.name);
  for (const field of dice.someOf(space.fields.filter(isFree), 2, 2)) {
    field.permission = dice.oneOf(rulePermissions);
    for (const key of ['read', 'write', 'update'] as const)
      field[key] = drawSelective(ofNewRows, minShare, draw);
  }
}

/** Gives the parent each kind of total over its children, and the children the index that answers a minimum or maximum. */
function addTotals({ space, field, parent }: Reference): void {
  const relation = parent.relations.find(
    ({ target, by, isList }) => isList && target === space.name && by === field.name,
  );
  if (relation === undefined) throw new Error(`${parent.name} has no list of ${space.name}`);
  const totals = (['count', 'sum', 'min', 'max'] as const).map((kind): Field => ({
    name: `${relation.name}_${kind}`,
    type: 'integer',
    domain: { values: [0, 1, 2, 5], operators: ranges },
    formula: { kind, relation },
  }));
  parent.derived.push(...totals.filter(({ name }) => !parent.derived.some((each) => each.name === name)));
  space.indexes = [...(space.indexes ?? []), [field.name, 'amount']];
}

/** Totals over a space whose rule has a part that tests only the reference. A node tests that part once for all children. */
function testReferenceInRule(dice: Dice, reference: Reference): void {
  const { space, field } = reference;
  addTotals(reference);
  const condition = { [field.name]: { in: dice.someOf(field.domain.values, 7, 9) } };
  space.read = { and: [condition, space.read ?? true] };
}

/** Totals over a space in which three different rules hide rows, references and amounts. */
function hideReference(scope: RuleScope, reference: Reference): void {
  const { dice, space } = scope;
  addTotals(reference);
  const drawOwnRule = () => drawComparison(dice, space.fields);
  space.read ??= drawSelective(scope, minShare);
  for (const field of [reference.field, getField(space, 'amount')]) {
    delete field.permission;
    field.read = {
      or: [{ permission: dice.oneOf(rulePermissions) }, drawSelective(scope, 0.4, drawOwnRule)],
    };
  }
}
