import { CallsInFlight } from './calls-in-flight.js';
import type { Log } from '../observability/log.js';
import {
  toReplicaSetMember,
  NodeConnections,
  type NodeAddress,
  type NodeConnectionsOptions,
} from './node-connections.js';
import type {
  ListenOptions,
  ReadTarget,
  ReplicaSet,
  ReplicaSetLoad,
  ReplicaSetObserver,
  ReplicaSetAdmin,
} from './replica-set.js';
import { RequestBuffer, type BufferCounts } from './request-buffer.js';
import type { RequestCounts } from './request.js';
import { Router } from './router.js';
import { chooseNode } from './selection.js';
import { ReplicaSetTracker } from './tracker.js';
import { LeadershipTransfer } from './leadership-transfer.js';
import { findRefusedVariant, type ReplicaSetView } from './view.js';

interface ReplicaSetOptions extends NodeConnectionsOptions {
  readonly log: Log;
  /** Limits of the queue for requests that wait for a node. */
  readonly maxWaitingRequests: number;
  readonly maxWaitingBytes: number;
}

/** A replica set with its connections. Before `start()` there is no leader, so requests wait. */
export interface OpenReplicaSet extends ReplicaSet, ReplicaSetLoad, ReplicaSetObserver, ReplicaSetAdmin {
  readonly counts: { readonly requests: RequestCounts; readonly buffer: BufferCounts };
  readonly onCall: Router['onCall'];
  readonly onWait: Router['onWait'];
  /** Starts to connect and returns. */
  start(): void;
  /**
   * Replaces the members: connects to new nodes, and closes the connections to removed nodes and to old addresses. Requests in
   * flight on closed connections are retried on other nodes. Must not be called before `start()`.
   */
  changeMembers(nodes: readonly NodeAddress[]): void;
  /**
   * Rejects queued requests and closes all connections. The outcome of calls in flight is unknown. Returns the same promise on
   * every call.
   */
  stop(): Promise<void>;
}

/** Creates the objects that work together for one replica set. */
function createComponents(options: ReplicaSetOptions) {
  const { clock, log } = options;

  // The connections poll the nodes. From the results, the tracker computes the view: which nodes are reachable, and which leads.
  const tracker = new ReplicaSetTracker({ nodes: options.nodes.map(toReplicaSetMember), clock, log });
  const connections = new NodeConnections(tracker, options);
  const { requestConnections: nodes, monitor } = connections;

  // The router sends each request to a node of the view. The buffer queues the requests for which there is no node yet.
  const buffer = new RequestBuffer({
    clock,
    maxRequests: options.maxWaitingRequests,
    maxBytes: options.maxWaitingBytes,
    servingNode: (target) => identifyServingNode(tracker.view, target),
  });
  const calls = new CallsInFlight();
  const router = new Router({ clock, tracker, buffer, calls, nodes, probe: (name) => monitor.wake(name) });
  const transfers = new LeadershipTransfer({
    clock,
    observer: tracker,
    nodes,
    probeAll: () => monitor.wakeAll(),
  });

  // This listener is registered before any outside listener, so that waiting requests are sent first.
  tracker.onView((view) => {
    calls.abortStaleCalls(view);
    buffer.wake();
  });

  return { tracker, connections, buffer, router, transfers };
}

/** Creates the client of one replica set, which follows its leader and routes requests. Opens no connection before `start()`. */
export function openReplicaSet(options: ReplicaSetOptions): OpenReplicaSet {
  const { tracker, connections, buffer, router, transfers } = createComponents(options);
  const { activity } = connections;

  /**
   * Keeps the status polls at their full rate while a listener is subscribed, unless it is a background listener. Returns the function
   * that unsubscribes the listener.
   */
  function trackListener(unsubscribe: () => void, listenOptions?: ListenOptions): () => void {
    if (listenOptions?.isBackground === true) return unsubscribe;
    return activity.trackListener(unsubscribe);
  }

  const stopAll = async (): Promise<void> => {
    router.stop();
    transfers.stop();
    connections.stop();
  };
  let stopPromise: Promise<void> | null = null;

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
    get refusedVariant() {
      return findRefusedVariant(tracker.view);
    },
    get pendingRequests() {
      return router.pendingRequests;
    },
    failedKeys: router.failedKeys,
    get counts() {
      return { requests: router.counts, buffer: buffer.counts };
    },
    onView: (listener, listenOptions) => trackListener(tracker.onView(listener), listenOptions),
    onLeadership: (listener, listenOptions) => trackListener(tracker.onLeadership(listener), listenOptions),
    onCall: (listener) => router.onCall(listener),
    onWait: (listener) => router.onWait(listener),
    read: (request, requestOptions) => {
      activity.recordRequest();
      return router.read(request, requestOptions);
    },
    write: (request, requestOptions) => {
      activity.recordRequest();
      return router.write(request, requestOptions);
    },
    transferLeadership: (to, request) => transfers.transferLeadership(to, request),
    start: () => connections.start(),
    changeMembers: (next) => connections.changeMembers(next),
    stop: () => {
      stopPromise ??= stopAll();
      return stopPromise;
    },
  };
}

/**
 * Returns a label for what serves `target` now, or null if requests have to wait. The buffer only compares labels: when the label
 * changes, as with a new leader or term, it starts again to release its requests gradually.
 */
function identifyServingNode(view: ReplicaSetView, target: ReadTarget): string | null {
  // `callNumber` and `avoid` only choose among replicas, which all get the same label.
  const choice = chooseNode(view, target, { callNumber: 0, avoid: null });
  switch (choice.kind) {
    case 'wait':
      return null;
    case 'use':
      return target.kind === 'leader' ? `${choice.node} in term ${view.term}` : target.kind;
    case 'fail':
      // Any label releases the request from the buffer, so that the router can reject it.
      return 'none';
    default:
      return choice satisfies never;
  }
}
