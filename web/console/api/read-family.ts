import type { SpaceDescription } from '../../spaces.js';
import { type ApiRow, toLiveQueryText } from '../graphql/records.js';
import { ApiError } from '../graphql/response.js';
import { type ChildList, type RowFamily, buildFamilyQuery } from '../graphql/row-queries.js';
import { unescapeRowId } from '../state/address.js';
import { type ConsoleListRequest, buildReadVariable } from '../state/list-request.js';
import type { InitialRead } from './follow-page.js';
import { queryGateway } from './query.js';

/**
 * Reads the row that the URL names, together with its children: the rows that refer to it. If the gateway refuses the query, tries again
 * without counting the children, then without the children, and then with only the stored fields.
 * Rejects with ApiError, or with the signal's reason.
 */
export async function readFamily(
  { space, address }: ConsoleListRequest,
  childLists: readonly ChildList[],
  signal: AbortSignal,
): Promise<InitialRead<RowFamily, RowFamily>> {
  // `read` has the node or the consistency that the URL selects. It gets no bookmark (null), so the read waits for no earlier write.
  const variables = { id: unescapeRowId(address.row), read: buildReadVariable(address, null) };
  const operations = [
    buildFamilyQuery(space, childLists, { isCounted: true }),
    buildFamilyQuery(space, childLists, { isCounted: false }),
    buildFamilyQuery(space, [], { isCounted: false }),
    buildFamilyQuery({ ...space, derived: [], treeField: undefined }, [], { isCounted: false }),
  ];

  let lastRefusal: unknown;
  for (const operation of operations) {
    try {
      const value = await queryGateway(operation, variables, signal);
      const liveQuery = { query: toLiveQueryText(operation), variables };
      return { value, liveQuery, toValue: (result) => result };
    } catch (error) {
      const isRefused = error instanceof ApiError && !error.retryable;
      if (!isRefused) throw error;
      lastRefusal = error;
    }
  }
  throw lastRefusal;
}

/** Reads the visible rows above a row of a tree. Rejects with ApiError. */
export async function readAncestors(space: SpaceDescription, id: string): Promise<readonly ApiRow[]> {
  const operation = buildFamilyQuery({ ...space, derived: [] }, [], { isCounted: false });
  const { tree } = await queryGateway(operation, { id, read: {} });
  return tree?.ancestors.nodes ?? [];
}
