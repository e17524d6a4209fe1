import { hrTimeToMilliseconds, W3CTraceContextPropagator } from '@opentelemetry/core';
import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from '@opentelemetry/sdk-trace';
import { getOperationAST, parse } from 'graphql';
import { expect, onTestFinished, test, vi } from 'vitest';
import { AttemptTally } from '../../../src/observability/attempt-tally.js';
import { OperationTracker } from '../../../src/graphql/operation-tracker.js';
import type { FinishedCall, FinishedWait } from '../../../src/observability/cluster-source.js';
import type { TraceContext } from '../../../src/observability/operation-observer.js';
import type { EndedAttempt } from '../../../src/observability/task-source.js';
import { traceOperations } from '../../../src/observability/tracing.js';

function trace(label = {}) {
  const exporter = new InMemorySpanExporter();
  const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
  const calls = new Set<(call: FinishedCall) => void>();
  const waits = new Set<(wait: FinishedWait) => void>();
  const { observer, attempts, stop } = traceOperations({
    tracer: provider.getTracer('test'),
    propagator: new W3CTraceContextPropagator(),
    source: {
      readBuckets: null,
      attach: (attach) =>
        attach(
          {
            onCall: (listener) => {
              calls.add(listener);
              return () => calls.delete(listener);
            },
            onWait: (listener) => {
              waits.add(listener);
              return () => waits.delete(listener);
            },
          },
          label,
        ),
    },
  });
  const begin = (traceContext: TraceContext | null = null) =>
    new OperationTracker({
      requestId: 'request-7',
      subject: 'alice',
      transport: 'http',
      traceContext,
      clock: { now: () => performance.now(), date: () => new Date() },
      observers: [observer],
    });
  const call = (fn: string) => {
    for (const listener of calls) listener({ node: 'a', fn, attempt: 1, durationMs: 1, failure: null });
  };
  const wait = () => {
    for (const listener of waits) listener({ target: 'leader', durationMs: 5, result: 'expired' });
  };
  return { begin, attempts, call, wait, stop, spans: () => exporter.getFinishedSpans(), calls, waits };
}

/** Runs an operation whose calls are made in a later event-loop iteration, as a resolver's are. */
async function run(tracker: OperationTracker, text: string, work: () => void): Promise<void> {
  tracker.definition = getOperationAST(parse(text)) ?? null;
  tracker.admit();
  await Promise.resolve();
  await new Promise(setImmediate);
  work();
  tracker.endWith([]);
}

test('calls and waits of concurrent operations belong to the trace of their own operation', async () => {
  const { begin, call, wait, spans } = trace();
  const both = [
    run(begin(), 'query One { __typename }', () => call('first')),
    run(begin(), 'query Two { __typename }', () => {
      wait();
      call('second');
    }),
  ];
  await Promise.all(both);
  const parentOf = (name: string) => {
    const parent = spans().find((span) => span.name === name)?.parentSpanContext?.spanId;
    return spans().find((span) => span.spanContext().spanId === parent)?.attributes['graphql.operation.name'];
  };
  expect([parentOf('first'), parentOf('second'), parentOf('wait for leader')]).toEqual(['One', 'Two', 'Two']);
  expect(spans().find(({ name }) => name === 'wait for leader')?.attributes).toMatchObject({
    'employee_gateway.result': 'expired',
  });
});

test('a call ends within its operation although the wall clock has jumped', async () => {
  const { begin, call, spans } = trace();
  await run(begin(), '{ __typename }', () => {
    const later = Date.now() + 60_000;
    const wallClock = vi.spyOn(Date, 'now').mockReturnValue(later);
    onTestFinished(() => wallClock.mockRestore());
    call('first');
  });
  const [callEnd, operationEnd] = spans().map(({ endTime }) => hrTimeToMilliseconds(endTime));
  expect(callEnd).toBeLessThanOrEqual(Number(operationEnd));
});

test.each([{}, { shard: 'b' }])('calls and waits name their shard, if any: %j', async (label) => {
  const { begin, call, wait, spans } = trace(label);
  await run(begin(), '{ __typename }', () => {
    wait();
    call('first');
  });
  const entries = spans().flatMap(({ attributes }) => Object.entries(attributes));
  const shards = entries.filter(([key]) => key === 'employee_gateway.shard').map(([, shard]) => shard);
  expect(shards).toEqual('shard' in label ? ['b', 'b'] : []);
});

test('an operation belongs to the trace in `traceparent`; without a valid one it starts a trace', () => {
  const { begin, spans } = trace();
  const traceId = '0af7651916cd43dd8448eb211c80319c';
  begin({ traceparent: `00-${traceId}-b7ad6b7169203331-01` }).endWith([]);
  begin({ traceparent: 'nonsense' }).endWith([]);
  begin().endWith([]);
  const [first, ...others] = spans();
  expect(first?.spanContext().traceId).toBe(traceId);
  expect(first?.parentSpanContext?.spanId).toBe('b7ad6b7169203331');
  for (const span of others) expect(span.parentSpanContext).toBeUndefined();
});

test('an operation with the sampled flag off is not traced', () => {
  const { begin, spans } = trace();
  begin({ traceparent: '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-00' }).endWith([]);
  expect(spans()).toEqual([]);
});

test('a span has type, name, request id and error codes, and no personal data', () => {
  const { begin, spans } = trace();
  const tracker = begin();
  tracker.text = 'mutation Rise { updateEmployee(input: {id: 1, salary: 987654}) { employee { id } } }';
  tracker.definition = getOperationAST(parse(tracker.text)) ?? null;
  tracker.admit();
  tracker.endWith(['FORBIDDEN', 'FORBIDDEN']);
  const [span] = spans();
  expect(span).toMatchObject({
    name: 'mutation',
    status: { code: 2 },
    attributes: {
      'graphql.operation.type': 'mutation',
      'graphql.operation.name': 'Rise',
      'employee_gateway.request_id': 'request-7',
      'employee_gateway.error_codes': ['FORBIDDEN'],
    },
  });
  expect(JSON.stringify(span?.attributes)).not.toContain('987654');
});

test('calls outside of operations are not traced, and stop() removes the listeners', () => {
  const { call, spans, stop, calls, waits } = trace();
  call('replicaset.status');
  expect(spans()).toEqual([]);
  stop();
  expect([calls.size, waits.size]).toEqual([0, 0]);
});

test('each attempt at a task has its own trace, with its calls and the code of its error', async () => {
  const { attempts, call, spans } = trace();
  async function runAttempt(name: string, result: EndedAttempt['result']): Promise<void> {
    const end = attempts.began({ name, id: 'a', attempt: 2 });
    await new Promise(setImmediate);
    call(`call of ${name}`);
    end({ durationMs: 1, result, tally: new AttemptTally() });
  }
  await Promise.all([
    runAttempt('mail', { outcome: 'retried', failure: { code: 'TIMEOUT' } }),
    runAttempt('audit', { outcome: 'succeeded' }),
  ]);

  const find = (name: string) => spans().find((span) => span.name === name);
  for (const name of ['mail', 'audit']) {
    expect(find(`task ${name}`)?.parentSpanContext).toBeUndefined();
    expect(find(`call of ${name}`)?.parentSpanContext).toEqual(find(`task ${name}`)?.spanContext());
  }
  expect(find('task mail')?.attributes).toMatchObject({
    'employee_gateway.task.attempt': 2,
    'employee_gateway.task.outcome': 'retried',
    'error.type': 'TIMEOUT',
  });
});

test('the span of a route has its name and its status', () => {
  const { begin, spans } = trace();
  const tracker = begin();
  tracker.route = { name: 'receivePayment', method: 'POST', status: 503 };
  tracker.end();
  const attributes = { 'http.request.method': 'POST', 'http.response.status_code': 503 };
  expect(spans()).toMatchObject([{ name: 'route receivePayment', attributes, status: { code: 2 } }]);
});
