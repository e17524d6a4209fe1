import { queryGateway } from '../../api/query.js';
import { readChildren } from '../../api/read-children.js';
import { buildRowQuery, type ApiRow } from '../../graphql/records.js';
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
    const outsideRows = await readOutsideRows(list, readLatest().changes[list.name] ?? [], loaded);
    return { list, current: { ...loaded, outsideRows } };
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

/** Resolves to the edited and moved rows that are not in the list, but exist. */
async function readOutsideRows(
  { space, reference }: ChildList,
  changes: readonly ChildChange[],
  { rows, isComplete }: LoadedChildren,
): Promise<readonly ApiRow[]> {
  const query = buildRowQuery({ ...space, fields: [...space.fields, reference] });
  const outsideRows: ApiRow[] = [];
  for (const { row, isRemoved, move } of changes) {
    if (isRemoved || rows.some(({ id }) => id === row.id)) continue;
    // A child can be in the part of the list that was not loaded.
    if (!isComplete && move !== 'in') continue;

    const current = await queryGateway(query, { id: row.id });
    if (current.row !== null) outsideRows.push(current.row);
  }
  return outsideRows;
}
