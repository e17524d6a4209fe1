import type { GraphQLError } from 'graphql';
import { ClusterUnavailableError } from '../../replicaset/errors.js';
import type { OperationTracker } from '../operation-tracker.js';

/** A timer can fire this much before its time. */
const timerToleranceMs = 5;

/** The text for an operation that has run out of time. `steps` has the milliseconds of each of its parts. */
export function describeDeadline(
  { tracker, timeoutMs }: { readonly tracker: OperationTracker; readonly timeoutMs: number },
  steps: Readonly<Record<string, number>>,
): string {
  const times = Object.entries(steps).map(([step, ms]) => `${Math.round(ms)} ms in ${step}`);
  const busy = `The gateway was computing for ${Math.round(tracker.gatewayBusyMs)} ms of that time`;
  return `The deadline of ${Math.round(timeoutMs)} ms (REQUEST_TIMEOUT_MS) has passed: the operation spent ${times.join(', ')}. ${busy}`;
}

/** Rewords the timeout of a call that got only the rest of its operation's time. The cluster is not to blame for it. */
export function explainLateCall(
  error: GraphQLError,
  operation: { readonly tracker: OperationTracker; readonly timeoutMs: number },
): void {
  const { tracker, timeoutMs } = operation;
  const cause = error.originalError;
  if (!(cause instanceof ClusterUnavailableError) || !cause.hasExpiredWithLeader) return;
  const { term, lastLeader, waitedMs } = cause;
  const { elapsedMs } = tracker;
  // Each event of a subscription has a deadline of its own.
  if (tracker.isSubscription || elapsedMs + timerToleranceMs < timeoutMs || waitedMs > timeoutMs / 2) return;
  const summary = describeDeadline(operation, {
    'its other steps': elapsedMs - waitedMs,
    'this call to the cluster': waitedMs,
  });
  const originalError = new ClusterUnavailableError({ summary, term, lastLeader, waitedMs, cause });
  Object.assign(error, { originalError });
}
