/**
 * Sends each request to the node that serves it, and retries failed calls. Nodes are chosen from the view: the tracker's current
 * knowledge of which nodes are reachable, and which node leads.
 *
 * | state | meaning | next |
 * | --- | --- | --- |
 * | choosing | chooses a node in the current view, synchronously before the call | calling, or waiting |
 * | waiting | in the bounded queue, until there is a node | choosing; failed at the deadline, or when the client cancels |
 * | throttled | a write waits, because the leader has enough unanswered writes, or enough of its size (large-writes.ts) | choosing; failed shortly before the deadline |
 * | calling | sent to one node | answered; or, by the rules of retry-policy.ts, backoff or failed |
 * | backoff | for some milliseconds, because the node could not serve it | choosing |
 *
 * The caller sets the deadline, which is the same for all attempts. A reply of the node is final, even if it is "rejected". No
 * other layer retries.
 *
 * If a write gets no reply, it may have been applied. Unless a node replies to a retry, the caller gets an error that says so, even if
 * later attempts fail in other ways. MongoDB's retryable writes have the same rule.
 *
 * A read can carry a bookmark. A follower that lacks this write fails the call with `BEHIND`, and the next attempt goes to the leader.
 */
import type { Clock } from '../base/clock.js';
import type { FailedKeys } from '../base/fast-lane.js';
import { replaceBigInt } from '../base/json.js';
import { sleep } from '../client/time.js';
import type { FinishedCall, FinishedWait } from '../observability/cluster-source.js';
import { NodeError } from '../tarantool/errors.js';
import type { TarantoolNode } from '../tarantool/node.js';
import { getFunctionName, sendRequest, type NodeRequest } from '../tarantool/operations.js';
import type { Reply } from '../tarantool/reply.js';
import type { CallsInFlight } from './calls-in-flight.js';
import { OutOfMemoryError, OverloadedError, refuseAsOverloaded, UnknownNodeError } from './errors.js';
import { LeaderFailedKeys } from './failed-keys.js';
import { LargeWrites, type LargeWriteSlot } from './large-writes.js';
import type {
  ReplicaSetReadOptions,
  ReadTarget,
  ReplicaSet,
  ReplicaSetLoad,
  RetriedWriteOptions,
} from './replica-set.js';
import {
  recordFailedAttempt,
  createCancelledFailure,
  createUnavailableError,
  createRequest,
  describeTimeout,
  toFinalError,
  RequestCounters,
  RequestFailure,
  type RoutedRequest,
  type RequestCounts,
  createStoppingFailure,
} from './request.js';
import type { WaitResult, RequestBuffer } from './request-buffer.js';
import { decideRetry } from './retry-policy.js';
import { chooseNode, type NodeChoice } from './selection.js';
import { Throttle } from './throttle.js';
import type { ReplicaSetTracker } from './tracker.js';
import { isSetUp, type NodeView } from './view.js';

interface RouterDeps {
  readonly clock: Clock;
  readonly tracker: ReplicaSetTracker;
  readonly buffer: RequestBuffer;
  readonly calls: CallsInFlight;
  /** The connections for requests, by name of the node. */
  readonly nodes: ReadonlyMap<string, Pick<TarantoolNode, 'call'>>;
  /** Polls a node immediately, because a call to it failed. */
  readonly probe: (node: string) => void;
}

/** One call of a request to one node, with what was known when the call was sent. */
interface Attempt {
  readonly node: string;
  /** The number of updates of the view so far. The tracker ignores a failure of this call if it has polled the node since. */
  readonly viewRevision: number;
  /** Monotonic milliseconds. */
  readonly sentAt: number;
  /**
   * True if a poll since the request began to fail has shown that the node has finished its startup. If this call finds no stored
   * function, the retry policy then knows that waiting will not help.
   */
  readonly wasSetUp: boolean;
}

/**
 * A gateway reaches this limit while a node is frozen and not yet unreachable. More than `net_msg_max` requests (16,384 in our
 * configuration) would only wait in the socket of the node.
 */
export const maxRequestsInFlight = 10_000;

/**
 * A write takes longer the more writes await their quorum. With thousands, a leader misses its heartbeats, and is deposed. These slots
 * allow 25,000 writes a second if a commit takes 10 ms.
 */
export const writeSlots = 256;
/** Enough writes in flight to keep a leader busy. Further writes mostly add to the latency. */
const busyLeaderWrites = 64;
/** The part of its time that a write may wait for a slot. If it were sent just before its deadline, its outcome would be unknown. */
const maxThrottledShare = 0.9;

export class Router implements ReplicaSet, ReplicaSetLoad {
  readonly failedKeys: FailedKeys;
  readonly #deps: RouterDeps;
  readonly #counters = new RequestCounters();
  readonly #writeThrottle: Throttle;
  readonly #largeWrites: LargeWrites;
  readonly #callListeners = new Set<(call: FinishedCall) => void>();
  readonly #waitListeners = new Set<(wait: FinishedWait) => void>();
  /** The number of calls that any replica could serve, for round-robin. */
  #replicaCallCount = 0;
  #pendingRequests = 0;
  #isStopped = false;

  constructor(deps: RouterDeps) {
    this.#deps = deps;
    this.failedKeys = new LeaderFailedKeys({
      clock: deps.clock,
      getView: () => deps.tracker.view,
      read: (request, options) => this.read(request, options),
    });
    this.#writeThrottle = new Throttle({
      name: 'writes',
      clock: deps.clock,
      failedKeys: this.failedKeys,
      slots: writeSlots,
      hasSpareCapacity: () => this.#writeThrottle.usedSlots < busyLeaderWrites,
      countPassed: () => this.#writeThrottle.usedSlots,
    });
    this.#largeWrites = new LargeWrites({ clock: deps.clock, failedKeys: this.failedKeys });
  }

  get pendingRequests(): number {
    return this.#pendingRequests;
  }

  get counts(): RequestCounts {
    return this.#counters.counts;
  }

  /** Notifies of each finished call. Returns a function that removes the listener, which must not throw. */
  onCall(listener: (call: FinishedCall) => void): () => void {
    this.#callListeners.add(listener);
    return () => this.#callListeners.delete(listener);
  }

  /** Notifies of each finished wait. Returns a function that removes the listener, which must not throw. */
  onWait(listener: (wait: FinishedWait) => void): () => void {
    this.#waitListeners.add(listener);
    return () => this.#waitListeners.delete(listener);
  }

  read(body: NodeRequest, options: ReplicaSetReadOptions): Promise<Reply> {
    const { nodes } = this.#deps;
    const { target } = options;
    if (target.kind === 'node' && !nodes.has(target.name)) {
      return Promise.reject(new UnknownNodeError(target.name, [...nodes.keys()]));
    }
    const largeWriteSlot = options.isDryRun === true ? this.#largeWrites.createSlot(body) : null;
    const startedAt = this.#deps.clock.now();
    const call = { kind: 'read', body, idempotencyKey: null, largeWriteSlot, startedAt } as const;
    return this.#runAndCount(createRequest(call, options));
  }

  write(body: NodeRequest, options: RetriedWriteOptions): Promise<Reply> {
    const { deadlineAt, signal = null, idempotencyKey = null, onRetried } = options;
    const largeWriteSlot = this.#largeWrites.createSlot(body);
    const startedAt = this.#deps.clock.now();
    const call = { kind: 'write', body, idempotencyKey, largeWriteSlot, startedAt } as const;
    return this.#runAndCount(createRequest(call, { target: leaderTarget, deadlineAt, signal }), onRetried);
  }

  /** Rejects queued and later requests with StoppingError. Calls in flight end with their connections. */
  stop(): void {
    this.#isStopped = true;
    this.#deps.buffer.stop();
  }

  async #runAndCount(request: RoutedRequest, onRetried?: RetriedWriteOptions['onRetried']): Promise<Reply> {
    this.#counters.start();
    if (!request.isBackground) this.#pendingRequests += 1;
    try {
      const reply = await this.#attemptUntilAnswered(request);
      this.#counters.end('completed');
      if (request.failedAttempts.length > 0) onRetried?.(request.failedAttempts);
      return reply;
    } catch (error) {
      if (error instanceof RequestFailure) {
        this.#counters.end(error.result);
        throw error.error;
      }
      this.#counters.end('failed');
      throw error;
    } finally {
      request.largeWriteSlot?.release();
      if (!request.isBackground) this.#pendingRequests -= 1;
    }
  }

  async #attemptUntilAnswered(request: RoutedRequest): Promise<Reply> {
    for (;;) {
      this.#throwIfEnded(request);

      let choice = this.#chooseNode(request);
      let freeQueueSlot: (() => void) | null = null;
      if (!this.#admitWithoutQueueing(request, choice)) {
        freeQueueSlot = await this.#waitInQueue(request);
        // The view can have changed: choose again in the synchronous block that sends the call.
        choice = this.#chooseNode(request);
      }
      // A large write keeps this slot during a failover. So its retry goes first, and the others do not fill the queue for a node.
      if (choice.kind === 'use' && request.largeWriteSlot?.tryAcquire() === false) {
        freeQueueSlot?.();
        freeQueueSlot = null;
        await this.#waitForSlot(request, request.largeWriteSlot);
        choice = this.#chooseNode(request);
      }
      if (request.kind === 'write' && choice.kind === 'use' && !this.#writeThrottle.tryAcquire()) {
        freeQueueSlot?.();
        freeQueueSlot = null;
        await this.#waitForSlot(request, this.#writeThrottle);
        choice = this.#chooseNode(request);
        if (choice.kind !== 'use') this.#writeThrottle.release();
      }
      if (choice.kind !== 'use') {
        freeQueueSlot?.();
        if (choice.kind === 'fail') throw this.#createUnavailableFailure('failed', request, choice.message);
        // The node was lost just after the queue released the request, so the request is queued again.
        continue;
      }

      const attempt = this.#createAttempt(request, choice.node);
      try {
        let pendingReply = this.#call(attempt.node, request);
        if (request.kind === 'write') pendingReply.then(this.#freeWriteSlot, this.#freeWriteSlot);
        if (freeQueueSlot !== null) pendingReply = pendingReply.finally(freeQueueSlot);
        const reply = await pendingReply;
        this.#publishCall(request, attempt, null);

        if (reply.status === 'ok' && isStandInForNamedNode(attempt.node, request)) {
          // The client wants the reply of the node that it named. The leader has only confirmed that the write of the bookmark exists,
          // so the named node will get that write too. Clearing the failure sends the next attempt to the named node again.
          request.lastFailure = null;
          continue;
        }
        request.onAnsweredBy(attempt.node);
        return reply;
      } catch (error) {
        if (!(error instanceof NodeError)) throw error;
        this.#publishCall(request, attempt, error);
        this.#recordFailure(request, attempt, error);
        // The wait can be long, and the holder of the turn can need the slot for its commit.
        if (isPending(error)) request.largeWriteSlot?.release();
        await this.#backOffOrThrow(request, attempt, error);
      }
    }
  }

  #createAttempt(request: RoutedRequest, node: string): Attempt {
    const { tracker, clock } = this.#deps;
    const isRetry = request.attempts > 0;
    const wasSetUp = isRetry && isSetUp(tracker.findNodeObservedAfter(request.firstFailureRevision, node));
    return { node, viewRevision: tracker.revision, sentAt: clock.now(), wasSetUp };
  }

  /**
   * True if the request skips the queue: either it must fail at once, or it is new, has a node, and overtakes no queued request.
   * Throws if too many requests are in flight.
   */
  #admitWithoutQueueing(request: RoutedRequest, choice: NodeChoice): boolean {
    if (choice.kind === 'fail') return true;
    if (request.admission !== 'new') return false;
    if (this.#deps.buffer.getQueueState(request.target) !== 'idle') return false;

    this.#throwIfOverloaded(request);
    return choice.kind === 'use';
  }

  #chooseNode({ target, lastFailure }: RoutedRequest): NodeChoice {
    const { view } = this.#deps.tracker;
    // Only the leader knows whether the write of a bookmark exists.
    if (lastFailure?.code === 'BEHIND' && view.leader !== null) return { kind: 'use', node: view.leader };
    return chooseNode(view, target, { callNumber: this.#replicaCallCount, avoid: lastFailure?.node ?? null });
  }

  #throwIfEnded(request: RoutedRequest): void {
    if (this.#isStopped) throw createStoppingFailure(request);
    if (request.signal?.aborted === true) throw createCancelledFailure(request);
    if (this.#deps.clock.now() >= request.deadlineAt) throw this.#createExpiredFailure(request);
  }

  #throwIfOverloaded(request: RoutedRequest): void {
    const unqueuedCount = this.#counters.inFlight - this.#deps.buffer.waiting;
    if (unqueuedCount <= maxRequestsInFlight) return;
    throw new RequestFailure('refused', refuseAsOverloaded('node'), request);
  }

  /**
   * Resolves when the request can be sent. The queue releases only a few requests at a time, so the caller must call the returned
   * function to free its slot when the call has settled.
   */
  async #waitInQueue(request: RoutedRequest): Promise<() => void> {
    const bytes = estimateBytes(request.body);
    const queuedAt = this.#deps.clock.now();
    const result = await this.#deps.buffer.wait({ ...request, bytes }).catch((error: unknown) => {
      if (error instanceof OverloadedError) throw new RequestFailure('refused', error, request);
      throw createStoppingFailure(request);
    });

    this.#publishWait(request, queuedAt, result.kind);
    switch (result.kind) {
      case 'released':
        request.admission = 'admitted';
        return result.answered;
      case 'expired':
        throw this.#createExpiredFailure(request);
      case 'cancelled':
        throw createCancelledFailure(request);
      default:
        return result satisfies never;
    }
  }

  /** Resolves when the write has a slot, which the caller must free. */
  async #waitForSlot(request: RoutedRequest, slots: Pick<LargeWriteSlot, 'acquire'>): Promise<void> {
    const { clock, tracker } = this.#deps;
    const { idempotencyKey: key, signal } = request;
    const now = clock.now();
    const deadlineAt = now + maxThrottledShare * (request.deadlineAt - now);
    const result = await slots.acquire({ key, deadlineAt, signal });
    if (result === 'acquired') return;
    if (result === 'cancelled') throw createCancelledFailure(request);
    if (tracker.view.leader === null) throw this.#createExpiredFailure(request);
    throw new RequestFailure('refused', refuseAsOverloaded('writes'), request);
  }

  readonly #freeWriteSlot = (): void => this.#writeThrottle.release();

  /** Counts an attempt and sends its call. */
  #call(node: string, request: RoutedRequest): Promise<Reply> {
    const { nodes, calls, tracker } = this.#deps;
    const { target, deadlineAt } = request;
    const connection = nodes.get(node);
    if (connection === undefined) return Promise.reject(new Error(`No connection to ${node}`));
    const nodeView = tracker.view.nodes.find(({ name }) => name === node);

    request.attempts += 1;
    request.admission = 'admitted';
    if (target.kind === 'replica') this.#replicaCallCount += 1;

    // A call with `toLeader` is aborted as soon as another node leads. A call to a node that the client named must go on instead.
    const isNamedByClient = target.kind === 'node' && target.name === node;
    const toLeader = node === tracker.view.leader && !isNamedByClient;
    const body = request.kind === 'write' ? addDeadline(request, nodeView) : request.body;
    return calls.run({ node, toLeader }, () => sendRequest(connection, body, deadlineAt));
  }

  #publishCall(request: RoutedRequest, { node, sentAt }: Attempt, failure: NodeError | null): void {
    const { body, attempts, isBackground } = request;
    if (this.#callListeners.size === 0 || isBackground) return;
    const fn = getFunctionName(body);
    const call = { node, fn, attempt: attempts, failure, durationMs: this.#deps.clock.now() - sentAt };
    for (const listener of this.#callListeners) listener(call);
  }

  #publishWait({ target, isBackground }: RoutedRequest, queuedAt: number, result: WaitResult['kind']): void {
    if (isBackground) return;
    const wait = { target: target.kind, result, durationMs: this.#deps.clock.now() - queuedAt };
    for (const listener of this.#waitListeners) listener(wait);
  }

  /** Records a failure in the request, and polls the node. `READ_ONLY` updates the view at once; other failures leave that to the poll. */
  #recordFailure(request: RoutedRequest, { sentAt, viewRevision }: Attempt, error: NodeError): void {
    const { tracker, clock, probe } = this.#deps;
    recordFailedAttempt(request, error, { sentAt, clock, revision: tracker.revision });
    if (error.code === 'READ_ONLY') {
      tracker.observe({ kind: 'refused', node: error.node, asOf: viewRevision, reason: error.message });
    }
    // A pending constraint or turn says nothing about the state of the node.
    if (!isPending(error)) probe(error.node);
  }

  /** Resolves when the request must be retried; else throws a RequestFailure. */
  async #backOffOrThrow(request: RoutedRequest, { wasSetUp }: Attempt, error: NodeError): Promise<void> {
    const timeLeftMs = request.deadlineAt - this.#deps.clock.now();
    const { attempts: attempt, failuresInRow: inRow } = request;
    const decision = decideRetry({ code: error.code, attempt, inRow, timeLeftMs, wasSetUp });
    switch (decision.kind) {
      case 'retry':
        if (decision.backoffMs > 0) await sleep(Math.min(decision.backoffMs, timeLeftMs));
        return;
      case 'last attempt':
        await sleep(timeLeftMs);
        throw this.#createExpiredFailure(request);
      case 'expired':
        throw this.#createExpiredFailure(request);
      case 'refused':
        throw new RequestFailure('refused', new OutOfMemoryError(error.node, { cause: error }), request);
      case 'defect':
        throw new RequestFailure('failed', toFinalError(error, request, this.#deps.tracker.view), request);
      default:
        return decision satisfies never;
    }
  }

  #createExpiredFailure(request: RoutedRequest): RequestFailure {
    return this.#createUnavailableFailure(
      'expired',
      request,
      describeTimeout(request, this.#deps.tracker.view),
    );
  }

  #createUnavailableFailure(
    result: 'expired' | 'failed',
    request: RoutedRequest,
    summary: string,
  ): RequestFailure {
    const { tracker, clock } = this.#deps;
    const error = createUnavailableError(summary, request, {
      view: tracker.view,
      now: clock.now(),
      hasExpired: result === 'expired',
    });
    return new RequestFailure(result, error, request);
  }
}

/**
 * Returns a write with its deadline, so that a node that was frozen does not apply a write that waited in its socket for too long. The
 * deadline is in seconds of the node's monotonic clock, because wall clocks can differ and jump. That clock is unknown only in
 * select-only mode, which refuses writes.
 */
function addDeadline({ body, deadlineAt }: RoutedRequest, node: NodeView | undefined): NodeRequest {
  if (node?.clocksAhead == null) return body;
  return { ...body, expires_at: (deadlineAt + node.clocksAhead.monotonicMs) / 1000 };
}

/** True if the call went to the leader in place of the node that the client named. That happens after the named node replied `BEHIND`. */
const isStandInForNamedNode = (node: string, { target }: RoutedRequest): boolean =>
  target.kind === 'node' && target.name !== node;

/** True if the write must wait for an index, or for the turn of another call. */
const isPending = ({ code }: NodeError): boolean => code === 'CONSTRAINT_PENDING' || code === 'TURN_PENDING';

/** Estimates the memory of a request by its JSON. A key from a node's reply can be a bigint. */
function estimateBytes(body: NodeRequest): number {
  const json = JSON.stringify(body, replaceBigInt);
  return Buffer.byteLength(json);
}

const leaderTarget: ReadTarget = { kind: 'leader' };
