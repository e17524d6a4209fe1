import { pino } from 'pino';
import { Registry } from 'prom-client';
import { expect, onTestFinished, test, vi } from 'vitest';
import { allowAll } from '../../../src/auth/identity.js';
import { systemClock } from '../../../src/base/clock.js';
import { noteRefusal, noteWait } from '../../../src/base/queues.js';
import { addQueueMetrics } from '../../../src/observability/queue-metrics.js';
import { logRefusals } from '../../../src/observability/refusal-log.js';
import { startGateway } from '../http/gateway-under-test.js';

/** Starts a gateway on which each request needs a minute until its operation begins. */
async function startSlowGateway() {
  let skippedMs = 0;
  const durations: number[] = [];
  const gateway = await startGateway({
    clock: { ...systemClock, now: () => systemClock.now() + skippedMs },
    settings: { requestTimeoutMs: 2_000 },
    observer: { completed: (_operation, { durationMs }) => durations.push(durationMs) },
    authenticator: {
      identify(...args) {
        skippedMs += 60_000;
        return allowAll.identify(...args);
      },
    },
  });
  onTestFinished(() => gateway.stop());
  return { gateway, durations };
}

test('the time before an operation counts for its duration, but not for its deadline', async () => {
  const { gateway, durations } = await startSlowGateway();

  const { body } = await gateway.post('{ employees { totalCount } }');

  expect(body).toEqual({ data: { employees: { totalCount: expect.any(Number) } } });
  expect(durations).toHaveLength(1);
  expect(durations[0]).toBeGreaterThan(60_000);
});

test('a retry is refused if its key can expire because it has queued', async () => {
  const { gateway } = await startSlowGateway();
  const query = 'mutation { removeEmployee(input: { id: 1 }) { bookmark } }';

  const response = await fetch(`${gateway.url}/graphql`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ query, extensions: { idempotencyKey: 'key-1', idempotencyKeyAgeMs: 1 } }),
  });

  expect(await response.json()).toMatchObject({ errors: [{ extensions: { code: 'OUTCOME_UNKNOWN' } }] });
});

test('the metrics have the length, the waits and the refusals of a queue', async () => {
  const registry = new Registry();
  onTestFinished(addQueueMetrics(registry));
  const read = async () => (await registry.metrics()).replaceAll('employee_gateway_', '').split('\n');

  const noteEnds = [noteWait('writes'), noteWait('writes')];
  expect(await read()).toContain('queue_length{queue="writes"} 2');
  expect(await read()).toContain('queue_refusals_total{queue="writes"} 0');

  for (const noteEnd of noteEnds) noteEnd();
  noteRefusal('writes');
  expect(await read()).toContain('queue_length{queue="writes"} 0');
  expect(await read()).toContain('queue_wait_seconds_count{queue="writes"} 2');
  expect(await read()).toContain('queue_refusals_total{queue="writes"} 1');
});

test('the log has one line a second for each queue, and counts every refusal', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const lines: unknown[] = [];
  onTestFinished(logRefusals(pino({}, { write: (text) => lines.push(JSON.parse(text)) })));

  for (let count = 0; count < 610; count += 1) noteRefusal('cpu');
  noteRefusal('writes');
  vi.advanceTimersByTime(1_000);
  noteRefusal('cpu');
  vi.advanceTimersByTime(5_000);

  expect(lines).toMatchObject([
    { queue: 'cpu', refused: 610 },
    { queue: 'writes', refused: 1 },
    { queue: 'cpu', refused: 1 },
  ]);
});
