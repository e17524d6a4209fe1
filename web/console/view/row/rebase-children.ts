import { queryGateway } from '../../api/query.js';
import { readChildren } from '../../api/read-children.js';
import { buildRowQuery } from '../../graphql/records.js';
import type { ChildList } from '../../graphql/row-queries.js';
import { type ChildChange, type LoadedChildren, rebaseChildChanges } from '../../state/child-changes.js';
import type { FamilyForm } from '../../state/child-forms.js';

type ChildContent = Pick<FamilyForm, 'children' | 'changes'>;

/**
 * Reads the changed lists of a form again, and resolves to its content based on the current children. Rejects with ApiError.
 *
 * @param readLatest returns the content of the form, which the user can change during the reads
 */
export async function rebaseChildren(
  { space, form, lists }: FamilyForm,
  readLatest: () => ChildContent,
): Promise<ChildContent> {
  const parentId = form.row?.id ?? '';
  const changedLists = lists.filter(({ name }) => (readLatest().changes[name] ?? []).length > 0);
  const reads = changedLists.map(async (list) => {
    const loaded = await readChildren({ space, parentId, list });
    const movedIds = await findMovedIds(list, readLatest().changes[list.name] ?? [], loaded);
    return { list, current: { ...loaded, movedIds } };
  });
  const results = await Promise.all(reads);

  const children = { ...readLatest().children };
  const changes = { ...readLatest().changes };
  for (const { list, current } of results) {
    const rebased = rebaseChildChanges(list, changes[list.name] ?? [], current);
    changes[list.name] = rebased.changes;
    children[list.name] = [...(children[list.name] ?? []), ...rebased.readded];
  }
  return { children, changes };
}

/** Resolves to the ids of the edited children that are no longer in the list, but still exist. */
async function findMovedIds(
  { space }: ChildList,
  changes: readonly ChildChange[],
  { rows, isComplete }: LoadedChildren,
): Promise<ReadonlySet<string>> {
  const movedIds = new Set<string>();
  if (!isComplete) return movedIds;

  for (const { row, isRemoved } of changes) {
    if (isRemoved || rows.some(({ id }) => id === row.id)) continue;
    const current = await queryGateway(buildRowQuery(space), { id: row.id });
    if (current.row !== null) movedIds.add(row.id);
  }
  return movedIds;
}
