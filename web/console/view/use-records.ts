import { useEffect, useState } from 'preact/hooks';
import type { SpaceDescription } from '../../spaces.js';
import { query } from '../api/query.js';
import { listOperation, type Page, rowOperation } from '../api/records.js';
import { ApiError } from '../api/response.js';
import { type Address, formatAddress } from '../state/address.js';
import { filterProblemsOf, readOptionsOf, variablesOf } from '../state/list-request.js';
import { typingPauseMs } from './value-input.js';

export interface RecordsState {
  /** Kept while the next page of the same space loads. Null after an error, and for an invalid filter. */
  readonly page: Page | null;
  readonly isLoading: boolean;
  readonly error: ApiError | null;
}

interface Request {
  readonly space: SpaceDescription;
  readonly address: Address;
  readonly bookmark: string | null;
  /** A new value reloads the page. */
  readonly revision: number;
}

const keyOf = ({ address, revision }: Request): string =>
  `${formatAddress({ ...address, edit: '', remove: '' })} ${revision}`;

/** Loads the rows of an address, and cancels the previous request. */
export function useRecords(request: Request): RecordsState {
  const [last, setLast] = useState<(Request & Omit<RecordsState, 'isLoading'>) | null>(null);
  useEffect(() => {
    const replaced = new AbortController();
    async function load(): Promise<void> {
      try {
        setLast({ ...request, page: await readPage(request, replaced.signal), error: null });
      } catch (error) {
        if (replaced.signal.aborted) return;
        if (!(error instanceof ApiError)) throw error;
        setLast({ ...request, page: null, error });
      }
    }
    const isTyping =
      last?.space === request.space &&
      JSON.stringify(last.address.filter) !== JSON.stringify(request.address.filter);
    const timer = setTimeout(() => void load(), isTyping ? typingPauseMs : 0);
    return () => {
      clearTimeout(timer);
      replaced.abort();
    };
  }, [keyOf(request), request.space]);
  if (last?.space !== request.space) return { page: null, isLoading: true, error: null };
  const isLoading = keyOf(last) !== keyOf(request);
  return { page: last.page, isLoading, error: isLoading ? null : last.error };
}

async function readPage({ space, address, bookmark }: Request, signal: AbortSignal): Promise<Page | null> {
  if (Object.keys(filterProblemsOf(space, address.filter)).length > 0) return null;
  const read = readOptionsOf(address, bookmark);
  if (address.id === '')
    return (await query(listOperation(space), { ...variablesOf(space, address), read }, signal)).page;
  const { row } = await query(rowOperation(space), { id: address.id, read }, signal);
  const nodes = row === null ? [] : [row];
  return { nodes, totalCount: nodes.length, answeredBy: null };
}
