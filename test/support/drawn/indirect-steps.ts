import { isDeepStrictEqual } from 'node:util';
import { listKeyFields, pickValues } from './api-values.js';
import { evaluateCheck, listCheckedNames, listComparisons, namesRowState } from './conditions.js';
import {
  formatId,
  getField,
  getRows,
  getSpace,
  isMap,
  listWriters,
  pascalCase,
  type Data,
  type Field,
  type Row,
  type Space,
  type Value,
} from './declaration.js';
import { drawValues, drawWrite, listSettableFields, writeKinds, type WriteScope } from './draw-writes.js';
import { getBypassedSpace } from './operations.js';
import type { Project } from './project.js';
import { follow, Sight } from './sight.js';
import { predictWrites, type Outcome, type Write } from './write-model.js';
import { callCode, inBatch, inTransaction, leavesEnoughRows, type Attempt } from './write-steps.js';

/*
 * Searches the model for writes whose outcome depends on more than the given values and the written row: on an earlier write, on a value
 * that the node computes, on a cascade, on a null in a check, or on the other rows of a batch. Plain draws rarely give such writes.
 */

interface Finding {
  readonly attempt: Attempt;
  /** The case that the attempt exercises. */
  readonly name: string;
  /** Tells apart findings of one case, each of which is worth sending. */
  readonly variant?: Value;
}

interface Search {
  readonly drawCount: number;
  readonly requiredCases: readonly string[];
  /** Returns null if the draw exercises no case. */
  readonly draw: (scope: WriteScope) => Finding | null;
}

const toKey = (space: Space, row: Row): Row => pickValues(listKeyFields(space), row);

const nameUpdateRule = ({ update = true }: Space): string =>
  namesRowState(update) ? 'rule update with states' : 'rule update';

/** Returns the kind of rule that refuses the writes, or null unless it is the only cause. */
function findRefusingRule({ causes }: Outcome, space: Space): string | null {
  const kinds = new Set(
    causes.map((cause) => cause.replace(/(,| \().*/, '').replace('hidden row', 'rule read')),
  );
  const [kind = ''] = kinds;
  if (kinds.size > 1 || !kind.startsWith('rule')) return null;
  return kind === 'rule update' ? nameUpdateRule(space) : kind;
}

interface PlacedRule {
  /** As `findRefusingRule` returns it. */
  readonly name: string;
  readonly space: Space;
  readonly rule: Value | undefined;
  /** A kind of write that tests the rule. */
  readonly kind: Write['kind'];
  readonly givenField?: Field;
}

function listRules(space: Space): readonly PlacedRule[] {
  const ofFields = space.fields.flatMap((givenField): readonly PlacedRule[] => [
    { name: 'rule write of a field', space, rule: givenField.write, kind: 'update', givenField },
    { name: 'rule update of a field', space, rule: givenField.update, kind: 'update', givenField },
  ]);
  const rules: readonly PlacedRule[] = [
    { name: 'rule read', space, rule: space.read, kind: 'update' },
    { name: 'rule write', space, rule: space.write, kind: 'update' },
    { name: 'rule add', space, rule: space.add, kind: 'add' },
    { name: nameUpdateRule(space), space, rule: space.update, kind: 'update' },
    { name: 'rule remove', space, rule: space.remove, kind: 'remove' },
    ...ofFields,
  ];
  return rules.filter(({ rule }) => rule !== undefined);
}

function listNamed<Item extends { name: string }>(
  items: readonly Item[],
  rule: Value = null,
): readonly Item[] {
  const text = JSON.stringify(rule);
  return items.filter(({ name }) => text.includes(`"${name}"`));
}

const hasRelation = ({ space, rule }: PlacedRule): boolean => listNamed(space.relations, rule).length > 0;

/** Draws a write to a space to which the rule leads, mostly of a field that the rule tests. */
function drawEarlierWrite({ project, sight, space: ruled }: WriteScope, rule: Value | undefined): Write {
  const { dice, declaration } = project;
  const space = getSpace(declaration, dice.oneOf(listNamed(ruled.relations, rule)).target);
  const [givenField] = dice.someOf(listNamed(listSettableFields(space), rule), 1, 1);
  const kind = dice.pick<Write['kind']>([...writeKinds, 'update', 'update']);
  return drawWrite({ project, sight, space, ...(givenField && { givenField }) }, kind);
}

type Send = (writes: readonly Write[]) => Attempt;

/** Draws a way to send a transaction. One way bypasses the rules of the earlier write, which often refuse that write. */
function drawWay(scope: WriteScope, earlier: Write): { sight: Sight; send: Send } {
  const { project, sight: userSight } = scope;
  const { dice, declaration } = project;
  if (dice.chance(0.4)) return { sight: userSight, send: (writes) => inTransaction(scope, writes) };

  const owner = declaration.spaces.find((each) => getBypassedSpace(declaration, each) === earlier.space);
  const bypasses = owner !== undefined && earlier.space !== scope.space;
  const name = bypasses ? `write${pascalCase(owner.name)}Bypassing` : 'makeWrites';
  const sight = project.sightOf({
    ...userSight.actor,
    isCode: true,
    bypassed: bypasses ? [earlier.space.name] : [],
  });
  return { sight, send: (writes) => callCode({ ...scope, sight }, name, writes) };
}

const describeReversal = (ruleName: string): string => `an earlier write decides the ${ruleName}`;

/** Two writes in one transaction, where the first write reverses what a rule says about the second. */
const afterEarlierWrite: Search = {
  drawCount: 1_200,
  requiredCases: [
    'read',
    'write',
    'add',
    'update with states',
    'remove',
    'write of a field',
    'update of a field',
  ].map((kind) => describeReversal(`rule ${kind}`)),
  draw({ project, sight: userSight }) {
    const { dice, declaration } = project;
    // The time goes to the rules that are hard to reverse.
    const isRare = ({ name }: PlacedRule) => (project.tally.get(describeReversal(name)) ?? 0) < 2;
    const candidates = declaration.spaces.flatMap(listRules).filter(isRare).filter(hasRelation);
    if (candidates.length === 0) return null;
    const { name: ruleName, space, rule, kind, ...given } = dice.oneOf(candidates);
    const name = describeReversal(ruleName);

    const scope = { project, sight: userSight, space };
    const earlier = drawEarlierWrite(scope, rule);
    const { sight, send } = drawWay(scope, earlier);
    const { causes, data } = predictWrites(sight, [earlier], 'sequence');
    if (causes.length > 0) return null;

    const later = new Sight(declaration, data, sight.actor);
    const isReversed = (row: Row) =>
      getRows(sight.data, space).includes(row) &&
      sight.allows(space, rule, row) !== later.allows(space, rule, row);
    const rows = getRows(data, space).filter(isReversed);
    if (rows.length === 0) return null;

    for (let number = 0; number < 10; number += 1) {
      const write = drawWrite({ project, space, sight: later, givenRow: dice.oneOf(rows), ...given }, kind);
      const attempt = send([earlier, write]);
      const outcomes = [attempt.outcome, predictWrites(sight, [write], 'sequence')];
      const refusals = outcomes.filter((outcome) => outcome.causes.length > 0);
      if (refusals.map((outcome) => findRefusingRule(outcome, space)).join() !== ruleName) continue;
      project.count(name);
      return { attempt, name, variant: [attempt.way, attempt.outcome.causes.length > 0] };
    }
    return null;
  },
};

const isApplied = (writer: Sight, other: Write) =>
  predictWrites(writer, [other], 'sequence').causes.length === 0;

/** An update that a rule refuses only for a value which the request does not contain. */
const withComputedValue: Search = {
  drawCount: 500,
  requiredCases: ['a rule refuses the result of an increment', 'a rule refuses the author of an update'],
  draw(scope) {
    const { project, sight, space } = scope;
    const given = project.dice
      .someOf(listSettableFields(space), 0, 1)
      .filter(({ name }) => name !== 'amount');
    const values = drawValues(scope, given);
    const key = toKey(space, project.dice.oneOf(getRows(project.data, space)));
    const write: Write = {
      kind: 'update',
      space,
      key,
      values,
      increment: { amount: project.dice.pick([-3, -1, 1, 3]) },
    };
    const attempt = inTransaction(scope, [write]);
    const variant = findRefusingRule(attempt.outcome, space);
    if (variant === null) return null;

    if (isApplied(sight, { ...write, increment: { amount: 0 } }))
      return { attempt, name: 'a rule refuses the result of an increment', variant };
    if (isApplied(project.sightOf({ ...sight.actor, keepsStamps: true }), write))
      return { attempt, name: 'a rule refuses the author of an update', variant };
    return null;
  },
};

interface Dependent {
  readonly space: Space;
  readonly row: Row;
  readonly reference: Field;
}

function listDependents(sight: Sight, parentSpace: Space, parent: Row): readonly Dependent[] {
  const lists = parentSpace.relations.filter(
    ({ isInverse, isList, isRecursive }) => isInverse && isList && !isRecursive,
  );
  return lists.flatMap((relation) => {
    const [space, reference] = sight.getReference(parentSpace, relation);
    return follow(sight.data, parent, relation).map((row) => ({ space, row, reference }));
  });
}

const hasAction = (action: Field['on_remove']) => (dependent: Dependent) =>
  dependent.reference.on_remove === action;

function getEditor(data: Data, { space, row }: Dependent): Value | undefined {
  return getRows(data, space).find((each) => formatId(space, each) === formatId(space, row))?.['editor'];
}

/** A removal whose cascade reaches rows that are referenced too. */
const belowCascade: Search = {
  drawCount: 200,
  requiredCases: [
    'only some rows of a cascade are restricted',
    'set_null below a cascade stores an author',
    'a cascade continues',
  ],
  draw({ project, sight: { actor }, space }) {
    const sight = project.bypassingSightOf(actor.user);
    const row = project.dice.oneOf(getRows(project.data, space));
    const direct = listDependents(sight, space, row);
    if (direct.some(hasAction('restrict'))) return null;

    const branches = direct
      .filter(hasAction('cascade'))
      .map((each) => listDependents(sight, each.space, each.row));
    const removal: Write = { kind: 'remove', space, key: toKey(space, row), values: {} };
    const attempt = callCode({ project, sight, space }, 'makeWritesBypassing', [removal]);
    const { causes, data } = attempt.outcome;
    if (causes.length > 0) {
      // The position of the restricted row can matter.
      const variant = branches.map((branch) => branch.some(hasAction('restrict')));
      const isMixed = variant.includes(true) && variant.includes(false);
      return isMixed ? { attempt, name: 'only some rows of a cascade are restricted', variant } : null;
    }

    const indirect = branches.flat();
    const getsAuthor = (each: Dependent) =>
      ![undefined, null, each.row['editor']].includes(getEditor(data, each));
    if (indirect.filter(hasAction('set_null')).some(getsAuthor))
      return { attempt, name: 'set_null below a cascade stores an author', variant: space.name };
    return indirect.some(hasAction('cascade')) ? { attempt, name: 'a cascade continues' } : null;
  },
};

/** An update of all fields of a check, once for each combination of true, false and null among the comparisons. */
const withNullInCheck: Search = {
  drawCount: 600,
  requiredCases: ['a check with a null passes', 'a check with a null fails'],
  draw({ project, sight: { actor }, space }) {
    const check = space.checks?.['with_nulls'];
    if (check === undefined) return null;
    const scope = { project, space, sight: project.bypassingSightOf(actor.user) };
    const fields = listCheckedNames(check).map((name) => getField(space, name));
    const key = toKey(space, project.dice.oneOf(getRows(project.data, space)));
    const write: Write = { kind: 'update', space, key, values: drawValues(scope, fields) };
    const attempt = callCode(scope, 'makeWritesBypassing', [write]);
    const {
      causes,
      rows: [row = {}],
    } = attempt.outcome;

    const variant = listComparisons(check).map((comparison) => evaluateCheck(comparison, space, row));
    if (!variant.includes(null) || causes.some((cause) => cause !== 'check')) return null;
    return { attempt, name: `a check with a null ${causes.length === 0 ? 'passes' : 'fails'}`, variant };
  },
};

/** An update that gives a row the code of another row, once for each pair of results of the condition in the two rows. */
const withConditionalKey: Search = {
  drawCount: 200,
  requiredCases: ['a condition refuses an equal code', 'a condition allows an equal code'],
  draw({ project, sight: { actor }, space }) {
    const [conditionalKey] = space.conditionalKeys ?? [];
    if (conditionalKey === undefined) return null;
    const [stored, other] = project.dice.someOf(getRows(project.data, space), 2, 2);
    if (stored === undefined || other === undefined) return null;
    const scope = { project, space, sight: project.bypassingSightOf(actor.user) };
    const fields = listCheckedNames(conditionalKey.where).map((name) => getField(space, name));
    const values = { ...drawValues(scope, project.dice.someOf(fields, 0, 2)), code: other['code'] ?? null };
    const write: Write = { kind: 'update', space, key: toKey(space, stored), values };
    const attempt = callCode(scope, 'makeWritesBypassing', [write]);
    const {
      causes,
      rows: [row = {}],
    } = attempt.outcome;

    if (causes.some((cause) => cause !== 'duplicate under a condition')) return null;
    const variant = [row, other].map((each) => evaluateCheck(conditionalKey.where, space, each));
    return {
      attempt,
      name: `a condition ${causes.length === 0 ? 'allows' : 'refuses'} an equal code`,
      variant,
    };
  },
};

/** An applied batch in which two rows give different fields, so that the fields of one row must not apply to the other row. */
const withUnequalRows: Search = {
  drawCount: 120,
  requiredCases: ['add', 'update', 'upsert'].map(
    (kind) => `the rows of a batch give different fields: ${kind}`,
  ),
  draw(scope) {
    const { project, sight, space } = scope;
    const kind = project.dice.pick<Write['kind']>(['add', 'update', 'upsert']);
    const isStored = ({ key }: Write) =>
      getRows(project.data, space).some((row) => isDeepStrictEqual(toKey(space, row), key));
    // An upsert of a new row is like an add.
    const suits = (write: Write) =>
      (kind === 'add' || isStored(write)) && predictWrites(sight, [write], 'batch').causes.length === 0;
    const candidates = project.dice.repeat(12, 12, () => drawWrite(scope, kind));
    const writes = candidates.filter(suits).slice(0, 2);
    const attempt = inBatch(scope, writes);
    if (attempt === null || attempt.outcome.causes.length > 0) return null;

    const fieldLists = new Set(writes.map(({ values }) => Object.keys(values).toSorted().join()));
    const name = `the rows of a batch give different fields: ${kind}`;
    return fieldLists.size > 1 ? { attempt, name, variant: space.name } : null;
  },
};

const listRemovalRules = ({ write, remove }: Space) => [write, remove];

const sharedRuleCases = {
  refused: 'a rule that two spaces share refuses the second of two removals',
  applied: 'a rule that two spaces share allows two removals',
};

/** Removals from two spaces with equal rules in one transaction. Each rule must test the fields of its own space. */
const underSharedRule: Search = {
  drawCount: 300,
  requiredCases: Object.values(sharedRuleCases),
  draw({ project, sight: { actor }, space }) {
    const isTwin = (other: Space) =>
      other !== space && isDeepStrictEqual(listRemovalRules(other), listRemovalRules(space));
    const twin = project.declaration.spaces.find(isTwin);
    if (twin === undefined || !isMap(space.write)) return null;

    const scope = { project, space, sight: project.sightOf({ ...actor, isCode: true }) };
    const writes = [space, twin].map((each): Write => {
      const key = toKey(each, project.dice.oneOf(getRows(project.data, each)));
      return { kind: 'remove', space: each, key, values: {} };
    });
    if (!writes.slice(0, 1).every((first) => isApplied(scope.sight, first))) return null;
    const attempt = callCode(scope, 'makeWrites', writes);
    if (attempt.outcome.causes.length === 0) return { attempt, name: sharedRuleCases.applied };
    const isRefusedByRule = findRefusingRule(attempt.outcome, twin) === 'rule write';
    return isRefusedByRule ? { attempt, name: sharedRuleCases.refused, variant: space.name } : null;
  },
};

/** The removals come first, while the first rows still have all their links. */
const searches = [
  belowCascade,
  underSharedRule,
  afterEarlierWrite,
  withComputedValue,
  withNullInCheck,
  withConditionalKey,
  withUnequalRows,
];

export const listIndirectCases = (): readonly string[] =>
  searches.flatMap(({ requiredCases }) => requiredCases);

/** Sends each variant of each case that the searches find. Resolves to these cases. */
export async function writeIndirectly(project: Project): Promise<ReadonlySet<string>> {
  const { dice, declaration } = project;
  const exercised = new Set<string>();
  const sent = new Set<string>();
  for (const { drawCount, draw } of searches) {
    for (let number = 0; number < drawCount; number += 1) {
      const sight = project.sightOf({ user: dice.oneOf(listWriters(declaration)) });
      const finding = draw({ project, sight, space: dice.oneOf(declaration.spaces) });
      if (finding === null) continue;

      const { attempt, name, variant } = finding;
      const key = JSON.stringify([name, variant]);
      if (sent.has(key) || !leavesEnoughRows(project, attempt.outcome.data)) continue;
      await project.expectData(await attempt.send());
      sent.add(key);
      exercised.add(name);
    }
  }
  return exercised;
}
