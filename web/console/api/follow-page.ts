import { backoffMs } from '../../socket-client.js';
import type { Page } from '../graphql/records.js';
import { ApiError } from '../graphql/response.js';
import { describeInterruption } from '../state/messages.js';
import { type PageRequest, type PageResult, pageOf, readPage } from './read-page.js';
import { listen } from './transports.js';

/** One read a second; a slow one takes a fifth of the time, unless it has waited for a leader. */
const intervalAfter = (readMs: number): number => Math.min(Math.max(1_000, 5 * readMs), readMs + 3_000);
/** A dead connection and a missing leader look like rows that do not change. The next read tells them apart. */
const silenceLimitMs = 15_000;
/** Longer than an election. For users who may not view the cluster, this is the first sign of a missing leader. */
const overdueAfterMs = 5_000;

interface Follower {
  readonly signal: AbortSignal;
  readonly onRead: (result: Page | ApiError) => void;
  /** Why changes do not arrive; null when they do. */
  readonly onInterruption: (reason: string | null) => void;
}

/** Reads a page, then keeps it current with a live query, until the signal aborts or the tab is hidden. Polls where that fails. */
export async function followPage(request: PageRequest, follower: Follower): Promise<void> {
  const { signal, onRead, onInterruption } = follower;
  for (let failures = 0; !signal.aborted;) {
    const startedAt = performance.now();
    const read = await tryRead(request, follower);
    if (read === null || signal.aborted) return;
    const isRefused = read instanceof ApiError && !read.retryable;
    const nextReadAt =
      startedAt + (isRefused ? silenceLimitMs : intervalAfter(performance.now() - startedAt));
    onRead(read instanceof ApiError ? read : read.page);
    if (document.hidden) return;

    if (read instanceof ApiError) onInterruption(describeInterruption(read));
    else if (request.address.node !== '' || request.address.read !== 'LEADER')
      onInterruption('this source is polled');
    else {
      const onResult = (result: PageResult): void => {
        failures = 0;
        onRead(pageOf(result, read.page.search));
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
async function tryRead(request: PageRequest, { signal, onInterruption }: Follower) {
  const overdue = setTimeout(() => signal.aborted || onInterruption('no response'), overdueAfterMs);
  try {
    return await readPage(request, signal);
  } catch (error) {
    if (error instanceof ApiError) return error;
    if (signal.aborted) return null;
    throw error;
  } finally {
    clearTimeout(overdue);
  }
}
