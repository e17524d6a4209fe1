import type { Dice } from '../dice.js';
import {
  getRows,
  getSpace,
  type Field,
  type Relation,
  type Row,
  type Space,
  type Value,
} from './declaration.js';
import { listSettableFields } from './draw-writes.js';
import { follow, type Sight } from './sight.js';

/* Draws stored rows that are linked by relations. Live queries follow such a chain, and transactions change several of its rows. */

export interface ChainRow {
  readonly space: Space;
  readonly row: Row;
}

export interface Chain {
  /** Two or three different rows. */
  readonly rows: readonly [ChainRow, ...ChainRow[]];
  /** Each leads from the row at its index to the next row. */
  readonly relations: readonly Relation[];
  /** The fields that `filter` tests, at most one of each row. */
  readonly testedFields: readonly Field[];
  /** Matches the first row through all relations. */
  readonly filter: Value;
}

/** True if the `read` rule of a space or of one of its fields can follow the relation. */
function isInReadRule({ read, rules, fields }: Space, { name }: Relation): boolean {
  return JSON.stringify([read, rules, fields.map((field) => field.read)]).includes(`"${name}"`);
}

/** Mostly follows a relation that a rule tests, or one that leads to a visible row. */
function drawNextRow(
  dice: Dice,
  sight: Sight,
  { from, taken }: { from: ChainRow; taken: readonly ChainRow[] },
): (ChainRow & { readonly relation: Relation }) | undefined {
  const linked = from.space.relations.flatMap((relation) => {
    const space = getSpace(sight.declaration, relation.target);
    return follow(sight.data, from.row, relation).map((row) => ({ relation, space, row }));
  });
  const candidates = linked.filter(({ row }) => !taken.some((each) => each.row === row));
  const preferred = dice.chance(0.5)
    ? candidates.filter(({ relation }) => isInReadRule(from.space, relation))
    : [];
  const visible = candidates.filter(({ space, row }) => sight.sees(space, row));
  const choices = [preferred, visible, candidates].find((list) => list.length > 0);
  return choices && dice.oneOf(choices);
}

/** Draws a condition on one field that the row meets. Returns null if the caller may compare no field with a value. */
export function drawTest(
  dice: Dice,
  sight: Sight,
  { space, row }: ChainRow,
): { field: Field; condition: Row } | null {
  const canBeTested = (field: Field) =>
    field.domain.operators.includes('eq') && row[field.name] !== null && sight.canCompare(space, field);
  const [field] = dice.someOf(listSettableFields(space).filter(canBeTested), 1, 1);
  if (field === undefined) return null;

  const value = row[field.name] ?? null;
  const operators = ['eq', 'eq', 'eq', 'in', 'gte', 'lte'];
  const operator = dice.oneOf(operators.filter((each) => field.domain.operators.includes(each)));
  const operand = operator === 'in' ? [dice.oneOf(field.domain.values), value] : value;
  return { field, condition: { [field.name]: { [operator]: operand } } };
}

/** Begins at a row that the caller sees. Returns null if the drawn space has no such row, or the drawn row has no link. */
export function drawChain(dice: Dice, sight: Sight): Chain | null {
  const space = dice.oneOf(sight.declaration.spaces);
  const visible = getRows(sight.data, space).filter((row) => sight.sees(space, row));
  if (visible.length === 0) return null;

  let last: ChainRow = { space, row: dice.oneOf(visible) };
  const rows: [ChainRow, ...ChainRow[]] = [last];
  const relations: Relation[] = [];
  const length = dice.pick([1, 2, 2]);
  while (relations.length < length) {
    const next = drawNextRow(dice, sight, { from: last, taken: rows });
    if (next === undefined) break;
    rows.push(next);
    relations.push(next.relation);
    last = next;
  }

  if (relations.length === 0) return null;

  // Two updates meet in a filter only if it tests two rows.
  const tests = rows.map((each) => (each === last || dice.chance(0.6) ? drawTest(dice, sight, each) : null));
  const conditions = tests.map((test) => test?.condition ?? {});
  const filter = relations.reduceRight<Row>(
    (inner, { name }, index) => ({ ...conditions[index], [name]: inner }),
    conditions.at(-1) ?? {},
  );
  return { rows, relations, testedFields: tests.flatMap((test) => test?.field ?? []), filter };
}
