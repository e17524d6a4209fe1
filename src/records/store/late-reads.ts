import { ClusterUnavailableError } from '../../replicaset/errors.js';
import type { ReplicaSetView } from '../../replicaset/view.js';
import { ScanUnfinishedError } from '../model/errors.js';
import type { MissingIndex } from '../query/read.js';
import type { StoreOperation } from './operation.js';

/*
 * An operation can reach its deadline in the middle of a list, although the list is short: earlier calls have waited for a leader, or
 * for a node behind a partition. So an operation adds up its long waits, and the error names whatever has taken most of the time.
 */

/** A healthy node replies much sooner, and a failover usually takes less. */
const minWaitMs = 250;

interface FinishedCall {
  readonly now: number;
  /** The time of the call in which no node has examined rows. */
  readonly waitedMs: number;
  readonly view: ReplicaSetView;
}

/** Notes a call of an operation, if it has waited long. The waits of simultaneous calls count once. */
export function noteWait(operation: StoreOperation, { now, waitedMs, view }: FinishedCall): void {
  if (waitedMs < minWaitMs) return;
  const { totalMs = 0, endedAt = -Infinity } = operation.longWaits ?? {};
  operation.longWaits = { totalMs: totalMs + Math.min(waitedMs, now - endedAt), endedAt: now, view };
}

/** Creates the error for a list that is unfinished at the deadline of its operation. */
export function createLateReadError(operation: StoreOperation, index?: MissingIndex): Error {
  const { deadlineAt, firstReadAt = deadlineAt, longWaits } = operation;
  const readingMs = deadlineAt - firstReadAt;
  if (longWaits === undefined || longWaits.totalMs < readingMs / 2) return new ScanUnfinishedError(index);

  const { term, leader, previousLeader } = longWaits.view;
  const waitedMs = Math.round(longWaits.totalMs);
  return new ClusterUnavailableError({
    summary: `The deadline passed because reads waited ${waitedMs} ms for a leader or for its reply`,
    term,
    lastLeader: leader ?? previousLeader,
    waitedMs,
  });
}
