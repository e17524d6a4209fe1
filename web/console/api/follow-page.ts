import { backoffMs } from '../../socket-client.js';
import type { Subscription } from '../graphql/operations.js';
import type { Page } from '../graphql/records.js';
import { ApiError } from '../graphql/response.js';
import { describeInterruption } from '../state/messages.js';
import type { ChangeWatcher } from './change-watcher.js';
import { type PageRequest, readPage } from './read-page.js';

/** At most three reads a second; and a slow one takes a fifth of the time, unless it has waited for a leader. */
const intervalAfter = (readMs: number): number => Math.min(Math.max(333, 5 * readMs), readMs + 3_000);
/** No message confirms a subscription. It counts as accepted after this time without an error. */
const acceptedAfterMs = 1_000;
/** Longer than an election. For users who may not view the cluster, this is the first sign of a missing leader. */
const overdueAfterMs = 5_000;
/** A replica is often behind for one read. */
const maxRepeatedReads = 3;

interface Follower {
  readonly watcher: Pick<ChangeWatcher, 'waitForChange'>;
  readonly signal: AbortSignal;
  readonly onRead: (result: Page | ApiError) => void;
  /** Why changes do not arrive; null when they do. */
  readonly onInterruption: (reason: string | null) => void;
}

/**
 * Reads a page, waits for the first change after its cursor, and reads it again, until the signal aborts. Events alone cannot
 * tell which row moves up from the next page; and this way the work does not grow with the rate of changes.
 */
export async function followPage(request: PageRequest, follower: Follower): Promise<void> {
  const { signal, watcher, onRead, onInterruption } = follower;
  /** The cursors that are known to have a later change. */
  let outdated = '';
  for (let failures = 0; !signal.aborted;) {
    const startedAt = performance.now();
    const read = await tryRead(request, follower);
    if (read === null || signal.aborted) return;
    const nextReadAt = startedAt + intervalAfter(performance.now() - startedAt);
    onRead(read instanceof ApiError ? read : read.page);

    const end = read instanceof ApiError ? read : await waitForChange(read.subscriptions, follower);
    if (signal.aborted) return;
    const cursors = read instanceof ApiError ? '' : JSON.stringify(read.subscriptions);
    failures = end instanceof ApiError || (end === true && cursors === outdated) ? failures + 1 : 0;
    outdated = end === true ? cursors : '';
    if (end instanceof ApiError) onInterruption(describeInterruption(end));
    else if (end === true) onInterruption(failures < maxRepeatedReads ? null : 'this node is behind');

    if (read instanceof ApiError && (!read.retryable || document.hidden))
      await watcher.waitForChange([], signal);
    const pauseMs = Math.max(nextReadAt - performance.now(), failures && backoffMs(failures, Math.random()));
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

function tryRead(request: PageRequest, { signal, onInterruption }: Follower) {
  const overdue = setTimeout(() => onInterruption('no response'), overdueAfterMs);
  return readPage(request, signal)
    .catch((error: unknown) => asFailure(error, signal))
    .finally(() => clearTimeout(overdue));
}

function waitForChange(
  subscriptions: readonly Subscription[],
  { watcher, signal, onInterruption }: Follower,
) {
  const accepted = setTimeout(() => onInterruption(null), acceptedAfterMs);
  return watcher
    .waitForChange(subscriptions, signal)
    .catch((error: unknown) => asFailure(error, signal))
    .finally(() => clearTimeout(accepted));
}

function asFailure(error: unknown, signal: AbortSignal): ApiError | null {
  if (error instanceof ApiError) return error;
  if (signal.aborted) return null;
  throw error;
}
