import { toLiveQueryText } from '../graphql/records.js';
import { buildFirstChildrenQuery, type ChildList, type FirstChildren } from '../graphql/row-queries.js';
import { unescapeRowId } from '../state/address.js';
import { type ConsoleListRequest, buildReadVariable } from '../state/list-request.js';
import type { InitialRead } from './follow-page.js';
import { queryGateway } from './query.js';

/** Reads the names of the lists in which the row of the URL has no children. Rejects with ApiError, or with the signal's reason. */
export async function findEmptyLists(
  { space, address }: ConsoleListRequest,
  lists: readonly ChildList[],
  signal: AbortSignal,
): Promise<InitialRead<readonly string[], FirstChildren>> {
  const operation = buildFirstChildrenQuery(space, lists);
  const variables = { id: unescapeRowId(address.row), read: buildReadVariable(address, null) };
  const result = await queryGateway(operation, variables, signal);
  const liveQuery = { query: toLiveQueryText(operation), variables };
  return { value: listEmptyNames(result), liveQuery, toValue: listEmptyNames };
}

function listEmptyNames({ children }: FirstChildren): readonly string[] {
  const emptyLists = Object.entries(children ?? {}).filter(([, page]) => page?.nodes.length === 0);
  return emptyLists.map(([name]) => name);
}
