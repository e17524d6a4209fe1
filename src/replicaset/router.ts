/**
 * Sends each request to the node that serves it.
 *
 * | state | meaning | next |
 * | --- | --- | --- |
 * | choosing | chooses a node in the current view, synchronously before the call | calling, or waiting |
 * | waiting | in the bounded queue, until there is a node | choosing; failed at the deadline, or when the client cancels |
 * | calling | sent to one node | answered; or, by the rules of retry-policy.ts, backoff or failed |
 * | backoff | for some milliseconds, because the node could not serve it | choosing |
 *
 * The caller sets the deadline, which is the same for all attempts. A reply of the node is final, even if it is "rejected". No
 * other layer retries.
 *
 * If a write gets no reply, its outcome is unknown until a node replies to a retry, whatever fails in between (as with MongoDB's
 * retryable writes, where the error of the attempt that may have been applied wins).
 */
import type { Clock } from '../base/clock.js';
import type { FinishedCall, FinishedWait } from '../observability/cluster-source.js';
import { NodeError } from '../tarantool/errors.js';
import type { TarantoolNode } from '../tarantool/node.js';
import type { Reply } from '../tarantool/reply.js';
import type { CallsInFlight } from './calls-in-flight.js';
import { OutOfMemoryError, OverloadedError, UnknownNodeError } from './errors.js';
import type { ReadOptions, ReadTarget, ReplicaSet, RetriedWriteOptions } from './replica-set.js';
import {
  addFailure,
  cancelled,
  clusterUnavailable,
  createRequest,
  describeTimeout,
  finalError,
  RequestCounters,
  RequestFailure,
  type Request,
  type RequestCounts,
  stopping,
} from './request.js';
import type { WaitResult, RequestBuffer } from './request-buffer.js';
import { decideRetry } from './retry-policy.js';
import { chooseNode, type Choice } from './selection.js';
import type { ReplicaSetTracker } from './tracker.js';
import { isSetUp } from './view.js';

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

/**
 * A gateway reaches this limit while a node is frozen and not yet unreachable. More than `net_msg_max` requests (16,384 in our
 * configuration) would only wait in the socket of the node.
 */
const maxRequestsInFlight = 10_000;

export class Router implements ReplicaSet {
  readonly #deps: RouterDeps;
  readonly #counters = new RequestCounters();
  readonly #callListeners = new Set<(call: FinishedCall) => void>();
  readonly #waitListeners = new Set<(wait: FinishedWait) => void>();
  #turn = 0;
  #stopped = false;

  constructor(deps: RouterDeps) {
    this.#deps = deps;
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

  read(fn: string, args: readonly unknown[], options: ReadOptions): Promise<Reply> {
    const { nodes } = this.#deps;
    const { target } = options;
    if (target.kind === 'node' && !nodes.has(target.name)) {
      return Promise.reject(new UnknownNodeError(target.name, [...nodes.keys()]));
    }
    const call = { kind: 'read', fn, args, startedAt: this.#deps.clock.now() } as const;
    return this.#run(createRequest(call, options));
  }

  write(fn: string, args: readonly unknown[], options: RetriedWriteOptions): Promise<Reply> {
    const { deadlineAt, signal = null, onRetried } = options;
    const call = { kind: 'write', fn, args, startedAt: this.#deps.clock.now() } as const;
    return this.#run(createRequest(call, { target: toLeader, deadlineAt, signal }), onRetried);
  }

  /** Rejects queued and later requests with StoppingError. Calls in flight end with their connections. */
  stop(): void {
    this.#stopped = true;
    this.#deps.buffer.stop();
  }

  async #run(request: Request, onRetried?: RetriedWriteOptions['onRetried']): Promise<Reply> {
    this.#counters.start();
    try {
      const reply = await this.#attemptUntilAnswered(request);
      this.#counters.end('completed');
      if (request.failedAttempts.length > 0) onRetried?.(request.failedAttempts);
      return reply;
    } catch (error) {
      this.#counters.end(error instanceof RequestFailure ? error.result : 'failed');
      throw error instanceof RequestFailure ? error.error : error;
    }
  }

  async #attemptUntilAnswered(request: Request): Promise<Reply> {
    for (;;) {
      this.#checkNotEnded(request);
      let choice = this.#choose(request);
      let answered: (() => void) | null = null;
      if (!this.#canSkipQueue(request, choice)) {
        answered = await this.#wait(request);
        // The view can have changed: choose again in the synchronous block that sends the call.
        choice = this.#choose(request);
      }
      if (choice.kind !== 'use') {
        answered?.();
        if (choice.kind === 'fail') throw this.#unavailable('failed', request, choice.message);
        continue;
      }
      const { node } = choice;
      const { tracker, clock } = this.#deps;
      const asOf = tracker.revision;
      const sentAt = clock.now();
      const wasSetUp = request.attempts > 0 && isSetUp(tracker.observedAfter(request.failingSince, node));
      try {
        const call = this.#call(node, request);
        const reply = await (answered === null ? call : call.finally(answered));
        this.#publishCall(node, request, { sentAt, failure: null });
        if (reply.status === 'ok' && isLeaderInstead(node, request)) {
          // The leader has the write of the bookmark, so the named node will get it.
          request.lastFailure = null;
          continue;
        }
        request.onAnsweredBy(node);
        return reply;
      } catch (error) {
        if (!(error instanceof NodeError)) throw error;
        this.#publishCall(node, request, { sentAt, failure: error });
        addFailure(request, error, { sentAt, clock, revision: tracker.revision });
        this.#observeFailure(error, asOf);
        await this.#prepareRetry(request, error, { wasSetUp });
      }
    }
  }

  /** A new request is sent without queueing if there is a node and no other request is queued. */
  #canSkipQueue(request: Request, { kind }: Choice): boolean {
    if (kind === 'fail') return true;
    if (request.admission === 'admitted' || this.#deps.buffer.stateOf(request.target) !== 'idle')
      return false;
    this.#checkCapacity(request);
    return kind === 'use';
  }

  #choose({ target, lastFailure }: Request): Choice {
    const { view } = this.#deps.tracker;
    // Only the leader knows whether the write of a bookmark exists.
    if (lastFailure?.code === 'BEHIND' && view.leader !== null) return { kind: 'use', node: view.leader };
    return chooseNode(view, target, { turn: this.#turn, avoid: lastFailure?.node ?? null });
  }

  #checkNotEnded(request: Request): void {
    if (this.#stopped) throw stopping(request);
    if (request.signal?.aborted === true) throw cancelled(request);
    if (this.#deps.clock.now() >= request.deadlineAt) throw this.#expired(request);
  }

  #checkCapacity(request: Request): void {
    if (this.#counters.inFlight - this.#deps.buffer.waiting <= maxRequestsInFlight) return;
    const error = new OverloadedError(`${maxRequestsInFlight} requests are in flight already`);
    throw new RequestFailure('refused', error, request);
  }

  /** Resolves when the request can be sent. The result must be called when that call has settled. */
  async #wait(request: Request): Promise<() => void> {
    const bytes = Buffer.byteLength(JSON.stringify(request.args));
    const since = this.#deps.clock.now();
    const result = await this.#deps.buffer.wait({ ...request, bytes }).catch((error: unknown) => {
      throw error instanceof OverloadedError
        ? new RequestFailure('refused', error, request)
        : stopping(request);
    });
    this.#publishWait(request, since, result.kind);
    switch (result.kind) {
      case 'released':
        request.admission = 'admitted';
        return result.answered;
      case 'expired':
        throw this.#expired(request);
      case 'cancelled':
        throw cancelled(request);
      default:
        return result satisfies never;
    }
  }

  #call(node: string, request: Request): Promise<Reply> {
    const { nodes, calls, tracker } = this.#deps;
    const { fn, target, deadlineAt } = request;
    const connection = nodes.get(node);
    if (connection === undefined) return Promise.reject(new Error(`No connection to ${node}`));
    request.attempts += 1;
    request.admission = 'admitted';
    if (target.kind === 'replica') this.#turn += 1;
    const toLeader =
      node === tracker.view.leader && (target.kind !== 'node' || isLeaderInstead(node, request));
    const args = request.kind === 'write' ? this.#withDeadline(request, node) : request.args;
    return calls.run({ node, toLeader }, () => connection.call(fn, args, deadlineAt));
  }

  /**
   * Adds the deadline in seconds of the node's monotonic clock, if that is known. A frozen node then does not apply a write that
   * waited in its socket for too long. Wall clocks can differ and jump.
   */
  #withDeadline({ args, deadlineAt }: Request, node: string): readonly unknown[] {
    const ahead = this.#deps.tracker.view.nodes.find(({ name }) => name === node)?.clocksAhead;
    return ahead == null
      ? args
      : args.toSpliced(1, 1, { expires_at: (deadlineAt + ahead.monotonicMs) / 1000 });
  }

  #publishCall(
    node: string,
    { fn, attempts: attempt, isBackground }: Request,
    { sentAt, failure }: { readonly sentAt: number; readonly failure: NodeError | null },
  ): void {
    if (this.#callListeners.size === 0 || isBackground) return;
    const call = { node, fn, attempt, failure, durationMs: this.#deps.clock.now() - sentAt };
    for (const listener of this.#callListeners) listener(call);
  }

  #publishWait({ target, isBackground }: Request, since: number, result: WaitResult['kind']): void {
    if (isBackground) return;
    const wait = { target: target.kind, result, durationMs: this.#deps.clock.now() - since };
    for (const listener of this.#waitListeners) listener(wait);
  }

  /** Only a rejected write changes the view immediately; for all other failures, a poll has to confirm them. */
  #observeFailure(error: NodeError, asOf: number): void {
    const { tracker, probe } = this.#deps;
    if (error.code === 'READ_ONLY') {
      tracker.observe({ kind: 'refused', node: error.node, asOf, reason: error.message });
    }
    probe(error.node);
  }

  /** Resolves when the request must be retried; else throws a RequestFailure. */
  async #prepareRetry(
    request: Request,
    error: NodeError,
    { wasSetUp }: { wasSetUp: boolean },
  ): Promise<void> {
    const timeLeftMs = request.deadlineAt - this.#deps.clock.now();
    const { attempts: attempt, failuresInRow: inRow } = request;
    const decision = decideRetry({ code: error.code, attempt, inRow, timeLeftMs, wasSetUp });
    switch (decision.kind) {
      case 'retry':
        if (decision.backoffMs > 0) await sleep(Math.min(decision.backoffMs, timeLeftMs));
        return;
      case 'expired':
        throw this.#expired(request);
      case 'refused':
        throw new RequestFailure('refused', new OutOfMemoryError(error.node, { cause: error }), request);
      case 'defect':
        throw new RequestFailure('failed', finalError(error, request, this.#deps.tracker.view), request);
      default:
        return decision satisfies never;
    }
  }

  #expired(request: Request): RequestFailure {
    return this.#unavailable('expired', request, describeTimeout(request, this.#deps.tracker.view));
  }

  #unavailable(result: 'expired' | 'failed', request: Request, summary: string): RequestFailure {
    const { tracker, clock } = this.#deps;
    const error = clusterUnavailable(summary, request, {
      view: tracker.view,
      now: clock.now(),
      hasExpired: result === 'expired',
    });
    return new RequestFailure(result, error, request);
  }
}

/** True if the leader got the call although the client named another node, which is behind the bookmark. */
const isLeaderInstead = (node: string, { target }: Request): boolean =>
  target.kind === 'node' && target.name !== node;

const toLeader: ReadTarget = { kind: 'leader' };

const sleep = (ms: number): Promise<void> =>
  new Promise((resolve) => {
    setTimeout(resolve, ms);
  });
