/**
 * The state that the router keeps for a request across its retries, and the errors with which a request can end. An attempt is one
 * call to one node. The view is the gateway's current knowledge of the nodes, and its revision rises with each update.
 */
import type { Clock } from '../base/clock.js';
import type { NodeError } from '../tarantool/errors.js';
import type { NodeRequest } from '../tarantool/operations.js';
import { findProblemsForRequest } from './declaration-problems.js';
import {
  CancelledError,
  ClusterUnavailableError,
  formatWait,
  NodeOutdatedError,
  RulesReplacedError,
  StoppingError,
  toOutcomeUnknownError,
  type FailedAttempts,
} from './errors.js';
import type { LargeWriteSlot } from './large-writes.js';
import type { CancelSignal, ReplicaSetReadOptions, ReadTarget } from './replica-set.js';
import type { QueuedRequest } from './request-buffer.js';
import { addFullDisks, type ReplicaSetView } from './view.js';

/** One request with all its attempts. */
export interface RoutedRequest {
  readonly kind: 'read' | 'write';
  /** What the node gets. */
  readonly body: NodeRequest;
  readonly idempotencyKey: string | null;
  /** Null unless the request is a large write or a large dry run. */
  readonly largeWriteSlot: LargeWriteSlot | null;
  readonly target: ReadTarget;
  /** Monotonic milliseconds, like `deadlineAt`. */
  readonly startedAt: number;
  readonly deadlineAt: number;
  readonly signal: CancelSignal | null;
  readonly onAnsweredBy: (node: string) => void;
  /** True if metrics and traces omit the durations of the request. */
  readonly isBackground: boolean;
  attempts: number;
  /** `admitted` once the request was sent or queued. A full queue refuses only `new` requests. */
  admission: QueuedRequest['admission'];
  lastFailure: NodeError | null;
  /** Why a write has last had to wait for an index. It outlasts a later failure, such as that of an attempt that came too late. */
  pendingReason: string | null;
  /** The number of consecutive failures with the code of `lastFailure`. */
  failuresInRow: number;
  /** The revision that the view had at the first of these consecutive failures. Tells which status polls have ended since. */
  firstFailureRevision: number;
  /** The failed attempts of a write, oldest first. Always empty for a read. */
  failedAttempts: readonly FailedAttempts[];
}

export function createRequest(
  {
    kind,
    body,
    idempotencyKey,
    largeWriteSlot,
    startedAt,
  }: Pick<RoutedRequest, 'kind' | 'body' | 'idempotencyKey' | 'largeWriteSlot' | 'startedAt'>,
  {
    target,
    deadlineAt,
    signal = null,
    onAnsweredBy = doNothing,
    isBackground = false,
  }: ReplicaSetReadOptions,
): RoutedRequest {
  return {
    kind,
    body,
    idempotencyKey,
    largeWriteSlot,
    target,
    startedAt,
    deadlineAt,
    signal,
    onAnsweredBy,
    isBackground,
    attempts: 0,
    admission: 'new',
    lastFailure: null,
    pendingReason: null,
    failuresInRow: 0,
    firstFailureRevision: 0,
    failedAttempts: noFailedAttempts,
  };
}

const doNothing = (): void => {};
const noFailedAttempts: readonly FailedAttempts[] = [];

/** Records a failed attempt in the request. `sentAt` is monotonic, and `revision` is the current revision of the view. */
export function recordFailedAttempt(
  request: RoutedRequest,
  error: NodeError,
  { sentAt, clock, revision }: { sentAt: number; clock: Clock; revision: number },
): void {
  if (request.lastFailure?.code === error.code) {
    request.failuresInRow += 1;
  } else {
    request.failuresInRow = 1;
    request.firstFailureRevision = revision;
  }
  request.lastFailure = error;
  if (error.code === 'CONSTRAINT_PENDING') request.pendingReason = error.message;
  if (request.kind === 'read') return;

  const { node, code, outcome, message } = error;
  const failedAt = clock.date();
  const durationMs = clock.now() - sentAt;
  const sentDate = new Date(failedAt.getTime() - durationMs);
  const attempt = { node, code, outcome, message, count: 1, sentAt: sentDate, failedAt };
  request.failedAttempts = appendAttempt(request.failedAttempts, attempt);
}

/** Returns the list with one more attempt. If the last entry has the same failure on the same node, the attempt is merged into it. */
function appendAttempt(
  attempts: readonly FailedAttempts[],
  attempt: FailedAttempts,
): readonly FailedAttempts[] {
  const { node, code, outcome, failedAt } = attempt;
  const last = attempts.at(-1);
  const isRepetition = last?.node === node && last.code === code && last.outcome === outcome;
  if (!isRepetition) return [...attempts, attempt];

  const mergedEntry = { ...last, count: last.count + 1, failedAt };
  return [...attempts.slice(0, -1), mergedEntry];
}

/**
 * | result | meaning |
 * | --- | --- |
 * | `completed` | a node replied, possibly with a rejection |
 * | `expired` | the deadline passed |
 * | `cancelled` | the client cancelled |
 * | `failed` | retries did not help, the node that the client named is unreachable, or the gateway is stopping |
 * | `refused` | there was no capacity, so it was never accepted |
 */
type RequestResult = 'completed' | 'expired' | 'cancelled' | 'failed' | 'refused';

/** accepted = completed + failed + expired + cancelled + inFlight; refused requests are not accepted. */
export interface RequestCounts extends Readonly<Record<RequestResult, number>> {
  readonly accepted: number;
  /** Includes queued requests. */
  readonly inFlight: number;
}

/** Counts requests: `start()` and `end()` are called once for each. */
export class RequestCounters {
  readonly #results: Record<RequestResult, number> = {
    completed: 0,
    expired: 0,
    cancelled: 0,
    failed: 0,
    refused: 0,
  };
  #started = 0;

  get counts(): RequestCounts {
    return { ...this.#results, accepted: this.#started - this.#results.refused, inFlight: this.inFlight };
  }

  get inFlight(): number {
    const { completed, failed, expired, cancelled, refused } = this.#results;
    return this.#started - refused - completed - failed - expired - cancelled;
  }

  start(): void {
    this.#started += 1;
  }

  end(result: RequestResult): void {
    this.#results[result] += 1;
  }
}

/** Ends a request without a reply. `error` is what its caller gets. */
export class RequestFailure extends Error {
  readonly result: Exclude<RequestResult, 'completed'>;
  readonly error: Error;

  /** If an attempt of a write may have been applied, the caller gets OutcomeUnknownError, with `error` as its cause. */
  constructor(result: Exclude<RequestResult, 'completed'>, error: Error, { failedAttempts }: RoutedRequest) {
    super(error.message);
    this.result = result;
    this.error = toOutcomeUnknownError(failedAttempts, error) ?? error;
  }
}

export const createCancelledFailure = (request: RoutedRequest): RequestFailure =>
  new RequestFailure('cancelled', new CancelledError('The client disconnected'), request);

export const createStoppingFailure = (request: RoutedRequest): RequestFailure =>
  new RequestFailure('failed', new StoppingError('The gateway is stopping'), request);

/** Explains why a request has reached its deadline. */
export function describeTimeout(
  { startedAt, deadlineAt, pendingReason }: RoutedRequest,
  { state, leader, previousLeader }: ReplicaSetView,
): string {
  // The mutations of one GraphQL operation share a deadline, and earlier mutations can use up all the time.
  if (startedAt >= deadlineAt) return 'The deadline of the operation had already passed';

  const timeout = formatWait(deadlineAt - startedAt);
  if (leader !== null && pendingReason !== null) return `${pendingReason}. The write has waited ${timeout}`;
  if (leader !== null) return `No reply within ${timeout}`;
  if (state === 'no-quorum') {
    const hint = previousLeader === null ? '; they may still be starting' : '';
    return `No leader within ${timeout}: no majority of the nodes responds${hint}`;
  }
  if (state === 'split') return `No leader within ${timeout}: two nodes report that they lead`;
  return `No leader within ${timeout}`;
}

/** Creates the error for a request that no node has served. `now` is monotonic. */
export function createUnavailableError(
  summary: string,
  { startedAt, lastFailure, pendingReason }: RoutedRequest,
  { view, now, hasExpired }: { view: ReplicaSetView; now: number; hasExpired: boolean },
): ClusterUnavailableError {
  // Beside a leader, the disk of a follower is rarely the cause.
  const suspects = view.nodes.filter(({ name }) => view.leader === null || name === view.leader);
  return new ClusterUnavailableError({
    summary: addFullDisks(summary, suspects),
    term: view.term,
    lastLeader: view.leader ?? view.previousLeader,
    waitedMs: Math.round(now - startedAt),
    hasExpiredWithLeader: hasExpired && view.leader !== null && pendingReason === null,
    cause: lastFailure ?? undefined,
  });
}

/** Returns the error that a caller gets if retries have not helped. A node that still lacks a feature is reported as outdated. */
export function toFinalError(error: NodeError, { body }: RoutedRequest, view: ReplicaSetView): Error {
  if (error.code === 'RULES_REPLACED') return new RulesReplacedError(view, error);
  // UNSUPPORTED: the node does not know a part of the request. NOT_READY: it lacks the stored function or its grant.
  if (error.code !== 'UNSUPPORTED' && error.code !== 'NOT_READY') return error;

  // The cause can be a space of config.yaml that the nodes cannot create or alter. The error names such problems: those that this
  // node reports, or else those that the leader reports.
  const status = view.nodes.find(({ name }) => name === error.node)?.status;
  const problems = findProblemsForRequest(status?.declarationProblems ?? view.declarationProblems, body);
  return new NodeOutdatedError(error.node, { problems, cause: error });
}
