import type { Dice } from '../../../support/dice.js';
import { generateFilter } from './generate-filters.js';
import { generateOrder, listSortableFields } from './generate-orders.js';
import { childCounts } from './generate-world.js';
import type { Cursor, Grouping, List, Policy, Relation, Row, Selection, Slice, Space } from './model.js';

export interface QueryContext {
  readonly dice: Dice;
  readonly policy: Policy;
}

/** Where in a query a selection is. */
interface Level extends QueryContext {
  readonly depth: number;
  /** The selection is evaluated for up to this many rows. */
  readonly parentCount: number;
}

/** A page of a response, with its cursors. */
export interface ReceivedPage {
  readonly list: List;
  readonly parent: { readonly space: Space; readonly row: Row } | null;
  readonly start: Cursor;
  readonly end: Cursor;
}

const maxDepth = 4;
/** Of one selection in a response. These two limits keep a query within milliseconds. */
const maxRows = 400;
const maxLists = 30;

/** A list, or several rows by id with the same selections. */
export function generateQuery(context: QueryContext, spaces: readonly Space[]): readonly Selection[] {
  const { dice } = context;
  const space = dice.oneOf(spaces);
  if (dice.chance(0.6)) return [generateList({ ...context, depth: 0, parentCount: 1 }, space, null)];

  const rows = [...dice.someOf(space.rows.slice(0, childCounts.length), 1, 5), dice.oneOf(space.rows)];
  const selections = generateSelections({ ...context, depth: 1, parentCount: rows.length }, space);
  return rows.map((row) => ({ kind: 'row', space, row, selections }));
}

function generateSelections(level: Level, space: Space): readonly Selection[] {
  const { dice, depth, parentCount } = level;
  const relations = space.relations.filter(({ hasMany }) => !hasMany || parentCount <= maxLists);
  const isLeaf = depth === maxDepth || relations.length === 0 || (depth > 1 && dice.chance(0.5));
  const chosen = isLeaf ? [] : dice.repeat(1, 2, () => dice.oneOf(relations));
  const nested = chosen.map((relation): Selection => {
    if (relation.hasMany) return generateList(level, relation.target, relation);
    return {
      kind: 'reference',
      relation,
      selections: generateSelections({ ...level, depth: depth + 1 }, relation.target),
    };
  });
  const names = dice.someOf(listSortableFields(space), isLeaf ? 1 : 0, dice.pick([2, 4, 10]));
  return [...names.map((name): Selection => ({ kind: 'field', name })), ...nested];
}

function generateList(level: Level, space: Space, relation: Relation | null): List {
  const { dice, policy, depth, parentCount } = level;
  const filter = dice.chance(0.4) ? null : generateFilter(dice, space, dice.pick([0, 1, 1, 2, 3]));
  const order = generateOrder(dice, {
    space,
    relation,
    filter,
    rule: policy.rules.get(space) ?? null,
  });
  const size = dice.oneOf([1, 3, 10, 30, 200].filter((each) => each * parentCount <= maxRows));
  const below = { ...level, depth: depth + 1, parentCount: parentCount * size };
  const nodes = dice.chance(0.8) ? generateSelections(below, space) : null;
  const grouping = dice.chance(0.25) ? generateGrouping(dice, space) : null;
  const hasCount = (nodes === null && grouping === null) || dice.chance(0.4);
  const slice = generateSlice(dice, size);
  return {
    kind: 'list',
    space,
    relation,
    filter,
    order,
    slice,
    nodes,
    grouping,
    hasCount,
    hasPageInfo: dice.chance(0.5),
  };
}

function generateSlice(dice: Dice, size: number): Slice {
  if (dice.chance(0.25)) return { from: 'last', size };
  return dice.chance(0.25)
    ? { from: 'first', size, offset: dice.pick([1, 2, 39, 550]) }
    : { from: 'first', size };
}

function generateGrouping(dice: Dice, space: Space): Grouping {
  const names = listSortableFields(space).filter((name) => name !== 'id');
  const floats = [...space.secrets, ...space.derived].filter(({ type }) => type === 'number');
  return {
    summed: dice.someOf(floats, 0, 1).map(({ name }) => name),
    by: dice.someOf(names, 0, 2),
    isLargestFirst: dice.chance(0.3),
    hasTotals: dice.chance(0.5),
    first: dice.pick([3, 50]),
  };
}

/** A query for the rows after, before or between the cursors of a page, in its order or in the reverse. */
export function generateContinuation(dice: Dice, received: ReceivedPage): readonly Selection[] {
  const { list, parent, start, end } = dice.chance(0.3) ? reverse(received) : received;
  const bounds: Pick<Slice, 'after' | 'before'>[] = [
    { after: start },
    { after: end },
    { before: start },
    { before: end },
  ];
  if (start.row !== end.row) bounds.push({ after: start, before: end });
  const continuations = dice.someOf(bounds, 2, 2).map((bound): List => {
    const [near, far] =
      bound.after === undefined ? (['last', 'first'] as const) : (['first', 'last'] as const);
    const slice = { from: dice.chance(0.8) ? near : far, size: dice.pick([1, 7, 200]), ...bound };
    return { ...list, slice, nodes: [{ kind: 'field', name: 'serial' }], grouping: null };
  });
  return parent === null ? continuations : [{ kind: 'row', ...parent, selections: continuations }];
}

function reverse({ list, parent, start, end }: ReceivedPage): ReceivedPage {
  const requested = list.order.requested.map(({ name, isDescending }) => ({
    name,
    isDescending: !isDescending,
  }));
  if (requested.length === 0) requested.push({ name: 'id', isDescending: true });
  return { list: { ...list, order: { ...list.order, requested } }, parent, start: end, end: start };
}
