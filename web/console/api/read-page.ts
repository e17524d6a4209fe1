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

/** The data of a query for a page of rows, or for one row by its id. `row` is null if the id does not exist. */
export type ListQueryResult = { readonly page: Page } | { readonly row: Row | null };

/** Converts either kind of result to a page. `search` records how the text of the search box was matched. */
export function toListPage(result: ListQueryResult, search: Search | undefined): Page {
  if ('page' in result) return search === undefined ? result.page : { ...result.page, search };

  const nodes = result.row === null ? [] : [result.row];
  return { nodes, totalCount: nodes.length, answeredBy: null };
}

/**
 * Resolves to the page of rows that the URL (`request.address`) selects, and to the subscription that keeps the page up to date. If the
 * gateway refuses the query as too expensive, cheaper variants are tried. Rejects with ApiError, or with the signal's reason.
 */
export async function readListPage(request: ListRequest, signal: AbortSignal) {
  const { space, address } = request;

  async function runQuery<Variables>(
    operation: Operation<ListQueryResult, Variables>,
    baseVariables: Variables,
    search?: Search,
  ) {
    const variables = { ...baseVariables, read: readOptionsOf(address, lastBookmark()) };
    const liveQuery: Subscription = { query: liveText(operation), variables };
    const result = await query(operation, variables, signal);
    return { page: toListPage(result, search), liveQuery };
  }

  if (address.id !== '') return runQuery(rowOperation(space), { id: fromAddress(address.id) });

  let refusal: unknown;
  for (const { search, isCounted } of listQueryVariants(request)) {
    try {
      return await runQuery(listOperation(space, { isCounted }), variablesOf(request, search), search);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;

      const needsCheaperQuery = ['FILTER_TOO_EXPENSIVE', 'NOT_AVAILABLE'].includes(error.code);
      // A cursor is valid only for the search that has returned it, so a later variant may accept the cursor.
      const isCursorError = error.field === 'after' || error.field === 'before';

      // If all variants fail, a cursor error must not hide the real reason.
      if (needsCheaperQuery) refusal = error;
      else if (isCursorError) refusal ??= error;
      else throw error;
    }
  }
  throw refusal;
}

interface QueryVariant {
  readonly search: Search;
  /** True if the query asks for the total number of rows. */
  readonly isCounted: boolean;
}

const withCount = (search: Search): QueryVariant => ({ search, isCounted: true });
const withoutCount = (search: Search): QueryVariant => ({ search, isCounted: false });

/** Returns the variants of the list query, in the order in which to try them. */
function listQueryVariants({ space, address }: ListRequest): readonly QueryVariant[] {
  // The most thorough search comes first, and the cheapest last. Without a search text they would all send the same query.
  const allSearches = searchesOf(space);
  const searches = address.search.trim() === '' ? [allSearches[0]] : allSearches;

  // With a full-text index, the count is given up before any of the searched fields.
  const hasFullTextIndex = space.search?.isDeclared;
  if (hasFullTextIndex) return searches.flatMap((search) => [withCount(search), withoutCount(search)]);

  // Otherwise the count is given up last, and the cheapest search is the first to go without it.
  return [...searches.map(withCount), ...searches.toReversed().map(withoutCount)];
}
