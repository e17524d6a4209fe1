import type { Clock } from '../base/clock.js';
import type { NodeError } from '../tarantool/errors.js';
import { problemsOfRequest } from './declaration-problems.js';
import {
  CancelledError,
  ClusterUnavailableError,
  NodeOutdatedError,
  StoppingError,
  unknownOutcomeOf,
  type FailedAttempts,
} from './errors.js';
import type { CancelSignal, ReadOptions, ReadTarget } from './replica-set.js';
import type { QueuedRequest } from './request-buffer.js';
import type { ReplicaSetView } from './view.js';

/** One request with all its attempts. */
export interface Request {
  readonly kind: 'read' | 'write';
  readonly fn: string;
  readonly args: readonly unknown[];
  readonly target: ReadTarget;
  readonly startedAt: number;
  readonly deadlineAt: number;
  readonly signal: CancelSignal | null;
  readonly onAnsweredBy: (node: string) => void;
  readonly isBackground: boolean;
  attempts: number;
  admission: QueuedRequest['admission'];
  lastFailure: NodeError | null;
  /** How many of the last failures had its code. */
  failuresInRow: number;
  /** The revision of the view at the first of them. */
  failingSince: number;
  /** Of a write, in order. */
  failedAttempts: readonly FailedAttempts[];
}

export function createRequest(
  { kind, fn, args, startedAt }: Pick<Request, 'kind' | 'fn' | 'args' | 'startedAt'>,
  { target, deadlineAt, signal = null, onAnsweredBy = ignore, isBackground = false }: ReadOptions,
): Request {
  return {
    kind,
    fn,
    args,
    target,
    startedAt,
    deadlineAt,
    signal,
    onAnsweredBy,
    isBackground,
    attempts: 0,
    admission: 'new',
    lastFailure: null,
    failuresInRow: 0,
    failingSince: 0,
    failedAttempts: none,
  };
}

const ignore = (): void => {};
const none: readonly FailedAttempts[] = [];

/** `sentAt` is monotonic. */
export function addFailure(
  request: Request,
  error: NodeError,
  { sentAt, clock, revision }: { sentAt: number; clock: Clock; revision: number },
): void {
  const { node, code, outcome, message } = error;
  request.failuresInRow = request.lastFailure?.code === code ? request.failuresInRow + 1 : 1;
  if (request.failuresInRow === 1) request.failingSince = revision;
  request.lastFailure = error;
  if (request.kind === 'read') return;
  const failedAt = clock.date();
  const times = { sentAt: new Date(failedAt.getTime() - (clock.now() - sentAt)), failedAt };
  const last = request.failedAttempts.at(-1);
  request.failedAttempts =
    last?.node === node && last.code === code && last.outcome === outcome
      ? [...request.failedAttempts.slice(0, -1), { ...last, count: last.count + 1, failedAt }]
      : [...request.failedAttempts, { node, code, outcome, message, count: 1, ...times }];
}

/**
 * | result | meaning |
 * | --- | --- |
 * | `completed` | a node replied, possibly with a rejection |
 * | `expired` | the deadline passed |
 * | `cancelled` | the client cancelled |
 * | `failed` | a defect, a named node that is unreachable, or the gateway is stopping |
 * | `refused` | there was no capacity, so it was never accepted |
 */
type RequestResult = 'completed' | 'expired' | 'cancelled' | 'failed' | 'refused';

/** accepted = completed + failed + expired + cancelled + inFlight; refused ones are not accepted. */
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

  /** If a write may have been applied, its outcome is unknown, whatever failed later. */
  constructor(result: Exclude<RequestResult, 'completed'>, error: Error, { failedAttempts }: Request) {
    super(error.message);
    this.result = result;
    this.error = unknownOutcomeOf(failedAttempts, error) ?? error;
  }
}

export const cancelled = (request: Request): RequestFailure =>
  new RequestFailure('cancelled', new CancelledError('The client disconnected'), request);

export const stopping = (request: Request): RequestFailure =>
  new RequestFailure('failed', new StoppingError('The gateway is stopping'), request);

/** Explains why a request has reached its deadline. */
export function describeTimeout(
  { startedAt, deadlineAt }: Request,
  { state, leader }: ReplicaSetView,
): string {
  // A later mutation of an operation: the earlier ones have used up its time.
  if (startedAt >= deadlineAt) return 'The deadline of the operation had already passed';
  const timeout = `${Math.round(deadlineAt - startedAt)} ms`;
  if (leader !== null) return `No reply within ${timeout}`;
  if (state === 'no-quorum') return `No leader within ${timeout}: no majority of the nodes responds`;
  return state === 'split'
    ? `No leader within ${timeout}: two nodes claim to lead`
    : `No leader within ${timeout}`;
}

/** `now` is monotonic. */
export function clusterUnavailable(
  summary: string,
  { startedAt, lastFailure }: Request,
  { view, now, hasExpired }: { view: ReplicaSetView; now: number; hasExpired: boolean },
): ClusterUnavailableError {
  return new ClusterUnavailableError({
    summary,
    term: view.term,
    lastLeader: view.leader ?? view.previousLeader,
    waitedMs: Math.round(now - startedAt),
    hasExpiredWithLeader: hasExpired && view.leader !== null,
    cause: lastFailure ?? undefined,
  });
}

/** The error that a caller gets if retries have not helped. */
export function finalError(error: NodeError, { args }: Request, view: ReplicaSetView): Error {
  if (error.code !== 'UNSUPPORTED' && error.code !== 'NOT_READY') return error;
  const status = view.nodes.find(({ name }) => name === error.node)?.status;
  const problems = problemsOfRequest(status?.declarationProblems ?? view.declarationProblems, args);
  return new NodeOutdatedError(error.node, { problems, cause: error });
}
