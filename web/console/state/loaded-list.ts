import type { ApiRow, ListPage } from '../graphql/records.js';
import { ApiError } from '../graphql/response.js';
import { buildListKey, type TableRequest } from './list-request.js';
import { holdRows, type MarkedRow, markRows } from './marked-rows.js';
import { getPageSize } from './pages.js';

/*
 * The rows of the table. This state is their only source: a cell shows a value from here, or an unsaved edit.
 *
 * Each result of the list's query replaces all values. The query must start again, which `restart` asks for, in two cases:
 * - The user has saved a cell. The row that the write has returned is shown at once. The running query can still deliver a result from
 *   before the write, whereas a new query cannot.
 * - The order is held, and a row has left the page. The row keeps its place, so the new query also reads that row by its id.
 */

export interface PageRequest extends TableRequest {
  /** A new value reloads the page. */
  readonly revision: number;
}

export interface LoadedList {
  /** The request that has led to this state; null before the first result. */
  readonly request: PageRequest | null;
  /** The last loaded page; it stays while another page of the same space loads. Null if nothing could be loaded yet. */
  readonly page: ListPage | null;
  /** The rows to show, with their marks: those of the page, those that are marked as `gone`, and held rows that have left the page. */
  readonly rows: readonly MarkedRow[];
  /** True if the rows keep their places, because the user has begun to edit. Another request ends the hold. */
  readonly isHeld: boolean;
  /** The held rows that have only just left the page. Their values are outdated until the restarted query has read them. */
  readonly unreadIds: readonly string[];
  /** True if the page comes from a live update, not from an action of the user. */
  readonly isUpdate: boolean;
  readonly error: ApiError | null;
  /** A new object whenever the query must start again. */
  readonly restart: { readonly cause: 'write' | 'departure' } | null;
}

export const nothingLoaded: LoadedList = {
  request: null,
  page: null,
  rows: [],
  isHeld: false,
  unreadIds: [],
  isUpdate: false,
  error: null,
  restart: null,
};

export const buildRequestKey = ({ address, derived, revision }: PageRequest): string =>
  `${buildListKey(address)} ${derived.map(({ name }) => name).join()} ${revision}`;

const isLoadedFor = (list: LoadedList, request: PageRequest): boolean =>
  list.request?.space === request.space && buildRequestKey(list.request) === buildRequestKey(request);

/** Returns the ids of the held rows that have left the page, and still exist. Empty if the list belongs to another request. */
export function listDepartedIds(list: LoadedList, request: PageRequest): readonly string[] {
  if (!isLoadedFor(list, request)) return [];
  const pageIds = new Set(list.page?.nodes.map(({ id }) => id));
  const departedRows = list.rows.filter(({ row, mark }) => mark !== 'gone' && !pageIds.has(row.id));
  return departedRows.map(({ row }) => row.id);
}

/** Returns the state after a result has arrived: the first result of a request, or a live update. */
export function reduceResult(
  previous: LoadedList,
  { request, result, now }: { request: PageRequest; result: ListPage | ApiError; now: number },
): LoadedList {
  if (!isLoadedFor(previous, request) || previous.page === null) {
    const emptyList = { ...nothingLoaded, request, restart: previous.restart };
    if (result instanceof ApiError) return { ...emptyList, error: result };
    return { ...emptyList, page: result, rows: result.nodes.map((row) => ({ row })) };
  }

  // A failed update keeps the rows that the user is reading.
  if (result instanceof ApiError) return previous;
  if (JSON.stringify(result) === JSON.stringify(previous.page)) return previous;

  const { address } = request;
  // With a `before` cursor the end of the page is fixed, so rows move in and out at its start.
  const update = { before: previous.page, after: result, isBackward: address.before !== '', now };
  const updated = { ...previous, page: result, isUpdate: true, unreadIds: [] };
  // The only row of a list has no other place to move to.
  if (!previous.isHeld || address.id !== '') return { ...updated, rows: markRows(previous.rows, update) };

  const held = { ...updated, rows: holdRows(previous.rows, update, getPageSize(address)) };
  const unreadIds = listDepartedIds(held, request).filter((id) => result.departed?.ids.includes(id) !== true);
  return unreadIds.length === 0 ? held : { ...held, unreadIds, restart: { cause: 'departure' } };
}

/** Returns the state after the user has saved a cell. The derived fields of the row follow with the next result. */
export function reduceStoredRow(previous: LoadedList, storedRow: ApiRow): LoadedList {
  const update = (row: ApiRow) => (row.id === storedRow.id ? { ...row, ...storedRow } : row);
  const { page } = previous;
  return {
    ...previous,
    // Without `departed`, the next result cannot pass for unchanged, and so replaces the values of a departed row too.
    page: page && { ...page, nodes: page.nodes.map(update), departed: undefined },
    rows: previous.rows.map((entry) => ({ ...entry, row: update(entry.row) })),
    restart: { cause: 'write' },
  };
}

/** True if a held row is not at its place in the page, or has left the page. */
export function isOutOfOrder({ page, rows }: Pick<LoadedList, 'page' | 'rows'>): boolean {
  const presentRows = rows.filter(({ mark }) => mark !== 'gone');
  return presentRows.some(({ row }, index) => row.id !== page?.nodes[index]?.id);
}
