import { readChildren } from '../../api/read-children.js';
import { rebaseChildChanges } from '../../state/child-changes.js';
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
  const reads = changedLists.map(async (list) => ({
    list,
    current: await readChildren({ space, parentId, list }),
  }));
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
