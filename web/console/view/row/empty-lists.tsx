import { useEffect, useState } from 'preact/hooks';
import { findEmptyLists } from '../../api/find-empty-lists.js';
import { followQuery } from '../../api/follow-page.js';
import type { ApiRow } from '../../graphql/records.js';
import { ApiError } from '../../graphql/response.js';
import type { ChildList, ChildRowsPage } from '../../graphql/row-queries.js';
import { formatCount } from '../../state/format.js';
import type { ConsoleListRequest } from '../../state/list-request.js';
import { ChildRows } from './child-rows.js';

/** Each list adds 12 tokens to a query, which can have 10,000. Further lists are never folded. */
const maxWatchedLists = 800;

/**
 * Keeps the names of those `lists` that are empty up to date. `names` is null until the first result. `interruption` says why live
 * updates have stopped, and is null while they work. A new `restartKey` reads again.
 */
export function useEmptyListNames(
  request: ConsoleListRequest,
  lists: readonly ChildList[],
  restartKey: string,
) {
  const [names, setNames] = useState<ReadonlySet<string> | null>(null);
  const [interruption, setInterruption] = useState<string | null>(null);

  useEffect(() => {
    if (lists.length === 0) return undefined;
    const controller = new AbortController();
    const { signal } = controller;

    function onRead(result: readonly string[] | ApiError): void {
      // Lists that were never read do not count as empty.
      if (result instanceof ApiError) setNames((previous) => previous ?? new Set());
      else setNames(new Set(result));
    }
    const read = () => findEmptyLists(request, lists.slice(0, maxWatchedLists), signal);
    void followQuery(request.address, read, { signal, onRead, onInterruption: setInterruption });
    return () => controller.abort();
  }, [request.space, lists.length, restartKey]);

  // Only a folded list can be outdated.
  return { names, interruption: names?.size === 0 ? null : interruption };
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
