import { useEffect, useState } from 'preact/hooks';
import { followPage } from '../../api/follow-page.js';
import type { ListPage } from '../../graphql/records.js';
import type { ApiError } from '../../graphql/response.js';
import { serializeSearchAndFilter } from '../../state/address.js';
import { listFilterFields, findConditionProblem } from '../../state/conditions.js';
import {
  buildRequestKey,
  listDepartedIds,
  type LoadedList,
  nothingLoaded,
  type PageRequest,
  reduceResult,
  reduceStoredRow,
} from '../../state/loaded-list.js';
import { expireMarks } from '../../state/marked-rows.js';
import { subscribeToStoredRows } from '../table/stored-rows.js';
import { typingPauseMs } from './use-row-lookup.js';

/*
 * Loads one page of a space and keeps it up to date. The address, which is the parsed URL fragment, has the filter, the order and the
 * page number. A row that a live update affects gets a mark for a few seconds: `new`, `changed` or `gone`.
 */

export interface RecordsState extends Pick<LoadedList, 'page' | 'rows' | 'unreadIds' | 'isUpdate' | 'error'> {
  readonly isLoading: boolean;
  /** True while `page` is still that of another search text or filter. */
  readonly hasFormerFilter: boolean;
  /** Why live updates have stopped; null while they work. */
  readonly interruption: string | null;
  /**
   * Keeps the rows in their places until the user reloads or opens another list: in a list sorted by price, a corrected price must not
   * move its row away. The values of the rows stay live.
   */
  readonly holdOrder: () => void;
}

/** Returns the current state of the requested page. A new `restartCount` subscribes again, while the rows stay visible. */
export function useRecords(request: PageRequest, restartCount: number): RecordsState {
  const { space } = request;
  const requestKey = buildRequestKey(request);
  const { loaded, setLoaded } = useLoadedList();
  const loadedKey = loaded.request && buildRequestKey(loaded.request);
  const [interruption, setInterruption] = useState<string | null>(null);
  const holdOrder = () =>
    setLoaded((previous) => (previous.isHeld ? previous : { ...previous, isHeld: true }));

  useEffect(() => setInterruption(null), [space]);

  useEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    const onRead = (result: ListPage | ApiError) =>
      setLoaded((previous) => reduceResult(previous, { request, result, now: performance.now() }));

    function startLoading(): void {
      const departedIds = listDepartedIds(loaded, request);
      if (hasInvalidFilter(request)) setLoaded({ ...nothingLoaded, request, restart: loaded.restart });
      else void followPage({ ...request, departedIds }, { signal, onRead, onInterruption: setInterruption });
    }

    // A series of saved cells, like a series of typed letters, causes one read.
    const isAfterWrite = loaded.restart?.cause === 'write' && loadedKey === requestKey;
    const delayMs = isAfterWrite || isCausedByTyping(request, loaded.request) ? typingPauseMs : 0;
    const timer = setTimeout(startLoading, delayMs);

    const unsubscribe = subscribeToStoredRows(space, (storedRow) => {
      // The cleanup of this effect comes only after the next paint, by which an older result could have arrived.
      controller.abort();
      setLoaded((previous) =>
        // The rows of the previous space can have the same ids.
        reduceStoredRow(previous.request?.space.many === space.many ? previous : nothingLoaded, storedRow),
      );
    });
    return () => {
      unsubscribe();
      clearTimeout(timer);
      controller.abort();
    };
  }, [requestKey, space, restartCount, loaded.restart]);

  const common = { interruption, holdOrder };
  // The rows of another space do not fit the columns, so they cannot stay visible during the load.
  if (loaded.request?.space !== space)
    return { ...nothingLoaded, ...common, isLoading: true, hasFormerFilter: false };

  const isLoading = loadedKey !== requestKey;
  const error = isLoading ? null : loaded.error;
  const hasFormerFilter = isCausedByTyping(request, loaded.request);
  return { ...loaded, ...common, isLoading, hasFormerFilter, error };
}

/** Holds the loaded page, and removes the marks of its rows when they expire. */
function useLoadedList() {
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
