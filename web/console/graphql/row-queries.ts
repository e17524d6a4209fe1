import type { FieldDescription, SpaceDescription } from '../../spaces.js';
import type { TypedOperation } from './operations.js';
import { type ApiRow, buildRowSelection } from './records.js';

/*
 * Builds the GraphQL queries for the detail page and the form of a row. The children of a row are the rows that refer to it.
 * `space.one` and `space.many` are the query fields of a space, such as `employee` and `employees`.
 */

/** The rows of one space that refer to a row. */
export interface ChildList {
  /** The GraphQL field of the parent that lists the children. */
  readonly name: string;
  /** The name of the only child, if the relation is one-to-one. */
  readonly rowName?: string | undefined;
  /** The space of the children, without the field that refers to the parent. */
  readonly space: SpaceDescription;
  /** The field by which a child refers to the parent. */
  readonly reference: FieldDescription;
  /** What the form of the parent may do with the children. `putIn` and `takeOut` change the reference of an existing row. */
  readonly can: Readonly<Record<'add' | 'update' | 'remove' | 'putIn' | 'takeOut', boolean>>;
  /** True if a child is a part of its parent, like the item of an order: it is removed with the parent, or its key begins with the parent. */
  readonly isOwned: boolean;
  /** True if a rule can hide some children from the user. */
  readonly omitsHidden: boolean;
}

export interface ChildRowsPage {
  readonly nodes: readonly ApiRow[];
  readonly pageInfo: { readonly hasNextPage: boolean };
  /** The number of all children in the list. Missing if the cluster cannot count them. */
  readonly totalCount?: number;
}

/** The rows above a row in its tree, in any order, and the number of rows below it. */
export interface TreePlace {
  readonly ancestors: { readonly nodes: readonly ApiRow[] };
  readonly descendants?: { readonly totalCount: number };
}

/** A row, and its first children by the names of their lists. `row` and `children` are null if the id does not exist. */
export interface RowFamily {
  readonly row: ApiRow | null;
  readonly children?: Readonly<Record<string, ChildRowsPage | null>> | null;
  readonly tree?: TreePlace | null;
}

const maxChildrenPerList = 10;
/** The largest page. */
const maxAncestors = 200;

function buildTreeSelection(
  { treeField, labelFields }: SpaceDescription,
  { isCounted }: { readonly isCounted: boolean },
): string {
  const ancestors = `ancestors(first: ${maxAncestors}) { nodes { id ${treeField} ${labelFields.join(' ')} } }`;
  return isCounted ? `${ancestors} descendants(first: 1) { totalCount }` : ancestors;
}

/** Builds the query for a row, its place in a tree, and the first children in each list. `isCounted` also asks for totals. */
export function buildFamilyQuery(
  space: SpaceDescription,
  lists: readonly ChildList[],
  { isCounted }: { readonly isCounted: boolean },
): TypedOperation<RowFamily, { readonly id: string; readonly read: object }> {
  const totalCount = isCounted ? 'totalCount' : '';
  const listSelections = lists.map((list) => {
    const nodes = `nodes { ${buildRowSelection(list.space, list.space.derived)} }`;
    return `${list.name}(first: ${maxChildrenPerList}) { ${nodes} pageInfo { hasNextPage } ${totalCount} }`;
  });

  // The row is selected under several aliases, which keeps its own values apart from its lists.
  const rowField = `${space.one}(id: $id, read: $read)`;
  const row = `row: ${rowField} { ${buildRowSelection(space, space.derived)} }`;
  const children = lists.length === 0 ? '' : `children: ${rowField} { ${listSelections.join(' ')} }`;
  const tree =
    space.treeField === undefined ? '' : `tree: ${rowField} { ${buildTreeSelection(space, { isCounted })} }`;

  const name = `${space.type}Page`;
  return { name, text: `query ${name}($id: ID!, $read: ReadOptions) { ${row} ${children} ${tree} }` };
}

/** The first child in each list, by the name of the list. `children` is null if the id does not exist. */
export interface FirstChildren {
  readonly children: Readonly<Record<string, Pick<ChildRowsPage, 'nodes'> | null>> | null;
}

/** Builds the query for the id of the first child in each list. */
export function buildFirstChildrenQuery(
  space: SpaceDescription,
  lists: readonly ChildList[],
): TypedOperation<FirstChildren, { readonly id: string; readonly read: object }> {
  const selections = lists.map(({ name }) => `${name}(first: 1) { nodes { id } }`);
  const children = `children: ${space.one}(id: $id, read: $read) { ${selections.join(' ')} }`;
  return { name: 'FirstChildren', text: `query FirstChildren($id: ID!, $read: ReadOptions) { ${children} }` };
}

interface ChildrenPage {
  readonly nodes: readonly ApiRow[];
  readonly pageInfo: { readonly hasNextPage: boolean; readonly endCursor: string | null };
}

/** Builds the query for one page of the children in one list. `parent` is null if the id does not exist. */
export function buildChildrenQuery(
  space: SpaceDescription,
  list: ChildList,
): TypedOperation<
  { readonly parent: { readonly page: ChildrenPage } | null },
  { readonly id: string; readonly first: number; readonly after: string | null }
> {
  const selection = `nodes { ${buildRowSelection(list.space)} } pageInfo { hasNextPage endCursor }`;
  const page = `page: ${list.name}(first: $first, after: $after) { ${selection} }`;
  return {
    name: 'Children',
    text: `query Children($id: ID!, $first: Int, $after: String) { parent: ${space.one}(id: $id) { ${page} } }`,
  };
}

/** A recorded change of a row. An added row has no `before`, and a removed row has no `after`. */
export interface RowHistoryEntry {
  readonly kind: 'ADDED' | 'UPDATED' | 'REMOVED';
  readonly at: string;
  /** The user who made the change; null if unknown. */
  readonly subject: string | null;
  /** The name of the mutation, or `@transaction`, `import` or `undo`. */
  readonly operation: string | null;
  /** An id that all changes of one transaction share. */
  readonly transaction: string;
  readonly before: ApiRow | null;
  readonly after: ApiRow | null;
}

export interface RowHistoryPage {
  readonly nodes: readonly RowHistoryEntry[];
  readonly nextCursor: string | null;
  /** The time since which changes are kept. */
  readonly reachesBackTo: string;
}

/** Builds the query for one page of the recorded changes of a row. */
export function buildHistoryQuery(
  space: SpaceDescription,
): TypedOperation<{ readonly page: RowHistoryPage }, { readonly id: string; readonly after: string | null }> {
  const row = buildRowSelection(space);
  const change = `kind at subject operation transaction before { ${row} } after { ${row} }`;
  const page = `nodes { ${change} } nextCursor reachesBackTo`;
  return {
    name: 'History',
    text: `query History($id: ID, $after: String) { page: ${space.history}(id: $id, after: $after) { ${page} } }`,
  };
}
