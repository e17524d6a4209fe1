import { buildFirstChildrenQuery, type ChildList } from '../graphql/row-queries.js';
import { unescapeRowId } from '../state/address.js';
import { type ConsoleListRequest, buildReadVariable } from '../state/list-request.js';
import { queryGateway } from './query.js';

/** Such a query has about an eighth of the default limits of cost and of fields. */
const listsPerQuery = 200;

/**
 * Resolves to the names of the lists in which the row of the URL has no children. Never rejects: a list that cannot be read does not count
 * as empty.
 */
export async function findEmptyLists(
  { space, address }: ConsoleListRequest,
  lists: readonly ChildList[],
  signal: AbortSignal,
): Promise<ReadonlySet<string>> {
  const variables = { id: unescapeRowId(address.row), read: buildReadVariable(address, null) };
  const emptyNames = new Set<string>();
  for (let start = 0; start < lists.length; start += listsPerQuery) {
    const operation = buildFirstChildrenQuery(space, lists.slice(start, start + listsPerQuery));
    const result = await queryGateway(operation, variables, signal).catch(() => null);
    for (const [name, page] of Object.entries(result?.children ?? {})) {
      if (page?.nodes.length === 0) emptyNames.add(name);
    }
  }
  return emptyNames;
}
