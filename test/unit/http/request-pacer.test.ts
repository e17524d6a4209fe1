import Fastify from 'fastify';
import { expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../../src/base/clock.js';
import { checkKeyAge } from '../../../src/graphql/client-retries.js';
import { buildOperationSource } from '../../../src/http/operation-request.js';
import { RequestPacer } from '../../../src/http/request-pacer.js';

test('a burst starts in several iterations of the event loop, without waiting for responses', async () => {
  const requestCount = 200;
  const app = Fastify();
  onTestFinished(() => app.close());
  const pacer = new RequestPacer({ clock: systemClock, requestTimeoutMs: 10_000 });
  const responders: (() => void)[] = [];
  const startedCounts = new Set<number>();
  app.get('/', { preHandler: pacer.pace }, (_request, reply) => {
    responders.push(() => void reply.send('done'));
    queueMicrotask(() => process.nextTick(() => startedCounts.add(responders.length)));
    if (responders.length === requestCount) for (const respond of responders) respond();
  });
  await app.ready();

  const responses = await Promise.all(Array.from({ length: requestCount }, () => app.inject('/')));
  expect(new Set(responses.map(({ body }) => body))).toEqual(new Set(['done']));
  expect([...startedCounts].slice(0, 3)).toEqual([32, 64, 96]);
});

test('a retry is refused if its key can expire because it has queued', async () => {
  const app = Fastify();
  onTestFinished(() => app.close());
  let now = 0;
  const retention = { requestTimeoutMs: 10_000 };
  const pacer = new RequestPacer({ clock: { ...systemClock, now: () => now }, ...retention });
  app.get('/', { preHandler: pacer.pace }, (request, reply) => {
    queueMicrotask(() => process.nextTick(() => (now += 100)));
    const { queuedMs = 0 } = buildOperationSource(request, 'http', new AbortController().signal);
    const error = checkKeyAge({ idempotencyKeyAgeMs: 59_000 }, retention, { queuedMs });
    void reply.send(error?.extensions['code'] ?? 'applied');
  });
  await app.ready();

  const responses = await Promise.all(Array.from({ length: 33 }, () => app.inject('/')));
  expect(responses.slice(-2).map(({ body }) => body)).toEqual(['applied', 'OUTCOME_UNKNOWN']);
});
