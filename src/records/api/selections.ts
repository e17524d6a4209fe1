import { Kind, type FieldNode, type GraphQLResolveInfo, type SelectionSetNode } from 'graphql';

type Fragments = GraphQLResolveInfo['fragments'];

/** The fields directly inside others, also those in fragments, and those that a directive can skip. */
export const fieldsInside = (nodes: readonly FieldNode[], fragments: Fragments): readonly FieldNode[] =>
  nodes.flatMap(({ selectionSet }) => fieldsIn(selectionSet, fragments));

function fieldsIn(set: SelectionSetNode | undefined, fragments: Fragments): readonly FieldNode[] {
  return (set?.selections ?? []).flatMap((selection) => {
    if (selection.kind === Kind.FIELD) return selection;
    const fragment = selection.kind === Kind.INLINE_FRAGMENT ? selection : fragments[selection.name.value];
    return fieldsIn(fragment?.selectionSet, fragments);
  });
}

const aboutAllRows = new Set(['__typename', 'totalCount', 'groups']);
const known = new WeakMap<readonly FieldNode[], boolean>();

/** False if a list has only counts and totals. Finding its first rows can take longer than these. */
export function selectsPage({ fieldNodes, fragments }: GraphQLResolveInfo): boolean {
  let selects = known.get(fieldNodes);
  if (selects === undefined) {
    selects = fieldsInside(fieldNodes, fragments).some(({ name }) => !aboutAllRows.has(name.value));
    known.set(fieldNodes, selects);
  }
  return selects;
}
