import type { Subscription } from '../graphql/operations.js';
import { changesSubscription, listOperation, type Page, rowOperation } from '../graphql/records.js';
import { ApiError } from '../graphql/response.js';
import { fromAddress } from '../state/address.js';
import { type ListRequest, readOptionsOf, searchesOf, variablesOf } from '../state/list-request.js';
import { query } from './query.js';

export interface PageRequest extends ListRequest {
  readonly bookmark: string | null;
}

export interface PageRead {
  readonly page: Page;
  /** To the changes since this read: of the listed space, then of the spaces that it refers to. */
  readonly subscriptions: readonly Subscription[];
}

/** Reads the rows of an address. Rejects like `query`. */
export async function readPage(request: PageRequest, signal: AbortSignal): Promise<PageRead> {
  const { spaces, space, address, bookmark } = request;
  const read = readOptionsOf(address, bookmark);
  const { result, filter, search } = await readList(request, read, signal);
  const page = { ...result.page, search };
  // A subscription cannot filter by related rows. Any change then leads to a read.
  const isRelated = address.filter.some(({ path }) => path.includes('.'));
  const subscriptions = [
    // Without a cursor, too: the error then says why there is none.
    changesSubscription(space, { after: page.changesCursor, filter: isRelated ? {} : filter }),
    ...spaces.flatMap((target) => {
      const after = result[`related_${target.many}`]?.changesCursor;
      return after == null ? [] : changesSubscription(target, { after });
    }),
  ];
  if (address.id === '') return { page, subscriptions };
  const { row } = await query(rowOperation(space), { id: fromAddress(address.id), read }, signal);
  const nodes = row === null ? [] : [row];
  return { page: { nodes, totalCount: nodes.length, answeredBy: null }, subscriptions };
}

/** After a refusal it asks for less: for a search that indexes serve, then for no count. */
async function readList(request: ListRequest, read: object, signal: AbortSignal) {
  const { space, address } = request;
  const searches = searchesOf(space).slice(0, address.search.trim() === '' ? 1 : undefined);
  const attempts = [
    ...searches.map((search) => ({ search, isCounted: true })),
    ...searches.toReversed().map((search) => ({ search, isCounted: false })),
  ];
  let refusal: unknown;
  for (const { search, isCounted } of attempts) {
    // For a single row, the list only gives the cursors.
    const variables = address.id === '' ? variablesOf(request, search) : { first: 1, filter: {} };
    try {
      const result = await query(listOperation(space, { isCounted }), { ...variables, read }, signal);
      return { result, search, filter: variables.filter };
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (['FILTER_TOO_EXPENSIVE', 'NOT_AVAILABLE'].includes(error.code)) refusal = error;
      // A cursor is valid only for the search that has returned it.
      else if (error.field === 'after' || error.field === 'before') refusal ??= error;
      else throw error;
    }
  }
  throw refusal;
}
