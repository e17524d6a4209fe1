import type { NodeErrorCode } from '../tarantool/errors.js';

/** A call that failed on one node. */
interface Failure {
  readonly code: NodeErrorCode;
  /** The number of calls that the request has made, including the failed call. */
  readonly attempt: number;
  /** The number of consecutive failures with this code, including this failure. */
  readonly inRow: number;
  readonly timeLeftMs: number;
  /** True if the node reported that its startup is complete, between the first failure that `inRow` counts and this call. */
  readonly wasSetUp?: boolean;
}

/**
 * | decision | meaning |
 * | --- | --- |
 * | `retry` | after the backoff, on the node that serves the request then; if there is none, wait for one |
 * | `expired` | the deadline has passed |
 * | `refused` | the node has no capacity, and will not have any soon |
 * | `defect` | retries have not helped: the caller gets the error of the node |
 */
export type RetryDecision =
  | { readonly kind: 'retry'; readonly backoffMs: number }
  | { readonly kind: 'expired' }
  | { readonly kind: 'refused' }
  | { readonly kind: 'defect' };

const maxBackoffMs = 50;
/**
 * After this many failures in a row, an error is a defect: a node that is stopping can report odd errors for some milliseconds.
 * Other errors before them, as in a failover, do not count.
 */
const maxInRow = 5;

const retryRules = {
  // The node or its connection is not available: another node leads soon, or this one recovers.
  READ_ONLY: 'retry',
  CONNECTION_LOST: 'retry',
  NOT_CONNECTED: 'retry',
  TRY_AGAIN: 'retry',
  QUORUM_UNCONFIRMED: 'retry',
  // A follower lacks a write that the read must see. The next attempt goes to the leader, which knows whether that write exists.
  BEHIND: 'retry',
  // A new node opens its port before it has users and passwords.
  ACCESS_DENIED: 'retry',
  // A starting node gets its functions and grants soon; one that is set up never will.
  NOT_READY: 'retry until set up',
  // Retries would only keep the node busy: it takes seconds, or an operator, to free memory.
  OUT_OF_MEMORY: 'refuse',
  TIMEOUT: 'expire',
  // With time left, the offset of the node's clock is wrong, because this process was frozen. The next poll corrects it.
  DEADLINE_PASSED: 'retry',
  // Another node may be newer or healthy; if all are alike, the client must not wait until its deadline.
  UNSUPPORTED: 'retry a few times',
  BAD_REPLY: 'retry a few times',
  NODE_FAILURE: 'retry a few times',
} as const satisfies Record<NodeErrorCode, string>;

/**
 * Decides what follows a failed call. A write with an unknown outcome is retried like any other: the retry has the same
 * idempotency key, so the node either finds the result of the first attempt or applies the write for the first time.
 */
export function decideRetry({ code, attempt, inRow, timeLeftMs, wasSetUp = false }: Failure): RetryDecision {
  const rule = retryRules[code];
  if (rule === 'retry a few times' && inRow >= maxInRow) return { kind: 'defect' };
  // A first failure proves nothing: `wasSetUp` then refers to an earlier series of failures, with another code.
  if (rule === 'retry until set up' && inRow > 1 && wasSetUp) return { kind: 'defect' };
  if (rule === 'expire' || timeLeftMs <= 0) return { kind: 'expired' };
  if (rule === 'refuse') return { kind: 'refused' };
  return { kind: 'retry', backoffMs: computeBackoffMs(attempt) };
}

/** Returns 0 before the first retry, since another node may lead already; then 1, 2, 4 ms and so on. */
function computeBackoffMs(attempt: number): number {
  return attempt === 1 ? 0 : Math.min(maxBackoffMs, 2 ** (attempt - 2));
}
