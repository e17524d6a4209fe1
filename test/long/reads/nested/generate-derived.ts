import type { Dice } from '../../../support/dice.js';
import { generateFilter } from './generate-filters.js';
import { type Field, type Filter, type Space, type Storage, isId, listReadableFields } from './model.js';

const names = ['alpha', 'beta', 'gamma', 'delta', 'epsilon'];

/** Adds derived fields to the spaces. A field can read the fields that were added before it, of any space. */
export function addDerivedFields(dice: Dice, spaces: readonly Space[], storage: Storage): void {
  for (const name of names) {
    for (const space of spaces) {
      // With shards, most relations and rules cross them.
      const isOwn = storage === 'shards' || dice.chance(0.15);
      const field = isOwn ? generateArithmetic(dice, space) : generateRelated(dice, space);
      space.derived.push({ ...field, name, isIndexed: false });
    }
  }
}

/** Gives most minimums and maximums of a stored field an index that sorts their rows, some with a field of their filter. */
export function addFittingIndexes(dice: Dice, spaces: readonly Space[]): void {
  for (const { formula } of spaces.flatMap(({ derived }) => derived)) {
    if (formula?.kind !== 'min' && formula?.kind !== 'max') continue;
    const { relation, operand, filter } = formula;
    if (relation.isRecursive || operand === undefined || operand.formula !== undefined) continue;

    const { target, by } = relation;
    const filtered = listTestedFields(filter).filter((field) => target.fields.includes(field));
    const leading = dice.shuffle([by, ...dice.someOf(filtered, 0, 1).map(({ name }) => name)]);
    const index = [...new Set([...leading, operand.name])];
    const isNew = [target.key, ...target.unique, ...target.indexes].every(
      (other) => other.join() !== index.join(),
    );
    if (isNew && dice.chance(0.8)) target.indexes.push(index);
  }
}

function listTestedFields(filter: Filter | null): readonly Field[] {
  if (filter?.kind === 'and') return filter.parts.flatMap(listTestedFields);
  return filter?.kind === 'condition' ? [filter.field] : [];
}

type Derived = Omit<Field, 'name' | 'isIndexed'>;

const listFloats = (space: Space): readonly Field[] =>
  listReadableFields(space).filter(({ type }) => type === 'number');

function generateArithmetic(dice: Dice, space: Space): Derived {
  const terms = [dice.oneOf(listFloats(space)).name, 'level'] as const;
  return { type: 'number', isNullable: true, formula: { kind: 'subtract', terms } };
}

function generateRelated(dice: Dice, space: Space): Derived {
  const relation = dice.oneOf(space.relations);
  const { target } = relation;
  const values = listReadableFields(target).filter(({ name, type }) => !isId(name) && type !== 'boolean');
  const kind = relation.hasMany ? dice.pick(['count', 'sum', 'min', 'max'] as const) : 'from';
  const filter =
    relation.hasMany && dice.chance(0.4) ? generateFilter(dice, target, dice.between(0, 1)) : null;
  if (kind === 'count') return { type: 'integer', isNullable: false, formula: { kind, relation, filter } };

  const operand = dice.oneOf(kind === 'sum' ? listFloats(target) : values);
  return { type: operand.type, isNullable: kind !== 'sum', formula: { kind, relation, filter, operand } };
}
