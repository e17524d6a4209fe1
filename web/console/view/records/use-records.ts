import { useEffect, useState } from 'preact/hooks';
import { followPage } from '../../api/follow-page.js';
import type { ListPage } from '../../graphql/records.js';
import { ApiError } from '../../graphql/response.js';
import { serializeSearchAndFilter } from '../../state/address.js';
import { listFilterFields, findConditionProblem } from '../../state/conditions.js';
import { buildListKey, type TableRequest } from '../../state/list-request.js';
import { expireMarks, type MarkedRow, markRows } from '../../state/marked-rows.js';
import { typingPauseMs } from './use-row-lookup.js';

/*
 * Loads one page of a space and keeps it up to date. The address, which is the parsed URL fragment, has the filter, the order and the
 * page number. A row that a live update affects gets a mark for a few seconds: `new`, `changed` or `gone`.
 */

export interface RecordsState {
  /** The last loaded page; it stays while another page of the same space loads. Null if nothing could be loaded yet. */
  readonly page: ListPage | null;
  /** The rows of the page with their marks, and the rows that are marked as `gone`. */
  readonly rows: readonly MarkedRow[];
  /** Changes when the rows of another address or of a reload have arrived, but not with a live update. */
  readonly key: string;
  readonly isLoading: boolean;
  /** True while `page` is still that of another search text or filter. */
  readonly hasFormerFilter: boolean;
  /** True if the page comes from a live update, not from an action of the user. */
  readonly isUpdate: boolean;
  readonly error: ApiError | null;
  /** Why live updates have stopped; null while they work. */
  readonly interruption: string | null;
}

interface PageRequest extends TableRequest {
  /** A new value reloads the page. */
  readonly revision: number;
}

interface LoadedPage extends Omit<RecordsState, 'key' | 'isLoading' | 'hasFormerFilter' | 'interruption'> {
  /** The request that has led to this result; null before the first result. */
  readonly request: PageRequest | null;
}

const nothingLoaded: LoadedPage = { request: null, page: null, rows: [], isUpdate: false, error: null };

const buildRequestKey = ({ address, derived, revision }: PageRequest): string =>
  `${buildListKey(address)} ${derived.map(({ name }) => name).join()} ${revision}`;

/** Returns the current state of the requested page. A new `restartCount` subscribes again, while the rows stay visible. */
export function useRecords(request: PageRequest, restartCount: number): RecordsState {
  const { space } = request;
  const requestKey = buildRequestKey(request);
  const { loaded, setLoaded } = useLoadedPage();
  const [interruption, setInterruption] = useState<string | null>(null);

  useEffect(() => setInterruption(null), [space]);

  useEffect(() => {
    const controller = new AbortController();
    const onRead = (result: ListPage | ApiError) =>
      setLoaded((previous) => applyResult(previous, request, result));

    function startLoading(): void {
      if (hasInvalidFilter(request)) setLoaded({ ...nothingLoaded, request });
      else void followPage(request, { signal: controller.signal, onRead, onInterruption: setInterruption });
    }

    const delayMs = isCausedByTyping(request, loaded.request) ? typingPauseMs : 0;
    const timer = setTimeout(startLoading, delayMs);
    return () => {
      clearTimeout(timer);
      controller.abort();
    };
  }, [requestKey, space, restartCount]);

  // The rows of another space do not fit the columns, so they cannot stay visible during the load.
  if (loaded.request?.space !== space)
    return { ...nothingLoaded, key: '', isLoading: true, hasFormerFilter: false, interruption };

  const loadedKey = buildRequestKey(loaded.request);
  const isLoading = loadedKey !== requestKey;
  const error = isLoading ? null : loaded.error;
  const hasFormerFilter = isCausedByTyping(request, loaded.request);
  return { ...loaded, key: loadedKey, isLoading, hasFormerFilter, interruption, error };
}

/** Holds the loaded page, and removes the marks of its rows when they expire. */
function useLoadedPage() {
  const [loaded, setLoaded] = useState(nothingLoaded);
  const expiryTimes = loaded.rows.map((row) => row.markedUntil ?? Infinity);
  const nextExpiryAt = Math.min(...expiryTimes);

  useEffect(() => {
    if (nextExpiryAt === Infinity) return undefined;
    const removeExpiredMarks = () =>
      setLoaded((previous) => ({ ...previous, rows: expireMarks(previous.rows, nextExpiryAt) }));
    const timer = setTimeout(removeExpiredMarks, nextExpiryAt - performance.now());
    return () => clearTimeout(timer);
  }, [nextExpiryAt]);

  return { loaded, setLoaded };
}

function hasInvalidFilter({ spaces, space, address }: PageRequest): boolean {
  const fields = listFilterFields(space, spaces);
  return address.filter.some((condition) => findConditionProblem(fields, condition) !== null);
}

/** True if the request is for the same space as the previous request, but has another search text or filter. */
function isCausedByTyping(request: PageRequest, previousRequest: PageRequest | null): boolean {
  if (previousRequest?.space !== request.space) return false;
  return serializeSearchAndFilter(previousRequest.address) !== serializeSearchAndFilter(request.address);
}

/** Returns the state after a result has arrived: the first result of a request, or a live update. */
function applyResult(previous: LoadedPage, request: PageRequest, result: ListPage | ApiError): LoadedPage {
  const isSameRequest =
    previous.request?.space === request.space &&
    buildRequestKey(previous.request) === buildRequestKey(request);
  if (!isSameRequest || previous.page === null) return buildFirstState(request, result);

  // A failed update keeps the rows that the user is reading.
  if (result instanceof ApiError) return previous;
  if (JSON.stringify(result) === JSON.stringify(previous.page)) return previous;

  // With a `before` cursor the end of the page is fixed, so rows move in and out at its start.
  const isBackward = request.address.before !== '';
  const rows = markRows(previous.rows, {
    before: previous.page,
    after: result,
    isBackward,
    now: performance.now(),
  });
  return { ...previous, page: result, rows, isUpdate: true };
}

function buildFirstState(request: PageRequest, result: ListPage | ApiError): LoadedPage {
  if (result instanceof ApiError) return { ...nothingLoaded, request, error: result };
  const unmarkedRows = result.nodes.map((row) => ({ row }));
  return { ...nothingLoaded, request, page: result, rows: unmarkedRows };
}
