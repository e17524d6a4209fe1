import { liveText } from '../graphql/records.js';
import { ApiError } from '../graphql/response.js';
import { type Family, familyOperation } from '../graphql/row-queries.js';
import { fromAddress } from '../state/address.js';
import { childListsOf } from '../state/child-forms.js';
import { type ListRequest, readOptionsOf } from '../state/list-request.js';
import type { Reading } from './follow-page.js';
import { query } from './query.js';

/** Reads the row of an address with its children. After a refusal it asks for no counts, then for no children. Rejects like `query`. */
export async function readFamily(
  { spaces, space, address }: ListRequest,
  signal: AbortSignal,
): Promise<Reading<Family, Family>> {
  const lists = childListsOf(space, spaces);
  const variables = { id: fromAddress(address.row), read: readOptionsOf(address, null) };
  let refusal: unknown;
  for (const operation of [
    familyOperation(space, lists, { isCounted: true }),
    familyOperation(space, lists, { isCounted: false }),
    familyOperation(space, [], { isCounted: false }),
  ]) {
    try {
      const value = await query(operation, variables, signal);
      return { value, live: { query: liveText(operation), variables }, valueOf: (next) => next };
    } catch (error) {
      if (!(error instanceof ApiError) || error.retryable) throw error;
      refusal = error;
    }
  }
  throw refusal;
}
