import type { Dice } from '../dice.js';
import {
  getRows,
  getSpace,
  rulePermissions,
  toMap,
  toText,
  usualRowCount,
  type Declaration,
  type Field,
  type Space,
  type Value,
} from './declaration.js';
import { Sight } from './sight.js';

/* Draws rules and filters. A new kind of rule is one entry in `ruleKinds`, and its meaning is in conditions.ts. */

export interface ConditionScope {
  readonly dice: Dice;
  readonly declaration: Pick<Declaration, 'spaces'>;
  readonly space: Space;
  /** The spaces whose rules can be inherited without a cycle. */
  readonly inheritable: readonly Space[];
}

export interface RuleScope extends ConditionScope {
  readonly declaration: Declaration;
}

interface Position extends ConditionScope {
  readonly kinds: readonly Kind[];
  /** The number of enclosing conditions. */
  readonly depth: number;
  readonly isInRelation: boolean;
}

interface Kind {
  readonly weight: number;
  readonly hasParts?: true;
  /** Returns null if the kind does not suit the position. */
  readonly draw: (position: Position) => Value;
}

const maxDepth = 3;

function drawCondition(position: Position): Value {
  const { dice, kinds, depth } = position;
  // Most conditions are shallow.
  const canNest = dice.chance(1 - depth / maxDepth);
  const candidates = kinds.filter(({ hasParts }) => canNest || hasParts !== true);
  const weighted = candidates.flatMap((kind) => Array.from({ length: kind.weight }, () => kind));
  return dice.oneOf(weighted).draw(position) ?? drawCondition(position);
}

const drawPart = (position: Position): Value => drawCondition({ ...position, depth: position.depth + 1 });
const drawParts = (position: Position): Value[] => position.dice.repeat(2, 3, () => drawPart(position));

function listOperators({ domain: { operators }, is_nullable: isNullable }: Field): readonly string[] {
  return isNullable === true && operators.length > 0 ? [...operators, 'is_null'] : operators;
}

/** Without white space, which a field can trim. */
function drawSubstring(dice: Dice, { domain }: Field): string {
  const letters = domain.values.map(toText).join('').replace(/\s/g, '');
  return letters.charAt(dice.between(0, letters.length - 1));
}

export function drawComparison(dice: Dice, fields: readonly Field[]): Value {
  // The operator comes first, so that one which few types have is as frequent as the others.
  const first = dice.oneOf([...new Set(fields.flatMap(listOperators))]);
  const field = dice.oneOf(fields.filter((each) => listOperators(each).includes(first)));
  const { name, domain } = field;
  const drawOperand = (operator: string): Value => {
    if (operator === 'is_null') return dice.chance(0.5);
    if (operator === 'in') return dice.someOf(domain.values, 1, 3);
    if (operator === 'starts_with' || operator === 'contains') return drawSubstring(dice, field);
    return dice.oneOf(domain.values);
  };
  const operators = dice.chance(0.2) ? [first, dice.oneOf(domain.operators)] : [first];
  return { [name]: Object.fromEntries(operators.map((operator) => [operator, drawOperand(operator)])) };
}

function drawRelation(position: Position): Value {
  const { dice, declaration, space } = position;
  const { name, target } = dice.oneOf(space.relations);
  if (dice.chance(0.1)) return { [name]: {} };
  return { [name]: drawPart({ ...position, space: getSpace(declaration, target), isInRelation: true }) };
}

function drawClaim({ dice, space }: Position): Value {
  const fields = space.fields.filter(
    ({ domain, collation }) => domain.claim !== undefined && collation === undefined,
  );
  const usual = fields.filter(({ name }) => name === 'owner' || name === 'tenant');
  const { name, domain } = dice.oneOf(dice.chance(0.5) ? usual : fields);
  return { [name]: { claim: domain.claim ?? null } };
}

const listRuleNames = ({ rules = {} }: Space): readonly string[] => Object.keys(rules);

/** A rule that the space has named so far, so that there is no cycle. */
function drawOwnName({ dice, space, isInRelation }: Position): Value {
  const [name = null] = isInRelation ? [] : dice.someOf(listRuleNames(space), 1, 1);
  return name;
}

const listInheritableWords = (space: Space): readonly string[] => [
  ...(space.read === undefined ? [] : ['readable']),
  ...(space.write === undefined ? [] : ['writable']),
  ...listRuleNames(space),
];

/** Only outside of relations, which keeps a chain of inherited rules within the limit of their depth. */
function drawInheritance(position: Position): Value {
  const { dice, declaration, space, inheritable, isInRelation } = position;
  const relations = space.relations.filter(({ target }) => inheritable.some(({ name }) => name === target));
  if (isInRelation || relations.length === 0) return null;

  const { name, target } = dice.oneOf(relations);
  const [word] = dice.someOf(listInheritableWords(getSpace(declaration, target)), 1, 1);
  if (word === undefined) return null;
  if (dice.chance(0.7)) return { [name]: word };
  const other = drawComparison(dice, getSpace(declaration, target).fields);
  return { [name]: dice.pick<Value>([{ and: [word, other] }, { or: [word, other] }, { not: word }]) };
}

const sharedKinds = {
  relation: { weight: 5, hasParts: true, draw: drawRelation },
  and: { weight: 3, hasParts: true, draw: (position) => ({ and: drawParts(position) }) },
  or: { weight: 6, hasParts: true, draw: (position) => ({ or: drawParts(position) }) },
  not: { weight: 3, hasParts: true, draw: (position) => ({ not: drawPart(position) }) },
  severalKeys: {
    weight: 2,
    hasParts: true,
    draw: (position) => {
      const entries = drawParts(position).flatMap((part) => Object.entries(toMap(part)));
      return entries.length === 0 ? null : Object.fromEntries(entries);
    },
  },
} satisfies Record<string, Kind>;

const ruleKinds: Readonly<Record<string, Kind>> = {
  ...sharedKinds,
  comparison: { weight: 8, draw: ({ dice, space }) => drawComparison(dice, space.fields) },
  claim: { weight: 6, draw: drawClaim },
  permission: { weight: 4, draw: ({ dice }) => ({ permission: dice.oneOf(rulePermissions) }) },
  inheritance: { weight: 7, draw: drawInheritance },
  ownName: { weight: 3, draw: drawOwnName },
  constant: { weight: 3, draw: ({ dice }) => dice.chance(0.5) },
};

const filterKinds: Readonly<Record<string, Kind>> = {
  ...sharedKinds,
  comparison: {
    weight: 8,
    draw: ({ dice, space }) => drawComparison(dice, [...space.fields, ...space.derived]),
  },
  search: {
    weight: 2,
    draw: ({ dice, space }) => (space.search === undefined ? null : { search: dice.pick(['red', 'fo']) }),
  },
};

export const drawRule = (scope: ConditionScope): Value =>
  drawCondition({ ...scope, kinds: Object.values(ruleKinds), depth: 0, isInRelation: false });

/** Draws rules until one allows at least this share of all pairs of a user and a first row, but not nearly all. */
export function drawSelective(scope: RuleScope, minShare: number, draw = drawRule): Value {
  const { declaration, space } = scope;
  const rows = getRows(declaration.firstRows, space).slice(0, usualRowCount);
  const sights = declaration.users.map((user) => new Sight(declaration, declaration.firstRows, { user }));
  for (;;) {
    const rule = draw(scope);
    const verdicts = sights.flatMap((sight) => rows.map((row) => sight.allows(space, rule, row)));
    const share = verdicts.filter(Boolean).length / verdicts.length;
    if (share >= minShare && share <= 0.9) return rule;
  }
}

/** Draws a rule with `before` and `after`. */
export function drawUpdateRule(scope: ConditionScope): Value {
  const { dice, space } = scope;
  const drawPlain = () => drawRule(scope);
  const drawState = () => (dice.chance(0.6) ? drawComparison(dice, space.fields) : drawPlain());
  const drawCase = (): Value =>
    Object.fromEntries(dice.someOf(['before', 'after'], 1, 3).map((state) => [state, drawState()]));
  const drawCases = () => ({ or: [...dice.repeat(1, 2, drawCase), ...dice.repeat(0, 2, drawPlain)] });
  return dice.pick([drawCase, drawCases, drawCases, () => ({ and: [drawCases(), drawPlain()] })])();
}

export const drawFilter = (scope: Omit<ConditionScope, 'inheritable'>): Value =>
  drawCondition({
    ...scope,
    inheritable: [],
    kinds: Object.values(filterKinds),
    depth: 0,
    isInRelation: false,
  });
