import { useEffect, useState } from 'preact/hooks';
import { followPage } from '../../api/follow-page.js';
import type { Page } from '../../graphql/records.js';
import { ApiError } from '../../graphql/response.js';
import { typedIn } from '../../state/address.js';
import { filterFieldsOf, problemOfCondition } from '../../state/conditions.js';
import { listKeyOf, type ListRequest } from '../../state/list-request.js';
import { expireMarks, type MarkedRow, markRows } from '../../state/marked-rows.js';
import { typingPauseMs } from './reference-picker.js';

export interface RecordsState {
  /** Kept while the next page of the same space loads. Null if the first read fails, and for an invalid filter. */
  readonly page: Page | null;
  /** Those of the page, and those that have just left it. */
  readonly rows: readonly MarkedRow[];
  /** Of the rows: changes when those of another address, or of a reload, have arrived. */
  readonly key: string;
  readonly isLoading: boolean;
  /** True if the page was read again without an action of the user. */
  readonly isUpdate: boolean;
  readonly error: ApiError | null;
  /** Why the page does not follow changes. */
  readonly interruption: string | null;
}

interface Request extends ListRequest {
  /** A new value reloads the page. */
  readonly revision: number;
}

type Loaded = Omit<RecordsState, 'key' | 'isLoading' | 'interruption'> & { readonly request: Request | null };

const nothing: Loaded = { request: null, page: null, rows: [], isUpdate: false, error: null };

const keyOf = ({ address, revision }: Request): string => `${listKeyOf(address)} ${revision}`;

/** Loads the rows of an address, and keeps them current. A new value of `restarts` connects again, and keeps the rows. */
export function useRecords(request: Request, restarts: number): RecordsState {
  const { spaces, space, address } = request;
  const [last, setLast] = useLoaded();
  const [interruption, onInterruption] = useState<string | null>(null);
  useEffect(() => onInterruption(null), [space]);
  useEffect(() => {
    const replaced = new AbortController();
    const onRead = (result: Page | ApiError) => setLast((before) => withRead(before, request, result));
    function start(): void {
      const fields = filterFieldsOf(space, spaces);
      if (address.filter.some((each) => problemOfCondition(fields, each) !== null))
        setLast({ ...nothing, request });
      else void followPage(request, { signal: replaced.signal, onRead, onInterruption });
    }
    const isTyping = last.request?.space === space && typedIn(last.request.address) !== typedIn(address);
    const timer = setTimeout(start, isTyping ? typingPauseMs : 0);
    return () => {
      clearTimeout(timer);
      replaced.abort();
    };
  }, [keyOf(request), space, restarts]);
  if (last.request?.space !== space) return { ...nothing, key: '', isLoading: true, interruption };
  const key = keyOf(last.request);
  const isLoading = key !== keyOf(request);
  return { ...last, key, isLoading, interruption, error: isLoading ? null : last.error };
}

/** A state whose marks expire. */
function useLoaded() {
  const [loaded, setLoaded] = useState(nothing);
  const expiresAt = Math.min(...loaded.rows.map(({ markedUntil = Infinity }) => markedUntil));
  useEffect(() => {
    if (expiresAt === Infinity) return undefined;
    const expire = () => setLoaded((before) => ({ ...before, rows: expireMarks(before.rows, expiresAt) }));
    const timer = setTimeout(expire, expiresAt - performance.now());
    return () => clearTimeout(timer);
  }, [expiresAt]);
  return [loaded, setLoaded] as const;
}

/** A failed update keeps the rows that the user is reading. */
function withRead(last: Loaded, request: Request, result: Page | ApiError): Loaded {
  const isSame = last.request?.space === request.space && keyOf(last.request) === keyOf(request);
  const before = isSame ? last.page : null;
  if (result instanceof ApiError) return before === null ? { ...nothing, request, error: result } : last;
  if (before === null)
    return { ...nothing, request, page: result, rows: result.nodes.map((row) => ({ row })) };
  if (JSON.stringify(result) === JSON.stringify(before)) return last;
  const update = { before, after: result, isBackward: request.address.before !== '', now: performance.now() };
  return { ...last, page: result, rows: markRows(last.rows, update), isUpdate: true };
}
