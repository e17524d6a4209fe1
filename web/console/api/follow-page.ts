/*
 * Keeps the result of a query up to date. The query first runs over HTTP, and then as a live query. Where a live query fails or is not
 * possible, the HTTP query is polled.
 */

import { chooseBackoffMs } from '../../../src/client/backoff.js';
import { sleep } from '../../../src/client/time.js';
import { reconnectBackoff } from '../../socket-client.js';
import type { SubscriptionPayload } from '../graphql/operations.js';
import type { ListPage } from '../graphql/records.js';
import { ApiError } from '../graphql/response.js';
import type { ConsoleAddress } from '../state/address.js';
import type { TableRequest } from '../state/list-request.js';
import { describeInterruption } from '../state/messages.js';
import { readListPage } from './read-page.js';
import { runSubscription } from './transports.js';

/**
 * A live query without results for this long is replaced by a new read. Only that read can tell unchanged rows from a dead connection
 * or a cluster without a leader.
 */
const silenceLimitMs = 15_000;
/**
 * A read that takes this long is reported as an interruption. The time is longer than a normal election. For users who may not view the
 * cluster, this report is the first sign of a missing leader.
 */
const overdueAfterMs = 5_000;
const minPollIntervalMs = 1_000;
/** Slow reads are spaced at this multiple of their duration, to limit the load. */
const pollIntervalFactor = 5;
/** Limits the pause after a very slow read, which has probably only waited for a leader. */
const maxPollPauseMs = 3_000;

interface QueryObserver<Value> {
  readonly signal: AbortSignal;
  /** Receives each new value, or the error of a failed read. */
  readonly onRead: (result: Value | ApiError) => void;
  /** Receives the reason why live updates do not arrive, or null when they do. */
  readonly onInterruption: (reason: string | null) => void;
}

/** The value that an HTTP query has returned, and how to get its updates. */
export interface InitialRead<Value, Result> {
  readonly value: Value;
  readonly liveQuery: SubscriptionPayload;
  /** Converts a result of the live query to the next value. */
  readonly toValue: (result: Result) => Value;
}

/** Runs the HTTP query. Rejects with ApiError, or with the signal's reason. */
type Reader<Value, Result> = (signal: AbortSignal) => Promise<InitialRead<Value, Result>>;

/** Reads one page of a list, and keeps it up to date. */
export function followPage(request: TableRequest, observer: QueryObserver<ListPage>): Promise<void> {
  return followQuery(request.address, (signal) => readListPage(request, signal), observer);
}

/**
 * Reads a value, and keeps it up to date. Returns when the signal aborts, or when the browser tab is hidden at the end of a read. `source`
 * is the node or the consistency that the user has chosen. Only reads from the leader use a live query; other sources are polled.
 */
export async function followQuery<Value, Result>(
  source: Pick<ConsoleAddress, 'node' | 'read'>,
  reader: Reader<Value, Result>,
  observer: QueryObserver<Value>,
): Promise<void> {
  const { signal, onRead, onInterruption } = observer;
  // `node` is empty unless the user has chosen a node.
  const readsFromLeader = source.node === '' && source.read === 'LEADER';
  let liveQueryFailures = 0;

  while (!signal.aborted) {
    const startedAt = performance.now();
    const outcome = await tryRead(reader, observer);
    if (outcome === null || signal.aborted) return;

    // A refused query will probably be refused again, so it is repeated rarely.
    const isRefused = outcome instanceof ApiError && !outcome.retryable;
    const intervalMs = isRefused ? silenceLimitMs : computePollIntervalMs(performance.now() - startedAt);
    const nextReadAt = startedAt + intervalMs;

    onRead(outcome instanceof ApiError ? outcome : outcome.value);
    if (document.hidden) return;

    if (outcome instanceof ApiError) {
      onInterruption(describeInterruption(outcome));
    } else if (!readsFromLeader) {
      onInterruption('this source is polled');
    } else {
      const onResult = (result: Result): void => {
        liveQueryFailures = 0;
        onRead(outcome.toValue(result));
        onInterruption(null);
      };
      const endReason = await runSubscription(outcome.liveQuery, { onResult, silenceLimitMs, signal });
      if (signal.aborted) return;

      // `silent` means that no result has arrived. A subscription that closes after it has sent results is renewed without a warning.
      if (endReason === 'silent') onInterruption('no connection');
      if (endReason instanceof ApiError) onInterruption(describeInterruption(endReason));
      liveQueryFailures += 1;
    }

    const reconnectDelayMs = chooseBackoffMs(liveQueryFailures, reconnectBackoff);
    const pauseMs = Math.max(nextReadAt - performance.now(), reconnectDelayMs);
    await sleep(pauseMs);
  }
}

/** Returns the time from the start of one read to the start of the next. */
function computePollIntervalMs(readDurationMs: number): number {
  const intervalMs = Math.max(minPollIntervalMs, pollIntervalFactor * readDurationMs);
  return Math.min(intervalMs, readDurationMs + maxPollPauseMs);
}

/** Resolves to the result of the reader, to its ApiError, or to null if it was aborted. Reports an overdue response meanwhile. */
async function tryRead<Value, Result>(
  reader: Reader<Value, Result>,
  { signal, onInterruption }: QueryObserver<Value>,
): Promise<InitialRead<Value, Result> | ApiError | null> {
  const overdueTimer = setTimeout(() => {
    if (!signal.aborted) onInterruption('no response');
  }, overdueAfterMs);

  try {
    return await reader(signal);
  } catch (error) {
    if (error instanceof ApiError) return error;
    if (signal.aborted) return null;
    throw error;
  } finally {
    clearTimeout(overdueTimer);
  }
}
