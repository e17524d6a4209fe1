import { liveText } from '../graphql/records.js';
import { ApiError } from '../graphql/response.js';
import { type Family, familyOperation } from '../graphql/row-queries.js';
import { fromAddress } from '../state/address.js';
import { childListsOf } from '../state/child-forms.js';
import { type ListRequest, readOptionsOf } from '../state/list-request.js';
import type { InitialRead } from './follow-page.js';
import { query } from './query.js';

/**
 * Reads the row that the URL names, together with its children: the rows that refer to it. If the gateway refuses the query, tries again
 * without counting the children, and then without the children. Rejects with ApiError, or with the signal's reason.
 */
export async function readFamily(
  { spaces, space, address }: ListRequest,
  signal: AbortSignal,
): Promise<InitialRead<Family, Family>> {
  const childLists = childListsOf(space, spaces);
  const variables = { id: fromAddress(address.row), read: readOptionsOf(address, null) };
  const operations = [
    familyOperation(space, childLists, { isCounted: true }),
    familyOperation(space, childLists, { isCounted: false }),
    familyOperation(space, [], { isCounted: false }),
  ];

  let lastRefusal: unknown;
  for (const operation of operations) {
    try {
      const value = await query(operation, variables, signal);
      const liveQuery = { query: liveText(operation), variables };
      return { value, liveQuery, toValue: (result) => result };
    } catch (error) {
      const isRefused = error instanceof ApiError && !error.retryable;
      if (!isRefused) throw error;
      lastRefusal = error;
    }
  }
  throw lastRefusal;
}
