import { performance } from 'node:perf_hooks';
import { OperationTypeNode, type GraphQLFormattedError, type OperationDefinitionNode } from 'graphql';
import type { Clock } from '../base/clock.js';
import { ContentionTally } from '../observability/contention-tally.js';
import type {
  ContentionObserver,
  ObservedConflict,
  ObservedLiveRun,
  ObservedOperation,
  ObservedRead,
  ObservedRoute,
  OperationObserver,
  StoreObserver,
  TraceContext,
  WideWatchReason,
} from '../observability/operation-observer.js';
import { getOperationKind } from '../base/operation-kind.js';
import type { IdempotencyKeys } from '../records/query/idempotency-keys.js';
import type { OperationTransport } from './transport.js';

interface OperationTrackerOptions extends Pick<ObservedOperation, 'requestId' | 'subject'> {
  readonly transport: OperationTransport;
  readonly traceContext?: TraceContext | null;
  /** When the request has arrived, if that was earlier. */
  readonly receivedAt?: number | undefined;
  readonly clock: Clock;
  readonly observers: readonly OperationObserver[];
}

const noCodes: readonly string[] = [];

/** Records the progress of one GraphQL operation, and reports it to the observers: logs, metrics and traces. */
export class OperationTracker implements ObservedOperation, StoreObserver, ContentionObserver {
  readonly requestId: string;
  readonly subject: string;
  readonly transport: OperationTransport;
  readonly traceContext: TraceContext | null;
  readonly startedAt: number;
  readonly queuedMs: number;
  /** The text of the document. Null until it is known. */
  text: string | null = null;
  /** The operation within its document. Null until the document is validated. */
  definition: OperationDefinitionNode | null = null;
  /** Null unless the request is for a route of the project. */
  route: ObservedRoute | null = null;
  /** True once the operation has passed all checks. */
  isAdmitted = false;
  /** The idempotency keys of a mutation, once they are checked. Null for other operations. */
  idempotencyKeys: IdempotencyKeys | null = null;
  contention: ContentionTally | undefined;
  readonly #clock: Clock;
  readonly #observers: readonly OperationObserver[];
  readonly #idleMsAtStart = performance.nodeTiming.idleTime;
  #hasEnded = false;

  constructor(options: OperationTrackerOptions) {
    const { requestId, subject, transport, clock, observers } = options;
    this.requestId = requestId;
    this.subject = subject;
    this.transport = transport;
    this.traceContext = options.traceContext ?? null;
    this.startedAt = clock.now();
    this.queuedMs = this.startedAt - (options.receivedAt ?? this.startedAt);
    this.#clock = clock;
    this.#observers = observers;
    for (const observer of observers) observer.received?.(this);
  }

  get elapsedMs(): number {
    return this.#clock.now() - this.startedAt;
  }

  /** The part of `elapsedMs` in which the event loop was working, for this operation or for others. */
  get gatewayBusyMs(): number {
    const idleMs = performance.nodeTiming.idleTime - this.#idleMsAtStart;
    return Math.max(0, this.elapsedMs - idleMs);
  }

  /** True for a subscription, and for a live query (`query @live`). */
  get isSubscription(): boolean {
    return this.definition !== null && getOperationKind(this.definition) === OperationTypeNode.SUBSCRIPTION;
  }

  /** Reports that the operation has passed all checks. Further calls do nothing. */
  admit(): void {
    if (this.isAdmitted) return;
    this.isAdmitted = true;
    for (const observer of this.#observers) observer.started?.(this);
  }

  reportConflict(conflict: ObservedConflict): void {
    this.contention ??= new ContentionTally();
    this.contention.lastCodeName = conflict.name;
    if (conflict.outcome === 'repeated') this.contention.addConflict(conflict.space);
    for (const observer of this.#observers) observer.conflicted?.(this, conflict);
  }

  reportTurnWait(space: string, durationMs: number, name?: string): void {
    this.contention ??= new ContentionTally();
    if (name !== undefined) this.contention.lastCodeName = name;
    this.contention.addTurnWait(space, durationMs);
  }

  /** Reports the number of rows that a read has examined in a Tarantool space. */
  reportExamined(space: string, rows: number): void {
    for (const observer of this.#observers) observer.examined?.(space, rows);
  }

  reportRead(read: ObservedRead, durationMs: number): void {
    if (read.rowsExamined === 0) return;
    for (const observer of this.#observers) observer.readEnded?.(this, read, durationMs);
  }

  reportLiveRun(run: ObservedLiveRun): void {
    for (const observer of this.#observers) observer.liveRunEnded?.(this, run);
  }

  reportWideWatch(space: string, reason: WideWatchReason): void {
    for (const observer of this.#observers) observer.watchedWidely?.(space, reason);
  }

  /** Reports one event of a subscription, or ends any other operation. */
  reportResult(errors: readonly GraphQLFormattedError[] | undefined): void {
    if (!this.isSubscription) {
      this.end(errors);
      return;
    }

    const codes = listErrorCodes(errors);
    for (const observer of this.#observers) observer.eventSent?.(this, codes);
  }

  /** Reports the end of the operation, with its errors. Further calls do nothing. */
  end(errors?: readonly GraphQLFormattedError[]): void {
    if (!this.#hasEnded) this.endWith(listErrorCodes(errors));
  }

  /** Reports the end of the operation, with the codes of its errors. Further calls do nothing. */
  endWith(codes: readonly string[]): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    if (this.#observers.length === 0) return;

    const result = { durationMs: this.queuedMs + this.elapsedMs, codes };
    for (const observer of this.#observers) observer.completed?.(this, result);
  }
}

function listErrorCodes(errors: readonly GraphQLFormattedError[] | undefined): readonly string[] {
  return errors === undefined ? noCodes : errors.map(({ extensions }) => String(extensions?.['code']));
}
