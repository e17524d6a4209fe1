import { AsyncLocalStorage } from 'node:async_hooks';
import {
  type Attributes,
  defaultTextMapGetter,
  diag,
  DiagLogLevel,
  ROOT_CONTEXT,
  type Span,
  SpanKind,
  type SpanOptions,
  SpanStatusCode,
  type TextMapPropagator,
  trace,
  type Tracer,
} from '@opentelemetry/api';
import { W3CTraceContextPropagator } from '@opentelemetry/core';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-http';
import {
  defaultResource,
  detectResources,
  envDetector,
  resourceFromAttributes,
} from '@opentelemetry/resources';
import { BatchSpanProcessor, TracerProvider } from '@opentelemetry/sdk-trace';
import type { Logger } from 'pino';
import type {
  ClusterSource,
  FinishedCall,
  FinishedWait,
  ReplicaSetSource,
  ShardLabel,
} from './cluster-source.js';
import type { ObservedOperation, OperationObserver } from './operation-observer.js';
import type { AttemptObserver, BegunAttempt, EndedAttempt } from './task-source.js';
import { readBatchOptions, readSampler, readSpanLimits } from './tracing-variables.js';

export interface Tracing {
  /** The observer to which the gateway reports each GraphQL operation. */
  readonly operations: OperationObserver;
  /** The observer to which the gateway reports each attempt at a task. */
  readonly attempts: AttemptObserver;
  /** Sends the remaining spans, for up to {@link flushTimeoutMs}. */
  stop(): Promise<void>;
}

export interface TracingOptions {
  /** The OTLP/HTTP endpoint of a collector. */
  readonly url: string;
  readonly logger: Logger;
  /** Reports each finished call to a node, and each finished wait for an available node. */
  readonly source: ClusterSource<Pick<ReplicaSetSource, 'onCall' | 'onWait'>>;
}

/** Limits the wait for a collector that does not respond. Shorter than the time after which src/cli/serve.ts forces an exit. */
export const flushTimeoutMs = 2_000;
/** Clients choose the names of their operations, so names are truncated. */
const maxNameLength = 100;

/**
 * Starts to send spans. The OpenTelemetry packages read OTEL_SERVICE_NAME, OTEL_RESOURCE_ATTRIBUTES and OTEL_EXPORTER_OTLP_* themselves.
 */
export function startTracing({ url, logger, source }: TracingOptions): Tracing {
  logExportProblems(logger);
  const exporter = new OTLPTraceExporter({ url });
  const provider = new TracerProvider({
    sampler: readSampler(),
    spanLimits: readSpanLimits(),
    resource: defaultResource()
      .merge(resourceFromAttributes({ 'service.name': 'employee-gateway' }))
      .merge(detectResources({ detectors: [envDetector] })),
    spanProcessors: [new BatchSpanProcessor({ exporter, ...readBatchOptions() })],
  });
  const tracer = provider.getTracer('employee-gateway');
  const { observer, attempts, stop } = traceOperations({
    tracer,
    propagator: new W3CTraceContextPropagator(),
    source,
  });
  return {
    operations: observer,
    attempts,
    stop: async () => {
      stop();
      const timeout = new Promise<void>((resolve) => setTimeout(resolve, flushTimeoutMs).unref());
      await Promise.race([provider.shutdown(), timeout]).catch((error: unknown) => {
        logger.warn({ err: error }, 'Cannot send the last spans');
      });
    },
  };
}

const ignore = (): void => {};

function logExportProblems(logger: Logger): void {
  const warn = (message: string): void => logger.warn({ from: 'OpenTelemetry' }, message);
  diag.setLogger(
    { error: warn, warn, info: ignore, debug: ignore, verbose: ignore },
    { logLevel: DiagLogLevel.WARN, suppressOverrideMessage: true },
  );
}

interface OperationTracesOptions extends Pick<TracingOptions, 'source'> {
  readonly tracer: Tracer;
  /** Reads the trace context of the client. */
  readonly propagator: TextMapPropagator;
}

/**
 * Creates a span for each operation and each attempt at a task, with a child span for each wait for a node and for each call to a
 * node. The parent span travels in an AsyncLocalStorage, so the request path needs no code for tracing. A call that several
 * operations share belongs to the trace of the first operation.
 *
 * No attribute contains a document or variables: they can contain personal data.
 */
export function traceOperations({ tracer, propagator, source }: OperationTracesOptions): {
  readonly observer: OperationObserver;
  readonly attempts: AttemptObserver;
  readonly stop: () => void;
} {
  const spans = new OperationSpans(tracer, propagator);

  // `attach` runs its callback once for each shard.
  const stopTracingCalls = source.attach((replicaSet, label) =>
    replicaSet.onCall((call) => spans.recordCall(call, label)),
  );
  const stopTracingWaits = source.attach((replicaSet, label) =>
    replicaSet.onWait((wait) => spans.recordWait(wait, label)),
  );

  return {
    observer: {
      received: (operation) => spans.start(operation),
      started: (operation) => spans.makeCurrent(operation),
      completed: (operation, { codes }) => spans.end(operation, codes),
    },
    attempts: { began: (attempt) => spans.startAttempt(attempt) },
    stop: () => {
      stopTracingCalls();
      stopTracingWaits();
    },
  };
}

/** The span of an operation or of an attempt at a task. */
interface ParentSpan {
  readonly span: Span;
  /**
   * Added to a monotonic time, gives the Unix time in milliseconds. The children share it with their parent. OpenTelemetry would read
   * both clocks again for each span, so a rounding, a pause or a step of the wall clock would move a child out of its parent.
   */
  readonly clockOffsetMs: number;
}

interface FinishedWork extends SpanOptions {
  readonly durationMs: number;
  readonly hasFailed: boolean;
}

const readClockOffsetMs = (): number => Date.now() - performance.now();

/** Holds the spans of the operations in flight, and adds child spans to them. */
class OperationSpans {
  readonly #tracer: Tracer;
  readonly #propagator: TextMapPropagator;
  readonly #spans = new WeakMap<ObservedOperation, ParentSpan>();
  /** Has the span of the operation for which the current code runs. */
  readonly #currentParent = new AsyncLocalStorage<ParentSpan>();

  constructor(tracer: Tracer, propagator: TextMapPropagator) {
    this.#tracer = tracer;
    this.#propagator = propagator;
  }

  /** Starts the span of an operation, within the client's trace if the request headers name a trace. */
  start(operation: ObservedOperation): void {
    const headers = operation.traceContext ?? {};
    const parent = this.#propagator.extract(ROOT_CONTEXT, headers, defaultTextMapGetter);

    const attributes = {
      'employee_gateway.transport': operation.transport,
      'employee_gateway.request_id': operation.requestId,
    };
    const clockOffsetMs = readClockOffsetMs();
    const receivedAt = operation.startedAt - operation.queuedMs;
    const options = { kind: SpanKind.SERVER, startTime: receivedAt + clockOffsetMs, attributes };
    const span = this.#tracer.startSpan('operation', options, parent);
    this.#spans.set(operation, { span, clockOffsetMs });
  }

  /** Makes the span of an operation the parent of the calls and waits that follow in this asynchronous context. */
  makeCurrent(operation: ObservedOperation): void {
    const parent = this.#spans.get(operation);
    if (parent !== undefined) this.#currentParent.enterWith(parent);
  }

  end(operation: ObservedOperation, errorCodes: readonly string[]): void {
    const parent = this.#spans.get(operation);
    if (parent === undefined) return;

    const { span, clockOffsetMs } = parent;
    const { definition, route } = operation;
    if (route != null) {
      span.updateName(`route ${route.name}`);
      span.setAttributes({ 'http.request.method': route.method, 'http.response.status_code': route.status });
      if (route.status >= 500) span.setStatus({ code: SpanStatusCode.ERROR });
    }
    if (definition !== null) {
      // The span is named by the type of the operation: collectors group spans by name, and clients can choose any operation name.
      span.updateName(definition.operation);
      span.setAttribute('graphql.operation.type', definition.operation);
      if (definition.name !== undefined) {
        span.setAttribute('graphql.operation.name', definition.name.value.slice(0, maxNameLength));
      }
    }

    if (errorCodes.length > 0) {
      span.setAttribute('employee_gateway.error_codes', [...new Set(errorCodes)]);
      span.setStatus({ code: SpanStatusCode.ERROR });
    }
    span.end(performance.now() + clockOffsetMs);
  }

  /** Starts a trace for an attempt, as the parent of the calls that follow in this asynchronous context. Returns a function that ends it. */
  startAttempt({ name, id, attempt }: BegunAttempt): (ended: EndedAttempt) => void {
    const attributes = {
      'employee_gateway.task.name': name,
      'employee_gateway.task.id': id,
      'employee_gateway.task.attempt': attempt,
    };
    const clockOffsetMs = readClockOffsetMs();
    const options = { kind: SpanKind.CONSUMER, startTime: performance.now() + clockOffsetMs, attributes };
    const span = this.#tracer.startSpan(`task ${name}`, options, ROOT_CONTEXT);
    this.#currentParent.enterWith({ span, clockOffsetMs });

    return ({ result }) => {
      span.setAttribute('employee_gateway.task.outcome', result.outcome);
      // The message of the error is left out, because it can quote arguments and rows.
      if (result.failure !== undefined) span.setAttribute('error.type', result.failure.code);
      if (result.outcome !== 'succeeded') span.setStatus({ code: SpanStatusCode.ERROR });
      span.end(performance.now() + clockOffsetMs);
    };
  }

  recordCall({ node, fn, attempt, durationMs, failure }: FinishedCall, { shard }: ShardLabel): void {
    const attributes: Attributes = {
      'db.system.name': 'tarantool',
      'db.operation.name': fn,
      'employee_gateway.shard': shard,
      'employee_gateway.node': node,
      'employee_gateway.attempt': attempt,
      'employee_gateway.outcome': failure === null ? 'answered' : failure.outcome,
    };
    if (failure !== null) attributes['error.type'] = failure.code;

    this.#recordChild(fn, { durationMs, hasFailed: failure !== null, kind: SpanKind.CLIENT, attributes });
  }

  recordWait({ target, durationMs, result }: FinishedWait, { shard }: ShardLabel): void {
    const attributes = {
      'employee_gateway.shard': shard,
      'employee_gateway.target': target,
      'employee_gateway.result': result,
    };
    this.#recordChild(`wait for ${target}`, { durationMs, hasFailed: false, attributes });
  }

  /** Records a span for work that has just ended, unless the work belongs to no operation. */
  #recordChild(name: string, { durationMs, hasFailed, ...options }: FinishedWork): void {
    const parent = this.#currentParent.getStore();
    if (parent === undefined) return;

    const endTime = performance.now() + parent.clockOffsetMs;
    const context = trace.setSpan(ROOT_CONTEXT, parent.span);
    const span = this.#tracer.startSpan(name, { ...options, startTime: endTime - durationMs }, context);
    if (hasFailed) span.setStatus({ code: SpanStatusCode.ERROR });
    span.end(endTime);
  }
}
