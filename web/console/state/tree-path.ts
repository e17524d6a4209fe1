import { getScalarValue, type ApiRow } from '../graphql/records.js';

/** An ancestor, or a run of ancestors that are not shown. */
export type PathStep = ApiRow | 'gap';

/**
 * Orders the visible ancestors of a row, from the root down. Hidden rows break the path into pieces. If several pieces touch neither the
 * root nor the row, their order is unknown, and they become part of the gap.
 */
export function buildTreePath(
  row: ApiRow,
  ancestors: readonly ApiRow[],
  treeField: string,
): readonly PathStep[] {
  const getParentId = (child: ApiRow) => getScalarValue(child, treeField);
  const isRoot = (member: ApiRow) => getParentId(member) === null;
  // Each row is taken once, so a cycle that another program has stored ends too.
  const unplaced = new Map<unknown, ApiRow>(ancestors.map((ancestor) => [ancestor.id, ancestor]));

  /** Returns a row after those of its ancestors that no hidden row separates from it. */
  function takePiece(lowest: ApiRow): readonly ApiRow[] {
    unplaced.delete(lowest.id);
    const parent = unplaced.get(getParentId(lowest));
    return parent === undefined ? [lowest] : [...takePiece(parent), lowest];
  }

  const bottom = takePiece(row);
  if (bottom.some(isRoot)) return bottom.slice(0, -1);

  const parentIds = new Set([row, ...ancestors].map(getParentId));
  const pieces = ancestors.filter(({ id }) => !parentIds.has(id)).map(takePiece);
  const top = pieces.find((piece) => piece.some(isRoot)) ?? [];
  const loosePieces = pieces.filter((piece) => piece !== top);
  const middle: readonly PathStep[] = loosePieces.length === 1 ? [...loosePieces.flat(), 'gap'] : [];
  return [...top, 'gap', ...middle, ...bottom.slice(0, -1)];
}
