import type { SpaceDescription } from '../../spaces.js';
import { buildOffsetQuery } from '../graphql/records.js';
import { ApiError } from '../graphql/response.js';
import type { SearchOptions } from '../state/search.js';
import { queryGateway } from './query.js';

/** Up to this size, a scan of all rows keeps up with typing. The number is also an offset that every list accepts. */
const maxScannedRows = 5_000;

/** A description is replaced when the user or the schema changes. If a space outgrows a scan earlier, a refused search has its fallback. */
const isSmallBySpace = new WeakMap<SpaceDescription, boolean>();

/**
 * Decides how to search for a text. A full-text index finds only the beginnings of words, so a small space is scanned even if it has such
 * an index. Rejects with a retryable ApiError, or with the signal's reason.
 */
export async function findSearchOptions(
  space: SpaceDescription,
  text: string,
  signal?: AbortSignal,
): Promise<SearchOptions> {
  if (space.search?.isDeclared !== true || text.trim() === '') return {};

  const isSmall = isSmallBySpace.get(space) ?? (await hasFewRows(space, signal));
  isSmallBySpace.set(space, isSmall);
  return { prefersScan: isSmall };
}

async function hasFewRows(space: SpaceDescription, signal: AbortSignal | undefined): Promise<boolean> {
  try {
    // A count could cost a scan of all rows.
    const { page } = await queryGateway(buildOffsetQuery(space), { offset: maxScannedRows }, signal);
    return page.nodes.length === 0;
  } catch (error) {
    const isRefused = error instanceof ApiError && !error.retryable;
    if (isRefused) return false;
    throw error;
  }
}
