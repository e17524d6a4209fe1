import type { Dice } from '../../../support/dice.js';
import { type Filter, type List, type Order, type Space, listReadableFields } from './model.js';

interface OrderContext extends Pick<List, 'space' | 'relation' | 'filter'> {
  readonly rule: Filter | null;
}

export const listSortableFields = (space: Space): readonly string[] => [
  ...new Set(['id', ...listReadableFields(space).map(({ name }) => name)]),
];

export function generateOrder(dice: Dice, context: OrderContext): Order {
  if (dice.chance(0.15)) return { requested: [], implied: [] };
  const { space, relation, filter, rule } = context;
  const all = listSortableFields(space);
  const fixed = [...(relation === null ? [] : [relation.by]), ...listEqualFields(filter)];
  const perhapsFixed = [...fixed, ...listTestedFields(filter), ...listTestedFields(rule)];

  const served = all.filter((name) => listIndexTails(space, name, perhapsFixed).length > 0);
  const first = dice.oneOf(dice.chance(0.5) ? served : all);
  const others = all.filter((name) => name !== first);

  // Which index breaks the ties can depend on how a rule or a filter is simplified. `thenBy` leaves no such choice.
  const [implied = []] = listIndexTails(space, first, fixed);
  const isAmbiguous = listIndexTails(space, first, perhapsFixed).some(
    (tail) => tail.join() !== implied.join(),
  );
  const thenBy = isAmbiguous || dice.chance(0.3) ? dice.someOf(others, 1, 3) : [];
  return {
    requested: [first, ...thenBy].map((name) => ({ name, isDescending: dice.chance(0.5) })),
    implied: thenBy.length === 0 ? implied : [],
  };
}

/** For each index that has the order of a field if the `fixed` fields have one value: its later fields. */
function listIndexTails(
  space: Space,
  name: string,
  fixed: readonly string[],
): readonly (readonly string[])[] {
  const hasOwnIndex = name === 'id' || space.fields.some((field) => field.name === name && field.isIndexed);
  if (hasOwnIndex) return [[]];
  return [...space.indexes, ...space.unique].flatMap((index) => {
    const position = index.indexOf(name);
    const hasOrder = position >= 0 && index.slice(0, position).every((field) => fixed.includes(field));
    return hasOrder ? [index.slice(position + 1)] : [];
  });
}

/** The fields with `eq` in the outermost object of a filter. */
function listEqualFields(filter: Filter | null): readonly string[] {
  const parts = filter?.kind === 'and' ? filter.parts : [filter];
  return parts.flatMap((part) =>
    part?.kind === 'condition' && part.operator === 'eq' ? [part.field.name] : [],
  );
}

function listTestedFields(filter: Filter | null): readonly string[] {
  if (filter === null) return [];
  if (filter.kind === 'condition') return [filter.field.name];
  if (filter.kind === 'claim') return [filter.field];
  if (filter.kind === 'relation') return [filter.relation.by];
  if (filter.kind === 'not') return listTestedFields(filter.part);
  return filter.parts.flatMap(listTestedFields);
}
