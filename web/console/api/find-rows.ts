/*
 * Finds the rows that a user may mean by the text typed into a reference field (a foreign key). The text can be an id, search words, or
 * a label: the value that the console shows as the name of a row.
 */

import { wordsOf, type FieldDescription, type SpaceDescription } from '../../spaces.js';
import type { Row } from '../graphql/records.js';
import { ApiError } from '../graphql/response.js';
import { searchOperation } from '../graphql/row-queries.js';
import type { Filter } from '../state/conditions.js';
import { type Found, isChosen, meantRows, textOfChoice } from '../state/references.js';
import { buildRowIdFilter, filterOfText, searchesOf } from '../state/search.js';
import { parseValue } from '../state/values.js';
import { knownSpace } from './known-spaces.js';
import { query } from './query.js';

export interface Lookup {
  /** The reference field that is being edited. */
  readonly field: FieldDescription;
  /** The space (table) that the field refers to. */
  readonly space: SpaceDescription;
  /** The text in the input. */
  readonly text: string;
}

/** Tries the filters in order, skipping nulls, and resolves to the rows of the first that the gateway accepts. Empty if all are refused. */
async function queryFirstAcceptedFilter(
  space: SpaceDescription,
  filters: readonly (Filter | null)[],
  signal?: AbortSignal,
): Promise<readonly Row[]> {
  for (const filter of filters) {
    if (filter === null) continue;
    try {
      const { page } = await query(searchOperation(space), { filter }, signal);
      return page.nodes;
    } catch (error) {
      const isRefused = error instanceof ApiError && !error.retryable;
      if (!isRefused) throw error;
    }
  }
  return [];
}

/**
 * Searches for the text as the search box of a list does. Exact matches of the id and of the label have queries of their own, because
 * the search returns only its first few rows. Rejects with a retryable ApiError, or with the signal's reason.
 */
export async function findRows({ field, space, text }: Lookup, signal?: AbortSignal): Promise<Found> {
  const trimmedText = text.trim();
  if (trimmedText === '') {
    const matchAll = {};
    const firstRows = await queryFirstAcceptedFilter(space, [matchAll], signal);
    return { withId: undefined, others: firstRows };
  }

  const id = parseValue(text, field);
  const idFilter = id === null ? null : buildRowIdFilter(space, String(id));
  const labelFilter = space.label === null ? null : { [space.label]: { eq: trimmedText } };
  const searchFilters = searchesOf(space).map((strategy) => filterOfText(space, strategy, trimmedText));

  // After the user has picked a suggestion, the text names one row, and only its id is looked up.
  const isPicked = isChosen(field, text);
  const [idMatches, labelMatches, searchMatches] = await Promise.all([
    queryFirstAcceptedFilter(space, [idFilter], signal),
    queryFirstAcceptedFilter(space, isPicked ? [] : [labelFilter], signal),
    queryFirstAcceptedFilter(space, isPicked ? [] : searchFilters, signal),
  ]);

  const rowWithId = idMatches[0];
  const otherRowsById = new Map([...labelMatches, ...searchMatches].map((row) => [row.id, row]));
  if (rowWithId !== undefined) otherRowsById.delete(rowWithId.id);
  return { withId: rowWithId, others: [...otherRowsById.values()] };
}

/**
 * If the text is the id, the whole label or a unique value of exactly one row, resolves to the input text that refers to that row.
 * If no row matches, resolves to the unchanged text. Rejects with ApiError if several rows match, or the lookup fails.
 */
export async function completeReference(field: FieldDescription, text: string): Promise<string> {
  const space = knownSpace(field.relation?.many);
  if (space === undefined || text.trim() === '' || isChosen(field, text)) return text;

  const lookup = { field, space, text };
  const candidates = await findRows(lookup);
  const matches = meantRows(lookup, candidates);
  if (matches[0] === undefined) return text;
  if (matches.length === 1) return textOfChoice(field, space, matches[0]);

  const reason = `several ${wordsOf(space.many)} have this id or name: choose one from the list`;
  throw new ApiError(reason, {
    code: 'BAD_USER_INPUT',
    field: `input.${field.name}`,
    reason,
    retryable: false,
  });
}
