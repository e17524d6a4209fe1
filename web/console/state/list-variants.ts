import type { SearchStrategy } from '../graphql/records.js';
import type { ApiError } from '../graphql/response.js';
import { listIndirectColumns } from './indirect-search.js';
import { type ConsoleListRequest, hasLabelOrder } from './list-request.js';
import { listSearchStrategies, type SearchOptions } from './search.js';

/* The ways to ask for the rows of a list. If the cluster refuses one variant, the console tries the next, which is simpler. */

export interface ListVariant {
  readonly search: SearchStrategy;
  /** True if references are sorted by their ids, although they have labels. */
  readonly sortsByIds: boolean;
}

/** Returns the searches of a table, the most thorough first. Without a search text they would send the same query, so one is enough. */
export function listTableSearches(
  request: ConsoleListRequest,
  options: SearchOptions = {},
): readonly [SearchStrategy, ...SearchStrategy[]] {
  const searches = listSearchStrategies(request.space, options);
  if (request.address.search.trim() === '') return [searches[0]];
  const indirect = listIndirectColumns(request, searches[0]);
  return indirect.length === 0 ? searches : [{ ...searches[0], indirect }, ...searches];
}

/** Returns the variants with one search. */
export function listVariants(request: ConsoleListRequest, search: SearchStrategy): readonly ListVariant[] {
  const preferred = { search, sortsByIds: false };
  return hasLabelOrder(request) ? [preferred, { search, sortsByIds: true }] : [preferred];
}

const refusalCodes = new Set(['DEADLINE_EXCEEDED', 'FILTER_TOO_EXPENSIVE', 'NOT_AVAILABLE', 'NODE_OUTDATED']);
/** Many words in many indirect columns exceed the limits for the size and the cost of a filter. */
const indirectRefusalCodes = new Set(['BAD_USER_INPUT', 'LIMIT_EXCEEDED']);

/** True if a simpler variant can succeed after this error. */
export const needsSimplerVariant = ({ code }: ApiError, { search }: ListVariant): boolean =>
  refusalCodes.has(code) || (search.indirect !== undefined && indirectRefusalCodes.has(code));
