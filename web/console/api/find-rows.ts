import { wordsOf, type FieldDescription, type SpaceDescription } from '../../spaces.js';
import type { Row } from '../graphql/records.js';
import { ApiError } from '../graphql/response.js';
import { searchOperation } from '../graphql/row-queries.js';
import type { Filter } from '../state/conditions.js';
import { type Found, isChosen, meantRows, textOfChoice } from '../state/references.js';
import { filterOfId, filterOfText, searchesOf } from '../state/search.js';
import { parseValue } from '../state/values.js';
import { knownSpace } from './known-spaces.js';
import { query } from './query.js';

/** A text in the input of `field`, which refers to `space`. */
export interface Lookup {
  readonly field: FieldDescription;
  readonly space: SpaceDescription;
  readonly text: string;
}

/** Resolves to the rows of the first filter that the gateway accepts; to none if it refuses all. */
async function rowsOf(
  space: SpaceDescription,
  filters: readonly (Filter | null)[],
  signal?: AbortSignal,
): Promise<readonly Row[]> {
  for (const filter of filters.filter((each) => each !== null)) {
    try {
      return (await query(searchOperation(space), { filter }, signal)).page.nodes;
    } catch (error) {
      if (!(error instanceof ApiError) || error.retryable) throw error;
    }
  }
  return [];
}

/**
 * Searches as the list does. The row with this id, and those with this label, are asked for separately: they need not be among
 * the first matches. Rejects like `query`, but not for a refused filter.
 */
export async function findRows({ field, space, text }: Lookup, signal?: AbortSignal): Promise<Found> {
  const words = text.trim();
  if (words === '') return { withId: undefined, others: await rowsOf(space, [{}], signal) };
  const id = parseValue(text, field);
  const byId = id === null ? null : filterOfId(space, String(id));
  const byLabel = space.label === null ? null : { [space.label]: { eq: words } };
  const bySearch = searchesOf(space).map((search) => filterOfText(space, search, words));
  const [[withId], labeled, matches] = await Promise.all([
    rowsOf(space, [byId], signal),
    rowsOf(space, isChosen(field, text) ? [] : [byLabel], signal),
    rowsOf(space, isChosen(field, text) ? [] : bySearch, signal),
  ]);
  const others = new Map([...labeled, ...matches].map((row) => [row.id, row]));
  if (withId !== undefined) others.delete(withId.id);
  return { withId, others: [...others.values()] };
}

/**
 * Turns the id, the whole label or a unique text of one row into the reference to it; any other text stays.
 * @throws ApiError if several rows have it as their id or label, and like `query`
 */
export async function completeReference(field: FieldDescription, text: string): Promise<string> {
  const space = knownSpace(field.relation?.many);
  if (space === undefined || text.trim() === '' || isChosen(field, text)) return text;
  const lookup = { field, space, text };
  const [row, ...others] = meantRows(lookup, await findRows(lookup));
  if (others.length === 0) return row === undefined ? text : textOfChoice(field, space, row);
  const reason = `several ${wordsOf(space.many)} have this id or name: choose one from the list`;
  throw new ApiError(reason, {
    code: 'BAD_USER_INPUT',
    field: `input.${field.name}`,
    reason,
    retryable: false,
  });
}
