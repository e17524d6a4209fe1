import type { ListParent, Read, ReadSelection } from '../query/read.js';

/**
 * Returns the parent row of a nested list, such as the department of `Department.employees`. Null for any other read, and
 * for a copy of a nested list whose filter was replaced: its `parent` no longer describes it.
 */
export function findParent({ parent, filter }: ReadSelection): ListParent | null {
  if (parent === undefined || parent.id === null) return null;
  return parent.filter === filter ? parent : null;
}

/**
 * True if two reads are the same query for different ids or parent rows. Their modes are not compared. This function runs for
 * each parent row, so for speed it compares objects by identity, and can return false for equal reads.
 */
export function areAlike(a: Read, b: Read): boolean {
  if (a.kind !== b.kind || a.space !== b.space || a.rule !== b.rule || a.fields !== b.fields) return false;
  if (a.viewpoint !== b.viewpoint || !haveAlikeFilters(a, b)) return false;
  if (a.kind === 'page' && b.kind === 'page') return haveSameOrder(a, b) && haveSameRange(a, b);
  if (a.kind === 'groups' && b.kind === 'groups') return a.grouping === b.grouping;
  return true;
}

function haveAlikeFilters(a: Read, b: Read): boolean {
  const parentOfA = findParent(a);
  const parentOfB = findParent(b);
  if (parentOfA === null || parentOfB === null) return parentOfA === parentOfB && a.filter === b.filter;
  return parentOfA.field === parentOfB.field && parentOfA.sharedFilter === parentOfB.sharedFilter;
}

const haveSameOrder = (a: Read<'page'>, b: Read<'page'>): boolean =>
  a.descending === b.descending &&
  a.order.field === b.order.field &&
  a.order.following === b.order.following &&
  a.order.thenBy === b.order.thenBy;

const haveSameRange = (a: Read<'page'>, b: Read<'page'>): boolean =>
  a.limit === b.limit &&
  a.offset === b.offset &&
  a.after === b.after &&
  a.before === b.before &&
  a.omitsPosition === b.omitsPosition &&
  a.dependencies === b.dependencies;
