/*
 * Finds the rows that a user may mean by the text typed into a reference field. The text can be an id, search words, or a label: the
 * value that the console shows as the name of a row.
 */

import { camelCaseToWords, type FieldDescription, type SpaceDescription } from '../../spaces.js';
import { type ApiRow, buildRowsQuery, maxSuggestions } from '../graphql/records.js';
import { ApiError } from '../graphql/response.js';
import type { FilterVariable } from '../state/conditions.js';
import {
  type ReferenceCandidates,
  isChoiceText,
  selectExactMatches,
  formatChoiceText,
} from '../state/references.js';
import { buildRowIdFilter, buildSearchTextFilter, listSearchStrategies } from '../state/search.js';
import { buildSharedFilters, type SharedValue } from '../state/shared-values.js';
import { parseInputText } from '../state/values.js';
import { findKnownSpace } from './known-spaces.js';
import { queryGateway } from './query.js';
import { findSearchOptions } from './space-size.js';

export interface ReferenceLookup {
  /** The reference field that is being edited. */
  readonly field: FieldDescription;
  /** The space that the field refers to. */
  readonly space: SpaceDescription;
  /** The text in the input. */
  readonly text: string;
  /** The values that a row must have to be found, because of the constraint `same`. */
  readonly sharedValues?: readonly SharedValue[] | undefined;
}

/** Completes a shared value that is itself a typed reference, such as the name of an organization. Null if its text is ambiguous. */
async function completeSharedValue(value: SharedValue, signal?: AbortSignal): Promise<SharedValue | null> {
  if (!value.isTyped) return value;
  try {
    return { ...value, text: await completeReference(value.field, value.text, { signal }) };
  } catch (error) {
    const isAmbiguous = error instanceof ApiError && error.code === 'BAD_USER_INPUT';
    if (isAmbiguous) return null;
    throw error;
  }
}

/** Tries the filters in order, and resolves to the rows of the first that the gateway accepts. Empty if all are refused. */
async function queryFirstAcceptedFilter(
  space: SpaceDescription,
  filters: readonly FilterVariable[],
  signal?: AbortSignal,
): Promise<readonly ApiRow[]> {
  for (const filter of filters) {
    try {
      const { page } = await queryGateway(buildRowsQuery(space, maxSuggestions), { filter }, signal);
      return page.nodes;
    } catch (error) {
      const isRefused = error instanceof ApiError && !error.retryable;
      if (!isRefused) throw error;
    }
  }
  return [];
}

/** Each reference adds a whole search to the filter, which can have 100 parts. */
const maxSearchedReferences = 3;

/** A row without a label, such as an order's line, is shown by the rows that it refers to. Returns the filter that searches those rows. */
function buildReferencedRowsFilter(space: SpaceDescription, text: string): FilterVariable | null {
  if (space.labelFields.length > 0) return null;
  const filters = space.fields.flatMap(({ relation }) => {
    const target = findKnownSpace(relation?.many);
    if (relation?.canFilter !== true || target === undefined || target.labelFields.length === 0) return [];
    const [strategy] = listSearchStrategies(target);
    return [{ [relation.name]: buildSearchTextFilter(target, strategy, text) }];
  });
  return filters.length === 0 ? null : { [space.filterKeys.or]: filters.slice(0, maxSearchedReferences) };
}

/**
 * Searches for the text as the search box of a list does. Exact matches of the id and of the label have queries of their own, because
 * the search returns only its first few rows. Rejects with a retryable ApiError, or with the signal's reason.
 */
export async function findReferenceCandidates(
  { field, space, text, sharedValues = [] }: ReferenceLookup,
  signal?: AbortSignal,
): Promise<ReferenceCandidates> {
  const completedValues = await Promise.all(sharedValues.map((value) => completeSharedValue(value, signal)));
  const sharedFilters = buildSharedFilters(
    space,
    completedValues.filter((value) => value !== null),
  );

  /** If the gateway refuses to filter by the shared values, finds the rows without them. A write still checks the constraint. */
  function findRows(alternatives: readonly (FilterVariable | null)[]): Promise<readonly ApiRow[]> {
    const filters = alternatives.filter((filter) => filter !== null);
    if (sharedFilters.length === 0) return queryFirstAcceptedFilter(space, filters, signal);

    const narrowedFilters = filters.map((filter) => ({ [space.filterKeys.and]: [...sharedFilters, filter] }));
    return queryFirstAcceptedFilter(space, [...narrowedFilters, ...filters], signal);
  }

  const trimmedText = text.trim();
  if (trimmedText === '') {
    const matchAll = {};
    const firstRows = await findRows([matchAll]);
    return { withId: undefined, others: firstRows };
  }

  const id = parseInputText(text, field);
  const idFilter = id === null ? null : buildRowIdFilter(space, String(id));
  const labelFilter = space.label === null ? null : { [space.label]: { eq: trimmedText } };
  const strategies = listSearchStrategies(space, await findSearchOptions(space, trimmedText, signal));
  const searchFilters = strategies.map((strategy) => buildSearchTextFilter(space, strategy, trimmedText));

  // After the user has picked a suggestion, the text names one row, and only its id is looked up.
  const isPicked = isChoiceText(field, text);
  const [idMatches, labelMatches, searchMatches] = await Promise.all([
    findRows([idFilter]),
    findRows(isPicked ? [] : [labelFilter]),
    findRows(isPicked ? [] : searchFilters),
  ]);

  const rowWithId = idMatches[0];
  const otherRowsById = new Map([...labelMatches, ...searchMatches].map((row) => [row.id, row]));
  if (rowWithId !== undefined) otherRowsById.delete(rowWithId.id);
  if (rowWithId === undefined && otherRowsById.size === 0 && !isPicked)
    return { withId: undefined, others: await findRows([buildReferencedRowsFilter(space, trimmedText)]) };
  return { withId: rowWithId, others: [...otherRowsById.values()] };
}

/**
 * If the text is the id, the whole label or a unique value of exactly one row, resolves to the input text that refers to that row.
 * If no row matches, resolves to the unchanged text. Rejects with ApiError if several rows match, or the lookup fails.
 */
export async function completeReference(
  field: FieldDescription,
  text: string,
  {
    sharedValues = [],
    signal,
  }: Pick<ReferenceLookup, 'sharedValues'> & { readonly signal?: AbortSignal | undefined } = {},
): Promise<string> {
  // `many` is the plural name of the referenced space, which is unknown if the user may not read that space.
  const space = findKnownSpace(field.relation?.many);
  if (space === undefined || text.trim() === '' || isChoiceText(field, text)) return text;

  const lookup = { field, space, text, sharedValues };
  const candidates = await findReferenceCandidates(lookup, signal);
  const matches = selectExactMatches(lookup, candidates);
  if (matches[0] === undefined) return text;
  if (matches.length === 1) return formatChoiceText(field, space, matches[0]);

  const reason = `several ${camelCaseToWords(space.many)} have this id or name: choose one from the list`;
  throw new ApiError(reason, {
    code: 'BAD_USER_INPUT',
    field: `input.${field.name}`,
    reason,
    retryable: false,
  });
}
