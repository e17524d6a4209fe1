import { Kind, type FieldNode, type GraphQLResolveInfo, type SelectionSetNode } from 'graphql';

type Fragments = GraphQLResolveInfo['fragments'];

/**
 * Returns the fields that are selected directly inside `nodes`, including through fragments. `@skip` and `@include`
 * are ignored.
 */
export const collectSubfieldNodes = (
  nodes: readonly FieldNode[],
  fragments: Fragments,
): readonly FieldNode[] => nodes.flatMap(({ selectionSet }) => flattenSelectionSet(selectionSet, fragments));

function flattenSelectionSet(set: SelectionSetNode | undefined, fragments: Fragments): readonly FieldNode[] {
  return (set?.selections ?? []).flatMap((selection) => {
    if (selection.kind === Kind.FIELD) return selection;
    const fragment = selection.kind === Kind.INLINE_FRAGMENT ? selection : fragments[selection.name.value];
    return flattenSelectionSet(fragment?.selectionSet, fragments);
  });
}

/** The fields of a connection that can be resolved without reading a page of rows. */
const fieldsWithoutPage = new Set(['__typename', 'totalCount', 'groups']);
const selectsPageCache = new WeakMap<readonly FieldNode[], boolean>();

/**
 * True if a query needs the rows of a connection's page. If it selects only counts and aggregates, the page is not
 * read, because finding the first rows can take longer than counting.
 */
export function selectsPage({ fieldNodes, fragments }: GraphQLResolveInfo): boolean {
  let needsPage = selectsPageCache.get(fieldNodes);
  if (needsPage === undefined) {
    const subfields = collectSubfieldNodes(fieldNodes, fragments);
    needsPage = subfields.some(({ name }) => !fieldsWithoutPage.has(name.value));
    selectsPageCache.set(fieldNodes, needsPage);
  }
  return needsPage;
}
