import type { SpaceDescription } from '../../spaces.js';
import type { Operation } from './operations.js';
import { type Page, type Row, selectionOf } from './records.js';

/* The queries of the picker and of the page of a row. All are pure functions of spaces. */

export const maxSuggestions = 10;

/** Finds rows that a reference can have. */
export const searchOperation = (
  space: SpaceDescription,
): Operation<{ readonly page: Pick<Page, 'nodes'> }, { readonly filter: object }> => ({
  name: 'Search',
  text: `query Search($filter: ${space.type}Filter) { page: ${space.many}(first: ${maxSuggestions}, filter: $filter) { nodes { ${selectionOf(space)} } } }`,
});

/** The rows of one space that refer to a row. */
export interface ChildList {
  /** Of the list in its parent. */
  readonly name: string;
  /** Without the reference to the parent. */
  readonly space: SpaceDescription;
  readonly reference: string;
}

export interface Children {
  readonly nodes: readonly Row[];
  readonly pageInfo: { readonly hasNextPage: boolean };
  /** Missing if the cluster cannot count them. */
  readonly totalCount?: number;
}

/** A row, and its first children by the names of their lists. Both are null if there is no such row. */
export interface Family {
  readonly row: Row | null;
  readonly children?: Readonly<Record<string, Children | null>> | null;
}

const shownChildren = 10;

export function familyOperation(
  space: SpaceDescription,
  lists: readonly ChildList[],
  { isCounted }: { readonly isCounted: boolean },
): Operation<Family, { readonly id: string; readonly read: object }> {
  const row = `${space.one}(id: $id, read: $read)`;
  const children = lists.map(
    (list) =>
      `${list.name}(first: ${shownChildren}) { nodes { ${selectionOf(list.space)} } pageInfo { hasNextPage } ${isCounted ? 'totalCount' : ''} }`,
  );
  const name = `${space.type}Page`;
  return {
    name,
    text: `query ${name}($id: ID!, $read: ReadOptions) { row: ${row} { ${selectionOf(space)} } ${lists.length === 0 ? '' : `children: ${row} { ${children.join(' ')} }`} }`,
  };
}

export interface PastChange {
  readonly kind: 'ADDED' | 'UPDATED' | 'REMOVED';
  readonly at: string;
  readonly subject: string | null;
  readonly operation: string | null;
  readonly transaction: string;
  readonly before: Row | null;
  readonly after: Row | null;
}

export interface History {
  readonly nodes: readonly PastChange[];
  readonly nextCursor: string | null;
  readonly reachesBackTo: string;
}

export const historyOperation = (
  space: SpaceDescription,
): Operation<{ readonly page: History }, { readonly id: string; readonly after: string | null }> => ({
  name: 'History',
  text: `query History($id: ID, $after: String) { page: ${space.history}(id: $id, after: $after) { nodes { kind at subject operation transaction before { ${selectionOf(space)} } after { ${selectionOf(space)} } } nextCursor reachesBackTo } }`,
});
