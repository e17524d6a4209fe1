import type { TypedOperation, SubscriptionPayload } from '../graphql/operations.js';
import {
  buildListQuery,
  toLiveQueryText,
  type ListPage,
  type ListQueryData,
  type ApiRow,
  buildRowQuery,
  type SearchStrategy,
} from '../graphql/records.js';
import { ApiError } from '../graphql/response.js';
import { unescapeRowId } from '../state/address.js';
import { type TableRequest, buildReadVariable, buildListVariables } from '../state/list-request.js';
import {
  type ListVariant,
  listTableSearches,
  listVariants,
  needsSimplerVariant,
} from '../state/list-variants.js';
import { getLastBookmark } from './mutate.js';
import { queryGateway } from './query.js';
import { findSearchOptions } from './space-size.js';

/** The data of a query for a page of rows, or for one row by its id. `row` is null if the id does not exist. */
type ListQueryResult = ListQueryData | { readonly row: ApiRow | null };

/** Converts either kind of result to a page, which records how its rows were searched and sorted. */
function toListPage(
  result: ListQueryResult,
  variant: ListVariant | undefined,
  departedIds: readonly string[],
): ListPage {
  if ('page' in result) {
    const departed = result.departed && { ...result.departed, ids: departedIds };
    return { ...result.page, ...variant, departed };
  }

  const nodes = result.row === null ? [] : [result.row];
  return { nodes, totalCount: nodes.length, answeredBy: null };
}

/**
 * Resolves to the page of rows that the URL (`request.address`) selects, and to the subscription that keeps the page up to date. If the
 * gateway refuses the query as too expensive, cheaper variants are tried. Rejects with ApiError, or with the signal's reason.
 */
export async function readListPage(request: TableRequest, signal: AbortSignal) {
  const { space, address, derived, departedIds = [] } = request;

  async function runQuery<Variables>(
    operation: TypedOperation<ListQueryResult, Variables>,
    baseVariables: Variables,
    variant?: ListVariant,
  ) {
    // The bookmark names the last write in this tab, so that even a read from a replica sees that write.
    const variables = { ...baseVariables, read: buildReadVariable(address, getLastBookmark()) };
    const liveQuery: SubscriptionPayload = { query: toLiveQueryText(operation), variables };
    const result = await queryGateway(operation, variables, signal);
    const toValue = (next: ListQueryResult) => toListPage(next, variant, departedIds);
    return { value: toValue(result), liveQuery, toValue };
  }

  // An id in the URL restricts the list to that row.
  if (address.id !== '') return runQuery(buildRowQuery(space, derived), { id: unescapeRowId(address.id) });

  const departedCount = departedIds.length;
  const departed = departedCount === 0 ? undefined : { id: { in: departedIds } };
  const searches = listTableSearches(request, await findSearchOptions(space, address.search, signal));
  let refusal: unknown;
  for (const { isCounted, ...variant } of listQueryVariants(request, searches)) {
    try {
      return await runQuery(
        buildListQuery(space, { isCounted, derived, departedCount }),
        { ...buildListVariables(request, variant.search, variant), departed },
        variant,
      );
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;

      // A cursor is valid only for the search that has returned it, so a later variant may accept the cursor.
      const isCursorError = error.field === 'after' || error.field === 'before';

      // If all variants fail, a cursor error must not hide the real reason.
      if (isCursorError) refusal ??= error;
      else if (needsSimplerVariant(error, variant)) refusal = error;
      else throw error;
    }
  }
  throw refusal;
}

interface QueryVariant extends ListVariant {
  /** True if the query asks for the total number of rows. */
  readonly isCounted: boolean;
}

/** Returns the variants of the list query, in the order in which to try them. */
function listQueryVariants(
  request: TableRequest,
  searches: readonly SearchStrategy[],
): readonly QueryVariant[] {
  const withCount = (search: SearchStrategy) =>
    listVariants(request, search).map((variant) => ({ ...variant, isCounted: true }));
  const withoutCount = (search: SearchStrategy) =>
    listVariants(request, search).map((variant) => ({ ...variant, isCounted: false }));

  // With a full-text index, a thorough search matters more than the count: each search is tried with the count, and then without it.
  const hasFullTextIndex = request.space.search?.isDeclared;
  if (hasFullTextIndex) return searches.flatMap((search) => [...withCount(search), ...withoutCount(search)]);

  // Without that index, the count matters more: all searches are tried with the count, and then without it, now starting with the cheapest.
  return [...searches.flatMap(withCount), ...searches.toReversed().flatMap(withoutCount)];
}
