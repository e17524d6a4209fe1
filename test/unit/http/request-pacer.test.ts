import Fastify from 'fastify';
import { expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../../src/base/clock.js';
import { checkKeyAge } from '../../../src/graphql/client-retries.js';
import { buildOperationSource } from '../../../src/http/operation-request.js';
import { RequestPacer } from '../../../src/http/request-pacer.js';
import { createFailedKeys } from '../../support/fakes/fake-failed-keys.js';

const failedKeys = createFailedKeys();
const shards = { all: [{ name: 'only', replicaSet: { pendingRequests: 0, failedKeys } }] };

test('a burst starts in several iterations of the event loop, without waiting for responses', async () => {
  const requestCount = 200;
  const app = Fastify();
  onTestFinished(() => app.close());
  const pacer = new RequestPacer({ clock: systemClock, requestTimeoutMs: 10_000, shards });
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
  const pacer = new RequestPacer({ clock: { ...systemClock, now: () => now }, shards, ...retention });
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

test('a backlog that is overtaken waits while the leader is busy, and then starts without a further request', async () => {
  const app = Fastify();
  onTestFinished(() => app.close());
  let now = 0;
  const replicaSet = { pendingRequests: 100, failedKeys };
  const clock = { ...systemClock, now: () => now };
  const pacer = new RequestPacer({
    clock,
    requestTimeoutMs: 60_000,
    shards: { all: [{ name: 'only', replicaSet }] },
  });
  const backlogCount = 1_000;
  let startedCount = 0;
  app.get('/', { preHandler: pacer.pace }, (_request, reply) => void reply.send(String(++startedCount)));
  await app.ready();
  const send = async () => app.inject('/');
  const backlog = Array.from({ length: backlogCount }, send);

  // The pacer samples its queue at two arrivals, and finds that the queue shrinks.
  await backlog[0];
  now += 1_000;
  backlog.push(send());
  await backlog[300];
  now += 1_000;
  const firstPosition = Number((await send()).body);
  const secondPosition = Number((await send()).body);
  expect(firstPosition).toBeLessThan(backlogCount);
  expect(secondPosition).toBe(firstPosition + 1);

  replicaSet.pendingRequests = 0;
  // A step of the clock counts as a long iteration, after which the backlog rests until the clock goes on.
  const ticking = setInterval(() => (now += 1), 1);
  onTestFinished(() => clearInterval(ticking));
  const responses = await Promise.all(backlog);
  expect(responses.filter(({ statusCode }) => statusCode !== 200)).toEqual([]);
});
