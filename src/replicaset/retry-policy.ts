import { computeBackoffMs } from '../client/backoff.js';
import type { NodeErrorCode } from '../tarantool/errors.js';

/** A call that failed on one node. */
interface Failure {
  readonly code: NodeErrorCode;
  /** The number of calls that the request has made, including the failed call. */
  readonly attempt: number;
  /** How many calls in a row have failed with this code, including the failed call. */
  readonly inRow: number;
  readonly timeLeftMs: number;
  /**
   * True if, before this call was sent, a status poll showed that the node has finished its startup. Only a poll that ended after the
   * first of the failures in a row counts. Has no meaning if this call is itself that first failure (`inRow` is 1).
   */
  readonly wasSetUp?: boolean;
}

/**
 * | decision | meaning |
 * | --- | --- |
 * | `retry` | after the backoff, choose a node again and repeat the call; if no node is available, wait in the queue |
 * | `last attempt` | wait for the deadline without a further call |
 * | `expired` | the deadline has passed |
 * | `refused` | the node has no capacity, and will not have any soon |
 * | `defect` | retries have not helped: the caller gets the error of the node |
 */
export type RetryDecision =
  | { readonly kind: 'retry'; readonly backoffMs: number }
  | { readonly kind: 'last attempt' }
  | { readonly kind: 'expired' }
  | { readonly kind: 'refused' }
  | { readonly kind: 'defect' };

export const maxBackoffMs = 50;
/** An index can take minutes, and thousands of writes can wait for it. Their calls must leave the leader time to build it. */
const maxSlowBackoffMs = 250;
/**
 * The limit for the rule `retry a few times`. It is more than 1, because a node that is stopping can report odd errors for some
 * milliseconds. Earlier failures with other codes, as in a failover, do not count.
 */
const maxFailuresInRow = 5;

const retryRules = {
  // The node or its connection is not available: another node leads soon, or this one recovers.
  READ_ONLY: 'retry',
  CONNECTION_LOST: 'retry',
  NOT_CONNECTED: 'retry',
  TRY_AGAIN: 'retry',
  QUORUM_UNCONFIRMED: 'retry',
  CONSTRAINT_PENDING: 'retry slowly',
  TURN_PENDING: 'retry',
  // A follower lacks a write that the read must see. The next attempt goes to the leader, which knows whether that write exists.
  BEHIND: 'retry',
  // A new node opens its port before it has users and passwords.
  ACCESS_DENIED: 'retry',
  // A stored function or its grant is missing. A starting node gets them soon, but a node that has finished its startup never will.
  NOT_READY: 'retry until set up',
  // Retries would only keep the node busy: it takes seconds, or an operator, to free memory.
  OUT_OF_MEMORY: 'refuse',
  TIMEOUT: 'expire',
  // The node gets the deadline of a write in terms of its own clock. If the gateway still has time left, its estimate of that clock
  // must be wrong, as happens when the gateway was frozen during a status poll. The next poll corrects the estimate.
  DEADLINE_PASSED: 'retry',
  // Another node may be newer or healthy. But if all nodes fail in the same way, the client should not wait until its deadline.
  UNSUPPORTED: 'retry a few times',
  RULES_REPLACED: 'retry a few times',
  BAD_REPLY: 'retry a few times',
  NODE_FAILURE: 'retry a few times',
} as const satisfies Record<NodeErrorCode, string>;

/**
 * Decides what follows a failed call. A write with an unknown outcome is retried like any other: the retry has the same
 * idempotency key, so the node either finds the result of the first attempt or applies the write for the first time.
 */
export function decideRetry({ code, attempt, inRow, timeLeftMs, wasSetUp = false }: Failure): RetryDecision {
  const rule = retryRules[code];
  if (rule === 'retry a few times' && inRow >= maxFailuresInRow) return { kind: 'defect' };

  // The first failure can come from a node that was still starting. It is a defect only if the call fails again after the startup.
  const hasFailedAgainAfterStartup = inRow > 1 && wasSetUp;
  if (rule === 'retry until set up' && hasFailedAgainAfterStartup) return { kind: 'defect' };
  if (rule === 'expire' || timeLeftMs <= 0) return { kind: 'expired' };
  if (rule === 'refuse') return { kind: 'refused' };
  if (rule === 'retry slowly') return decideSlowRetry(attempt, timeLeftMs);
  return { kind: 'retry', backoffMs: computePauseMs(attempt, maxBackoffMs) };
}

/** A write that is in flight at its deadline has an unknown outcome. So a call is made only if twice the backoff is left for its reply. */
function decideSlowRetry(attempt: number, timeLeftMs: number): RetryDecision {
  const backoffMs = computePauseMs(attempt, maxSlowBackoffMs);
  const replyTimeMs = timeLeftMs - backoffMs;
  return replyTimeMs < 2 * backoffMs ? { kind: 'last attempt' } : { kind: 'retry', backoffMs };
}

/** Returns 0 before the first retry, since another node may lead already; then 1, 2, 4 ms and so on. */
function computePauseMs(attempt: number, maxMs: number): number {
  return attempt === 1 ? 0 : computeBackoffMs(attempt - 2, { firstMs: 1, maxMs });
}
