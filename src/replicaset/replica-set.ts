/** The interfaces through which the rest of the gateway calls, observes and administers one Tarantool replica set. */
import type { FailedKeys } from '../base/fast-lane.js';
import type { NodeRequest } from '../tarantool/operations.js';
import type { Reply } from '../tarantool/reply.js';
import type { FailedAttempts } from './errors.js';
import type { LeadershipEvent, ReplicaSetView } from './view.js';

/** The node that serves a read. */
export type ReadTarget =
  | { readonly kind: 'leader' }
  /** A healthy follower, or the leader if no follower is healthy. The `preferred` node serves the read while it is reachable. */
  | { readonly kind: 'replica'; readonly preferred?: string }
  | { readonly kind: 'node'; readonly name: string };

/** The part of an AbortSignal that requests use. */
export interface CancelSignal {
  readonly aborted: boolean;
  addEventListener(type: 'abort', listener: () => void, options?: { readonly once: boolean }): void;
  removeEventListener(type: 'abort', listener: () => void): void;
}

export interface ReplicaSetRequestOptions {
  /** The time at which the request expires, on the monotonic clock (`Clock.now()`). */
  readonly deadlineAt: number;
  /** Aborted when the client has cancelled: the request leaves the queue and is not retried. */
  readonly signal?: CancelSignal | null;
}

export interface RetriedWriteOptions extends ReplicaSetRequestOptions {
  /** Keeps a client's retry from overtaking other writes after an overload. */
  readonly idempotencyKey?: string;
  /** Called with the attempts that have failed, if any, just before the write resolves. */
  readonly onRetried?: (attempts: readonly FailedAttempts[]) => void;
}

export interface ReplicaSetReadOptions extends ReplicaSetRequestOptions {
  readonly target: ReadTarget;
  /** Called with the node that replied, just before the read resolves. */
  readonly onAnsweredBy?: (node: string) => void;
  /** True for a read that serves no client operation and may block on the node. Metrics and traces omit its duration. */
  readonly isBackground?: boolean;
  /** True for a write that the leader rolls back. A large one waits with the large writes. */
  readonly isDryRun?: boolean;
}

/**
 * Sends requests to a replica set. A reply with status `rejected` resolves the promise like any other reply. Both methods
 * reject with a NodeError if a node fails repeatedly in a way that retries do not fix.
 */
export interface ReplicaSet {
  /**
   * Sends a request that only reads. Retries it until the deadline when the call fails, or when the node loses its leadership
   * or connection. A named node is never replaced by another: if it is unreachable, the read fails at once.
   * Rejects with ClusterUnavailableError, OverloadedError, CancelledError, StoppingError or UnknownNodeError.
   */
  read(request: NodeRequest, options: ReplicaSetReadOptions): Promise<Reply>;
  /**
   * Sends a request that writes, to the writable leader. Retries it until the deadline after any failure, on the same leader or
   * the next, so the request must be idempotent.
   *
   * Rejects with OutcomeUnknownError if the write may have been applied, or may be applied later. After ClusterUnavailableError,
   * OutOfMemoryError, OverloadedError, CancelledError or StoppingError, the write was not and never will be applied.
   *
   * Each attempt adds the deadline to the request: `expires_at`, in seconds of the node's monotonic clock.
   */
  write(request: NodeRequest, options: RetriedWriteOptions): Promise<Reply>;
}

/** What the queues before a replica set need to end an overload. */
export interface ReplicaSetLoad {
  /** The number of reads and writes that wait or are in flight, without background reads. */
  readonly pendingRequests: number;
  /** Shared by all gateways. */
  readonly failedKeys: FailedKeys;
}

export interface ReplicaSetAdmin {
  /**
   * Transfers leadership to the node `to`. Resolves when the view shows it as the writable leader. Rejects with
   * UnknownNodeError, TransferRefusedError, NodeOutdatedError or ClusterUnavailableError if the transfer has failed. Rejects
   * with TransferUnconfirmedError or StoppingError if the transfer may still happen.
   */
  transferLeadership(to: string, options: { deadlineAt: number }): Promise<void>;
}

export interface ListenOptions {
  /** Background listeners do not raise the polling rate, so they can be notified some hundred milliseconds later. */
  readonly isBackground: boolean;
}

export interface ReplicaSetObserver {
  /** An immutable snapshot of what the gateway knows now: the status of each node, and which node leads. */
  readonly view: ReplicaSetView;
  /** The most recent changes of leadership, newest last. */
  readonly history: readonly LeadershipEvent[];
  /** The monotonic time since which the gateway has reached no node, or only followers of an unreachable leader; else null. */
  readonly cutOffSince: number | null;
  /** The variant of this gateway's declaration, if the nodes refuse it because a release has replaced its rules. */
  readonly refusedVariant?: string | undefined;
  /** Notifies of each new view. Returns a function that removes the listener. A listener that throws is logged. */
  onView(listener: (view: ReplicaSetView) => void, options?: ListenOptions): () => void;
  /** Notifies of each change of leadership, in order. Returns a function that removes the listener. */
  onLeadership(listener: (event: LeadershipEvent) => void, options?: ListenOptions): () => void;
}

/** Resolves to the first view, now or later, that satisfies `condition`. Rejects with the reason of the signal when it aborts. */
export async function waitForView(
  observer: ReplicaSetObserver,
  condition: (view: ReplicaSetView) => boolean,
  signal: AbortSignal,
): Promise<ReplicaSetView> {
  signal.throwIfAborted();
  if (condition(observer.view)) return observer.view;

  return new Promise((resolve, reject) => {
    const unsubscribe = observer.onView((view) => {
      if (!condition(view)) return;
      stopListening();
      resolve(view);
    });
    signal.addEventListener('abort', onAbort);

    function onAbort(): void {
      stopListening();
      reject(signal.reason);
    }

    function stopListening(): void {
      unsubscribe();
      signal.removeEventListener('abort', onAbort);
    }
  });
}
