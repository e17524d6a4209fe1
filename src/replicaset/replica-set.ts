import type { Reply } from '../tarantool/reply.js';
import type { FailedAttempts } from './errors.js';
import type { LeadershipEvent, ReplicaSetView } from './view.js';

/** The node that serves a read. */
export type ReadTarget =
  | { readonly kind: 'leader' }
  /** A healthy follower; the leader if there is none. */
  | { readonly kind: 'replica' }
  | { readonly kind: 'node'; readonly name: string };

/** The part of an AbortSignal that requests use. */
export interface CancelSignal {
  readonly aborted: boolean;
  addEventListener(type: 'abort', listener: () => void, options?: { readonly once: boolean }): void;
  removeEventListener(type: 'abort', listener: () => void): void;
}

export interface WriteOptions {
  /** Monotonic (`Clock.now()`). */
  readonly deadlineAt: number;
  /** Aborted when the client has cancelled: the request leaves the queue and is not retried. */
  readonly signal?: CancelSignal | null;
}

export interface RetriedWriteOptions extends WriteOptions {
  /** Called with the attempts that have failed, if any, just before the write resolves. */
  readonly onRetried?: (attempts: readonly FailedAttempts[]) => void;
}

export interface ReadOptions extends WriteOptions {
  readonly target: ReadTarget;
  /** Called with the node that replied, just before the read resolves. */
  readonly onAnsweredBy?: (node: string) => void;
  /** The read belongs to no operation and can wait on the node, so metrics and traces do not get its duration. */
  readonly isBackground?: boolean;
}

/**
 * Requests to a replica set. A reply with status `rejected` resolves. Both methods reject with a NodeError if a node reports a
 * defect repeatedly.
 */
export interface ReplicaSet {
  /**
   * Calls a function that only reads. Retries it until the deadline when the call fails, or when the node loses its leadership
   * or connection. A named node is never replaced by another: if it is unreachable, the read fails at once.
   * Rejects with ClusterUnavailableError, OverloadedError, CancelledError, StoppingError or UnknownNodeError.
   */
  read(fn: string, args: readonly unknown[], options: ReadOptions): Promise<Reply>;
  /**
   * Calls a function that writes, on the writable leader. Retries it until the deadline after any failure, on the same leader or
   * the next, so the function must be idempotent.
   * Rejects with OutcomeUnknownError if it may have been applied, or may be later; else with ClusterUnavailableError,
   * OutOfMemoryError, OverloadedError, CancelledError or StoppingError, and then it was not and never will be applied.
   * A node whose clock is known gets the deadline as its second argument, `{expires_at}`: seconds of its monotonic clock.
   */
  write(fn: string, args: readonly unknown[], options: RetriedWriteOptions): Promise<Reply>;
}

export interface ReplicaSetAdmin {
  /**
   * Transfers leadership to the node `to`. Resolves when the view shows it as the writable leader. Rejects with
   * UnknownNodeError, TransferRefusedError, NodeOutdatedError or ClusterUnavailableError if that did not happen; with
   * TransferUnconfirmedError or StoppingError if it still can.
   */
  transferLeadership(to: string, options: { deadlineAt: number }): Promise<void>;
}

export interface ListenOptions {
  /** Background listeners do not raise the polling rate, so they can be notified some hundred milliseconds later. */
  readonly isBackground: boolean;
}

export interface ReplicaSetObserver {
  readonly view: ReplicaSetView;
  /** Newest last; bounded. */
  readonly history: readonly LeadershipEvent[];
  /** Monotonic: since when the gateway has reached no node, or not the leader that its nodes follow; else null. */
  readonly cutOffSince: number | null;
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
    const finish = (settle: () => void) => {
      unsubscribe();
      signal.removeEventListener('abort', abort);
      settle();
    };
    const abort = () => finish(() => reject(signal.reason));
    const unsubscribe = observer.onView((view) => {
      if (condition(view)) finish(() => resolve(view));
    });
    signal.addEventListener('abort', abort);
  });
}
