import { useEffect, useState } from 'preact/hooks';
import { findEmptyLists } from '../../api/find-empty-lists.js';
import type { ApiRow } from '../../graphql/records.js';
import type { ChildList, ChildRowsPage } from '../../graphql/row-queries.js';
import { formatCount } from '../../state/format.js';
import type { ConsoleListRequest } from '../../state/list-request.js';
import { ChildRows } from './child-rows.js';

/** Returns the names of those `lists` that are empty, or null until they are known. They are not live, but read again after each dialog. */
export function useEmptyListNames(
  request: ConsoleListRequest,
  lists: readonly ChildList[],
): ReadonlySet<string> | null {
  const { space, address } = request;
  const [names, setNames] = useState<ReadonlySet<string> | null>(null);
  const isDialogOpen = address.edit !== '' || address.remove !== '';

  useEffect(() => {
    const controller = new AbortController();
    async function read(): Promise<void> {
      const found = await findEmptyLists(request, lists, controller.signal);
      if (!controller.signal.aborted) setNames(found);
    }
    if (lists.length > 0 && !isDialogOpen) void read();
    return () => controller.abort();
  }, [space, lists.length, address.read, address.node, isDialogOpen]);

  return names;
}

interface Props extends ConsoleListRequest {
  readonly parent: ApiRow;
  readonly lists: readonly ChildList[];
}

const emptyPage: ChildRowsPage = { nodes: [], pageInfo: { hasNextPage: false } };

/** The lists in which a row has no children, folded into one line. */
export function EmptyLists({ lists, ...props }: Props) {
  const [isOpen, setIsOpen] = useState(false);
  return (
    <details class="empty-lists" onToggle={({ currentTarget }) => setIsOpen(currentTarget.open)}>
      <summary>Empty lists ({formatCount(lists.length)})</summary>
      {isOpen &&
        lists.map((list) => <ChildRows key={list.name} {...props} list={list} preview={emptyPage} />)}
    </details>
  );
}
