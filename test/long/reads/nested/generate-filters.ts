import type { Dice } from '../../../support/dice.js';
import {
  type Condition,
  type Field,
  type Filter,
  type Operator,
  type Space,
  type Value,
  isId,
} from './model.js';

/** A filter of a client, with up to `depth` levels of combinations and relations. */
export function generateFilter(dice: Dice, space: Space, depth: number): Filter {
  const kind =
    depth === 0 ? 'condition' : dice.pick(['condition', 'and', 'or', 'not', 'relation', 'index'] as const);
  const generatePart = (of = space) => generateFilter(dice, of, depth - 1);
  if (kind === 'and' || kind === 'or') return { kind, parts: dice.repeat(2, 3, () => generatePart()) };
  if (kind === 'not') return { kind, part: generatePart() };
  if (kind === 'index') return generateIndexRange(dice, space);
  if (kind === 'condition')
    return generateCondition(dice, space, dice.oneOf([...space.fields, ...space.derived]));
  const relation = dice.oneOf(space.relations);
  const part: Filter = dice.chance(0.15) ? { kind: 'and', parts: [] } : generatePart(relation.target);
  return { kind, relation, part };
}

/** Fixes the first fields of an index, and has any conditions on the next field. Independent conditions would rarely do so. */
function generateIndexRange(dice: Dice, space: Space): Filter {
  const index = dice.oneOf([space.key, ...space.indexes, ...space.unique]);
  const fields = index.flatMap((name) => space.fields.filter((field) => field.name === name));
  const fixedCount = dice.between(1, fields.length);
  const row = dice.oneOf(space.rows);
  const parts = fields.slice(0, fixedCount).map((field): Filter => {
    const value = row[field.name] ?? null;
    if (value === null) return { kind: 'condition', field, operator: 'isNull', operands: [true] };
    if (field.type === 'boolean' || dice.chance(0.7))
      return { kind: 'condition', field, operator: 'eq', operands: [value] };
    return {
      kind: 'condition',
      field,
      operator: 'in',
      operands: [value, pickStoredValue(dice, space, field)],
    };
  });
  const next = fields[fixedCount];
  if (next !== undefined) parts.push(...dice.repeat(0, 2, () => generateCondition(dice, space, next)));
  return { kind: 'and', parts };
}

function generateCondition(dice: Dice, space: Space, field: Field): Condition {
  const operator = dice.oneOf(listOperators(field));
  const pickValue = () => pickStoredValue(dice, space, field);
  const withOperands = (...operands: Value[]): Condition => ({
    kind: 'condition',
    field,
    operator,
    operands,
  });
  if (operator === 'isNull') return withOperands(dice.chance(0.5));
  if (operator === 'in') return withOperands(...dice.repeat(1, 6, pickValue));
  if (operator === 'startsWith' || operator === 'contains')
    return withOperands(String(pickValue()).slice(0, dice.between(1, 2)));
  return withOperands(pickValue());
}

function listOperators({ name, type, isNullable, references }: Field): readonly Operator[] {
  const operators: Operator[] = ['eq', 'ne'];
  if (isNullable) operators.push('isNull');
  if (type === 'boolean') return operators;
  operators.push('in');
  if (type !== 'uuid' && references === undefined) operators.push('gt', 'gte', 'lt', 'lte');
  if (type === 'string' && !isId(name)) operators.push('startsWith', 'contains');
  return operators;
}

/** Never null. For a derived field, a value that it is likely to have. */
function pickStoredValue(dice: Dice, space: Space, field: Field): Value {
  const { formula } = field;
  if (formula === undefined) return dice.oneOf(space.rows)[field.name] ?? pickStoredValue(dice, space, field);
  if (formula.kind === 'subtract' || formula.operand === undefined) return dice.between(0, 5);
  return pickStoredValue(dice, formula.relation.target, formula.operand);
}

/** A comparison with a claim at the end of up to three relations, in combination with other conditions at any level. */
export function generateRule(dice: Dice, space: Space, relationCount = dice.between(0, 3)): Filter {
  const rule = relationCount === 0 ? generateClaim(dice, space) : followRelation(dice, space, relationCount);
  if (dice.chance(0.65)) return rule;
  const kind = dice.pick(['and', 'and', 'or', 'or', 'not'] as const);
  if (kind === 'not') return { kind, part: rule };
  const other = dice.chance(0.6)
    ? generateCondition(dice, space, dice.oneOf(space.fields))
    : generateRule(dice, space, Math.min(relationCount, 1));
  return { kind, parts: dice.shuffle([rule, other]) };
}

function followRelation(dice: Dice, space: Space, relationCount: number): Filter {
  // The first relations lead from a note over its task and team to the members, as the rules of most applications do.
  const relation = dice.oneOf(dice.chance(0.5) ? space.relations.slice(0, 1) : space.relations);
  return { kind: 'relation', relation, part: generateRule(dice, relation.target, relationCount - 1) };
}

function generateClaim(dice: Dice, space: Space): Filter {
  const choices = [
    { field: 'owner', claim: 'owners' },
    { field: 'level', claim: 'levels' },
    { field: space.name === 'teams' ? 'id' : 'teamId', claim: 'teams' },
  ];
  const possible = choices.filter(({ field }) => space.fields.some(({ name }) => name === field));
  return { kind: 'claim', ...dice.oneOf(possible) };
}
