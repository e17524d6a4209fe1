import {
  type Grouping,
  type List,
  type Row,
  type Selection,
  type Slice,
  type SortField,
  type Space,
  type Value,
  idOf,
  isId,
  responseKeyOf,
} from './model.js';
import { type VisibleRows, compareValues, groupRows, sumValues } from './visible-rows.js';

/* The data of a query, by brute force. Imports nothing of the product. */

export interface Parent {
  readonly space: Space;
  readonly row: Row;
}

/** Stands for a cursor, whose text the oracle does not know. A further query checks the text by continuing the list with it. */
export class CursorPlaceholder {
  constructor(
    readonly list: List,
    readonly parent: Parent | null,
    readonly row: Row,
  ) {}
}

export function computeData(
  visible: VisibleRows,
  selections: readonly Selection[],
  parent: Parent | null = null,
): object {
  const entries = selections.map((selection, position) => [
    responseKeyOf(selection, position),
    computeSelection(visible, selection, parent),
  ]);
  return Object.fromEntries(entries);
}

function computeSelection(visible: VisibleRows, selection: Selection, parent: Parent | null): unknown {
  if (selection.kind === 'list') return computeList(visible, selection, parent);
  if (selection.kind === 'row') {
    const { space, selections } = selection;
    const row = visible.of(space).find(({ serial }) => serial === selection.row['serial']);
    return row === undefined ? null : computeData(visible, selections, { space, row });
  }
  if (parent === null) throw new Error(`A ${selection.kind} cannot be at the root`);
  if (selection.kind === 'field')
    return selection.name === 'id' ? idOf(parent.space, parent.row) : formatValue(parent.row, selection.name);

  const { relation, selections } = selection;
  const [row] = visible.relatedTo(parent.row, relation);
  return row === undefined ? null : computeData(visible, selections, { space: relation.target, row });
}

function formatValue(row: Row, name: string): Value {
  const value = row[name] ?? null;
  return value !== null && isId(name) ? String(value) : value;
}

function computeList(visible: VisibleRows, list: List, parent: Parent | null): object {
  const { space, relation, nodes, grouping } = list;
  const candidates =
    parent === null || relation === null ? visible.of(space) : visible.relatedTo(parent.row, relation);
  const rows = sortRows(visible.matching(candidates, list.filter), listSortFields(list));
  const { page, ...neighbors } = cutPage(rows, list.slice);
  const cursorOf = (row: Row | undefined) =>
    row === undefined ? null : new CursorPlaceholder(list, parent, row);
  return {
    ...(list.hasCount && { totalCount: rows.length }),
    ...(nodes !== null && { nodes: page.map((row) => computeData(visible, nodes, { space, row })) }),
    ...(list.hasPageInfo && {
      pageInfo: { ...neighbors, startCursor: cursorOf(page[0]), endCursor: cursorOf(page.at(-1)) },
    }),
    ...(grouping !== null && { groups: computeGroups(rows, grouping) }),
  };
}

/** Ties are ordered in the direction of the first field. */
function listSortFields({ space, order: { requested, implied } }: List): readonly SortField[] {
  const isDescending = requested[0]?.isDescending ?? false;
  const tieBreakers = [...implied, 'id'].map((name) => ({ name, isDescending }));
  return [...requested, ...tieBreakers].flatMap((field) =>
    field.name === 'id' ? space.key.map((name) => ({ ...field, name })) : [field],
  );
}

function sortRows(rows: readonly Row[], fields: readonly SortField[]): readonly Row[] {
  return rows.toSorted((a, b) => {
    for (const { name, isDescending } of fields) {
      const sign = compareValues(a[name], b[name]);
      if (sign !== 0) return isDescending ? -sign : sign;
    }
    return 0;
  });
}

function cutPage(rows: readonly Row[], { from, size, offset = 0, after, before }: Slice) {
  const start = after === undefined ? Math.min(offset, rows.length) : rows.indexOf(after.row) + 1;
  const end = before === undefined ? rows.length : rows.indexOf(before.row);
  const range = rows.slice(start, end);
  const hasMore = range.length > size;
  if (from === 'first')
    return { page: range.slice(0, size), hasPreviousPage: start > 0, hasNextPage: hasMore };
  return { page: range.slice(-size), hasPreviousPage: hasMore, hasNextPage: end < rows.length };
}

function computeGroups(
  rows: readonly Row[],
  { by, first, isLargestFirst, hasTotals, summed }: Grouping,
): readonly object[] {
  const sorted = sortRows(
    rows,
    by.map((name) => ({ name, isDescending: false })),
  );
  const byKey = groupRows(sorted, (row) => JSON.stringify(by.map((name) => row[name])));
  const groups = by.length === 0 ? [rows] : [...byKey.values()];
  if (isLargestFirst) groups.sort((a, b) => b.length - a.length);
  return groups.slice(0, first).map((group) => ({
    count: group.length,
    ...(by.length > 0 && {
      by: Object.fromEntries(by.map((name) => [name, formatValue(group[0] ?? {}, name)])),
    }),
    ...(hasTotals && computeTotals(group)),
    ...(summed.length > 0 && {
      summed: Object.fromEntries(summed.map((name) => [name, sumValues(group, name)])),
    }),
  }));
}

function computeTotals(rows: readonly Row[]): object {
  const valuesOf = (name: string) => rows.flatMap((row) => row[name] ?? []);
  const sumOf = (name: string) => valuesOf(name).reduce<number>((sum, value) => sum + Number(value), 0);
  const scoreCount = valuesOf('score').length;
  return {
    sum: { level: rows.length === 0 ? null : String(sumOf('level')) },
    average: { score: scoreCount === 0 ? null : sumOf('score') / scoreCount },
    min: { label: valuesOf('label').toSorted(compareValues).at(0) ?? null },
    max: { due: valuesOf('due').toSorted(compareValues).at(-1) ?? null },
  };
}
