import { backoffMs } from '../../socket-client.js';
import type { Subscription } from '../graphql/operations.js';
import type { Page } from '../graphql/records.js';
import { ApiError } from '../graphql/response.js';
import type { Address } from '../state/address.js';
import type { ListRequest } from '../state/list-request.js';
import { describeInterruption } from '../state/messages.js';
import { type PageResult, pageOf, readPage } from './read-page.js';
import { listen } from './transports.js';

/** One read a second; a slow one takes a fifth of the time, unless it has waited for a leader. */
const intervalAfter = (readMs: number): number => Math.min(Math.max(1_000, 5 * readMs), readMs + 3_000);
/** A dead connection and a missing leader look like rows that do not change. The next read tells them apart. */
const silenceLimitMs = 15_000;
/** Longer than an election. For users who may not view the cluster, this is the first sign of a missing leader. */
const overdueAfterMs = 5_000;

interface Follower<Value> {
  readonly signal: AbortSignal;
  readonly onRead: (result: Value | ApiError) => void;
  /** Why changes do not arrive; null when they do. */
  readonly onInterruption: (reason: string | null) => void;
}

/** What a query has returned, and the live query whose results `valueOf` turns into the next values. */
export interface Reading<Value, Result> {
  readonly value: Value;
  readonly live: Subscription;
  readonly valueOf: (result: Result) => Value;
}

/** Rejects like `query`. */
type Reader<Value, Result> = (signal: AbortSignal) => Promise<Reading<Value, Result>>;

/** Follows the rows of an address. */
export function followPage(request: ListRequest, follower: Follower<Page>): Promise<void> {
  async function read(signal: AbortSignal) {
    const { page, live } = await readPage(request, signal);
    return { value: page, live, valueOf: (result: PageResult) => pageOf(result, page.search) };
  }
  return follow(request.address, read, follower);
}

/** Reads a value, then keeps it current with a live query, until the signal aborts or the tab is hidden. Polls where that fails. */
export async function follow<Value, Result>(
  source: Pick<Address, 'node' | 'read'>,
  reader: Reader<Value, Result>,
  follower: Follower<Value>,
): Promise<void> {
  const { signal, onRead, onInterruption } = follower;
  for (let failures = 0; !signal.aborted;) {
    const startedAt = performance.now();
    const read = await tryRead(reader, follower);
    if (read === null || signal.aborted) return;
    const isRefused = read instanceof ApiError && !read.retryable;
    const nextReadAt =
      startedAt + (isRefused ? silenceLimitMs : intervalAfter(performance.now() - startedAt));
    onRead(read instanceof ApiError ? read : read.value);
    if (document.hidden) return;

    if (read instanceof ApiError) onInterruption(describeInterruption(read));
    else if (source.node !== '' || source.read !== 'LEADER') onInterruption('this source is polled');
    else {
      const onResult = (result: Result): void => {
        failures = 0;
        onRead(read.valueOf(result));
        onInterruption(null);
      };
      const end = await listen(read.live, { onResult, silenceLimitMs, signal });
      if (signal.aborted) return;
      if (end !== 'closed') onInterruption(end === 'silent' ? 'no connection' : describeInterruption(end));
      failures += 1;
    }
    const pauseMs = Math.max(nextReadAt - performance.now(), backoffMs(failures, Math.random()));
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

/** Resolves to null after the signal. */
async function tryRead<Value, Result>(
  reader: Reader<Value, Result>,
  { signal, onInterruption }: Follower<Value>,
) {
  const overdue = setTimeout(() => signal.aborted || onInterruption('no response'), overdueAfterMs);
  try {
    return await reader(signal);
  } catch (error) {
    if (error instanceof ApiError) return error;
    if (signal.aborted) return null;
    throw error;
  } finally {
    clearTimeout(overdue);
  }
}
