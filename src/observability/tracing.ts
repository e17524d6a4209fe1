import { AsyncLocalStorage } from 'node:async_hooks';
import {
  type Context,
  defaultTextMapGetter,
  diag,
  DiagLogLevel,
  ROOT_CONTEXT,
  type Span,
  SpanKind,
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
import { BasicTracerProvider, BatchSpanProcessor } from '@opentelemetry/sdk-trace-base';
import type { Logger } from 'pino';
import { withDeprecatedKeys } from '../base/deprecated-names.js';
import type {
  ClusterSource,
  FinishedCall,
  FinishedWait,
  ReplicaSetSource,
  ShardLabel,
} from './cluster-source.js';
import type { ObservedOperation, OperationObserver } from './operation-observer.js';

export interface Tracing {
  readonly operations: OperationObserver;
  /** Sends the remaining spans, for up to {@link flushTimeoutMs}. */
  stop(): Promise<void>;
}

export interface TracingOptions {
  /** The OTLP/HTTP endpoint of a collector. */
  readonly url: string;
  readonly logger: Logger;
  readonly source: ClusterSource<Pick<ReplicaSetSource, 'onCall' | 'onWait'>>;
}

/** Less than the time after which src/cli/serve.ts forces the exit: a collector can be silent. */
const flushTimeoutMs = 2_000;
const maxNameLength = 100;

/**
 * Starts to send spans. The packages read the other standard variables themselves (OTEL_SERVICE_NAME, OTEL_TRACES_SAMPLER,
 * OTEL_BSP_*, OTEL_EXPORTER_OTLP_*). They are optional dependencies, so this module is loaded only if tracing is on.
 */
export function startTracing({ url, logger, source }: TracingOptions): Tracing {
  logExportProblems(logger);
  const provider = new BasicTracerProvider({
    resource: defaultResource()
      .merge(resourceFromAttributes({ 'service.name': 'employee-gateway' }))
      .merge(detectResources({ detectors: [envDetector] })),
    spanProcessors: [new BatchSpanProcessor(new OTLPTraceExporter({ url }))],
  });
  const tracer = provider.getTracer('employee-gateway');
  const { observer, stop } = traceOperations({ tracer, propagator: new W3CTraceContextPropagator(), source });
  return {
    operations: observer,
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
 * Creates a span for each operation, with a child for each time that it waited for a node and for each call to a node. The
 * asynchronous context carries the parent, so the request path has no code for tracing. A call that several operations share
 * belongs to the trace of the first one.
 *
 * No attribute contains a document or variables: they can contain personal data.
 */
export function traceOperations({ tracer, propagator, source }: OperationTracesOptions): {
  readonly observer: OperationObserver;
  readonly stop: () => void;
} {
  const spans = new WeakMap<ObservedOperation, Span>();
  const current = new AsyncLocalStorage<Context>();

  /** Starts the span of something that has just finished; null if it belongs to no operation. */
  function startSpan(
    name: string,
    durationMs: number,
    options: Parameters<Tracer['startSpan']>[1],
  ): Span | null {
    const parent = current.getStore();
    if (parent === undefined) return null;
    return tracer.startSpan(name, { ...options, startTime: performance.now() - durationMs }, parent);
  }

  function traceCall({ node, fn, attempt, durationMs, failure }: FinishedCall, { shard }: ShardLabel): void {
    const span = startSpan(fn, durationMs, {
      kind: SpanKind.CLIENT,
      attributes: {
        'db.system.name': 'tarantool',
        'db.operation.name': fn,
        'employee_gateway.shard': shard,
        'employee_gateway.node': node,
        'employee_gateway.attempt': attempt,
        'employee_gateway.outcome': failure === null ? 'answered' : failure.outcome,
        ...(failure !== null && { 'error.type': failure.code }),
      },
    });
    if (failure !== null) span?.setStatus({ code: SpanStatusCode.ERROR });
    span?.end(performance.now());
  }

  function traceWait({ target, durationMs, result }: FinishedWait, { shard }: ShardLabel): void {
    startSpan(`wait for ${target}`, durationMs, {
      attributes: withDeprecatedKeys({
        'employee_gateway.shard': shard,
        'employee_gateway.target': target,
        'employee_gateway.result': result,
      }),
    })?.end(performance.now());
  }

  const stopCalls = source.attach((replicaSet, label) => replicaSet.onCall((call) => traceCall(call, label)));
  const stopWaits = source.attach((replicaSet, label) => replicaSet.onWait((wait) => traceWait(wait, label)));

  const observer: OperationObserver = {
    received(operation) {
      const carrier = operation.traceContext ?? {};
      const parent = propagator.extract(ROOT_CONTEXT, carrier, defaultTextMapGetter);
      const { startedAt, transport, requestId } = operation;
      const attributes = {
        'employee_gateway.transport': transport,
        'employee_gateway.request_id': requestId,
      };
      const options = { kind: SpanKind.SERVER, startTime: startedAt, attributes };
      spans.set(operation, tracer.startSpan('operation', options, parent));
    },
    started(operation) {
      const span = spans.get(operation);
      if (span !== undefined) current.enterWith(trace.setSpan(ROOT_CONTEXT, span));
    },
    completed(operation, { codes }) {
      const span = spans.get(operation);
      if (span === undefined) return;
      const { definition } = operation;
      if (definition !== null) {
        // Clients choose the names of operations, and collectors group spans by name.
        span.updateName(definition.operation);
        span.setAttribute('graphql.operation.type', definition.operation);
        if (definition.name !== undefined)
          span.setAttribute('graphql.operation.name', definition.name.value.slice(0, maxNameLength));
      }
      if (codes.length > 0) {
        span.setAttribute('employee_gateway.error_codes', [...new Set(codes)]);
        span.setStatus({ code: SpanStatusCode.ERROR });
      }
      span.end(performance.now());
    },
  };
  return {
    observer,
    stop: () => {
      stopCalls();
      stopWaits();
    },
  };
}
