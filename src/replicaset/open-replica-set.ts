import { CallsInFlight } from './calls-in-flight.js';
import type { Log } from '../observability/log.js';
import {
  memberAt,
  NodeConnections,
  type NodeAddress,
  type NodeConnectionsOptions,
} from './node-connections.js';
import type {
  ListenOptions,
  ReadTarget,
  ReplicaSet,
  ReplicaSetObserver,
  ReplicaSetAdmin,
} from './replica-set.js';
import { RequestBuffer, type BufferCounts } from './request-buffer.js';
import type { RequestCounts } from './request.js';
import { Router } from './router.js';
import { chooseNode } from './selection.js';
import { ReplicaSetTracker } from './tracker.js';
import { LeadershipTransfer } from './leadership-transfer.js';
import type { ReplicaSetView } from './view.js';

interface ReplicaSetOptions extends NodeConnectionsOptions {
  readonly log: Log;
  /** Limits of the queue for requests that wait for a node. */
  readonly maxWaitingRequests: number;
  readonly maxWaitingBytes: number;
}

/** A replica set with its connections. Before `start()` there is no leader, so requests wait. */
export interface OpenReplicaSet extends ReplicaSet, ReplicaSetObserver, ReplicaSetAdmin {
  readonly counts: { readonly requests: RequestCounts; readonly buffer: BufferCounts };
  readonly onCall: Router['onCall'];
  readonly onWait: Router['onWait'];
  /** Starts to connect and returns. */
  start(): void;
  /**
   * Replaces the members: connects to new nodes, and closes the connections to removed ones and to old addresses. Requests in
   * flight there are retried on other nodes. Only after `start()`.
   */
  changeMembers(nodes: readonly NodeAddress[]): void;
  /**
   * Rejects queued requests and closes all connections. The outcome of calls in flight is unknown. Returns the same promise on
   * every call.
   */
  stop(): Promise<void>;
}

/** Opens no connection before `start()`. */
export function openReplicaSet(options: ReplicaSetOptions): OpenReplicaSet {
  const { clock, log, maxWaitingRequests: maxRequests, maxWaitingBytes: maxBytes } = options;
  const tracker = new ReplicaSetTracker({ nodes: options.nodes.map(memberAt), clock, log });
  const connections = new NodeConnections(tracker, options);
  const { forRequests: nodes, monitor, activity } = connections;
  const servingNode = (target: ReadTarget) => servingNodeIn(tracker.view, target);
  const buffer = new RequestBuffer({ clock, maxRequests, maxBytes, servingNode });
  const calls = new CallsInFlight();
  const router = new Router({ clock, tracker, buffer, calls, nodes, probe: (name) => monitor.wake(name) });
  const probeAll = () => monitor.wakeAll();
  const transfers = new LeadershipTransfer({ clock, observer: tracker, nodes, probeAll });
  // Before the listeners of other folders, so that requests are sent first.
  tracker.onView((view) => {
    calls.abortStaleCalls(view);
    buffer.wake();
  });

  const listen = (unsubscribe: () => void, listenOptions?: ListenOptions): (() => void) =>
    listenOptions?.isBackground === true ? unsubscribe : activity.listen(unsubscribe);

  const stopAll = async (): Promise<void> => {
    router.stop();
    transfers.stop();
    connections.stop();
  };
  let stopped: Promise<void> | null = null;

  return {
    get view() {
      return tracker.view;
    },
    get history() {
      return tracker.history;
    },
    get cutOffSince() {
      return tracker.cutOffSince;
    },
    get counts() {
      return { requests: router.counts, buffer: buffer.counts };
    },
    onView: (listener, listenOptions) => listen(tracker.onView(listener), listenOptions),
    onLeadership: (listener, listenOptions) => listen(tracker.onLeadership(listener), listenOptions),
    onCall: (listener) => router.onCall(listener),
    onWait: (listener) => router.onWait(listener),
    read: (fn, args, request) => {
      activity.request();
      return router.read(fn, args, request);
    },
    write: (fn, args, request) => {
      activity.request();
      return router.write(fn, args, request);
    },
    transferLeadership: (to, request) => transfers.transferLeadership(to, request),
    start: () => connections.start(),
    changeMembers: (next) => connections.changeMembers(next),
    stop: () => (stopped ??= stopAll()),
  };
}

/** Identifies the node that would serve `target` now, and its term if it leads; null if a request has to wait. */
function servingNodeIn(view: ReplicaSetView, target: ReadTarget): string | null {
  const choice = chooseNode(view, target, { turn: 0, avoid: null });
  switch (choice.kind) {
    case 'wait':
      return null;
    case 'use':
      return target.kind === 'leader' ? `${choice.node} in term ${view.term}` : target.kind;
    case 'fail':
      // The request must continue, to fail.
      return 'none';
    default:
      return choice satisfies never;
  }
}
