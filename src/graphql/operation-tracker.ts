import { performance } from 'node:perf_hooks';
import { OperationTypeNode, type GraphQLFormattedError, type OperationDefinitionNode } from 'graphql';
import type { Clock } from '../base/clock.js';
import type {
  ObservedOperation,
  ObservedRead,
  OperationObserver,
  ReadObserver,
  TraceContext,
} from '../observability/operation-observer.js';
import { kindOf } from '../base/operation-kind.js';
import type { IdempotencyKeys } from '../records/query/idempotency-keys.js';
import type { Transport } from './transport.js';

interface OperationTrackerOptions extends Pick<ObservedOperation, 'requestId' | 'subject'> {
  readonly transport: Transport;
  readonly traceContext?: TraceContext | null;
  readonly clock: Clock;
  readonly observers: readonly OperationObserver[];
}

const none: readonly string[] = [];

/** Follows one operation through the pipeline, and tells the observers. */
export class OperationTracker implements ObservedOperation, ReadObserver {
  readonly requestId: string;
  readonly subject: string;
  readonly transport: Transport;
  readonly traceContext: TraceContext | null;
  readonly startedAt: number;
  text: string | null = null;
  definition: OperationDefinitionNode | null = null;
  isAdmitted = false;
  /** Of a mutation that was admitted. */
  idempotencyKeys: IdempotencyKeys | null = null;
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

  /** True for a live query, too. */
  get isSubscription(): boolean {
    return this.definition !== null && kindOf(this.definition) === OperationTypeNode.SUBSCRIPTION;
  }

  /** Only the first call counts. */
  admit(): void {
    if (this.isAdmitted) return;
    this.isAdmitted = true;
    for (const observer of this.#observers) observer.started?.(this);
  }

  /** An own mutation runs again. */
  reportRepetition(name: string): void {
    for (const observer of this.#observers) observer.repeated?.(name);
  }

  reportExamined(space: string, rows: number): void {
    for (const observer of this.#observers) observer.examined?.(space, rows);
  }

  reportRead(read: ObservedRead, durationMs: number): void {
    if (read.rowsExamined === 0) return;
    for (const observer of this.#observers) observer.readEnded?.(this, read, durationMs);
  }

  /** One result is ready. Unless more may follow, that is the end. */
  reportResult(errors: readonly GraphQLFormattedError[] | undefined): void {
    if (!this.isSubscription) {
      this.end(errors);
      return;
    }
    const codes = codesOf(errors);
    for (const observer of this.#observers) observer.eventSent?.(this, codes);
  }

  /** Only the first call counts. */
  end(errors?: readonly GraphQLFormattedError[]): void {
    if (!this.#hasEnded) this.endWith(codesOf(errors));
  }

  endWith(codes: readonly string[]): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    if (this.#observers.length === 0) return;
    const result = { durationMs: this.#clock.now() - this.startedAt, codes };
    for (const observer of this.#observers) observer.completed?.(this, result);
  }
}

function codesOf(errors: readonly GraphQLFormattedError[] | undefined): readonly string[] {
  return errors === undefined ? none : errors.map(({ extensions }) => String(extensions?.['code']));
}
