import type { Operation, Subscription } from '../graphql/operations.js';
import {
  listOperation,
  liveText,
  type Page,
  type Row,
  rowOperation,
  type Search,
} from '../graphql/records.js';
import { ApiError } from '../graphql/response.js';
import { fromAddress } from '../state/address.js';
import { type ListRequest, readOptionsOf, variablesOf } from '../state/list-request.js';
import { searchesOf } from '../state/search.js';
import { lastBookmark } from './mutate.js';
import { query } from './query.js';

export type PageResult = { readonly page: Page } | { readonly row: Row | null };

export function pageOf(result: PageResult, search: Search | undefined): Page {
  if ('page' in result) return { ...result.page, ...(search !== undefined && { search }) };
  const nodes = result.row === null ? [] : [result.row];
  return { nodes, totalCount: nodes.length, answeredBy: null };
}

/**
 * Resolves to the rows of an address, and the live query for them. After a refusal it asks for less: for a search that indexes
 * serve, then for no count. Rejects like `query`.
 */
export async function readPage(request: ListRequest, signal: AbortSignal) {
  const { space, address } = request;
  async function ask<Variables>(
    operation: Operation<PageResult, Variables>,
    given: Variables,
    search?: Search,
  ) {
    const variables = { ...given, read: readOptionsOf(address, lastBookmark()) };
    const live: Subscription = { query: liveText(operation), variables };
    return { page: pageOf(await query(operation, variables, signal), search), live };
  }
  if (address.id !== '') return ask(rowOperation(space), { id: fromAddress(address.id) });

  const searches = searchesOf(space).slice(0, address.search.trim() === '' ? 1 : undefined);
  // A search by words gives up its count before any of its fields.
  const attempts = space.search?.isDeclared
    ? searches.flatMap((search) => [true, false].map((isCounted) => ({ search, isCounted })))
    : [
        ...searches.map((search) => ({ search, isCounted: true })),
        ...searches.toReversed().map((search) => ({ search, isCounted: false })),
      ];
  let refusal: unknown;
  for (const { search, isCounted } of attempts) {
    try {
      return await ask(listOperation(space, { isCounted }), variablesOf(request, search), search);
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
