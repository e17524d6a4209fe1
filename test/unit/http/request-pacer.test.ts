import Fastify from 'fastify';
import type { GraphQLError } from 'graphql';
import { expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../../src/base/clock.js';
import { getQueueLength, observeQueues } from '../../../src/base/queues.js';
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

test('a small request does not wait until a burst of large bodies is parsed', async () => {
  const app = Fastify();
  onTestFinished(() => app.close());
  const pacer = new RequestPacer({ clock: systemClock, requestTimeoutMs: 10_000, shards });
  let servedCount = 0;
  app.post('/', { onRequest: pacer.paceLargeBody, preHandler: pacer.pace }, () => String(servedCount++));
  await app.ready();
  const send = async (text: string) => app.inject({ method: 'POST', url: '/', payload: { text } });

  const burst = Array.from({ length: 30 }, () => send('x'.repeat(300_000)));
  const small = await send('x');
  await Promise.all(burst);
  expect(Number(small.body)).toBeLessThan(5);
  expect(servedCount).toBe(31);
});

test.each([
  ['long texts', { text: 'x'.repeat(500_000) }],
  ['many small objects', Array.from({ length: 16_000 }, () => ({}))],
])('waiting requests with %s take at most a quarter of the heap', async (_, payload) => {
  const app = Fastify();
  onTestFinished(() => app.close());
  const pacer = new RequestPacer({
    clock: systemClock,
    requestTimeoutMs: 10_000,
    shards,
    heapLimitBytes: 14e6,
  });
  const requestCount = 40;
  const arrivals: (() => void)[] = [];
  app.addHook('preValidation', (_request, _reply, done) => {
    arrivals.push(done);
    if (arrivals.length === requestCount) for (const proceed of arrivals.splice(0)) proceed();
  });
  app.setErrorHandler((error: GraphQLError, _request, reply) => reply.send(error.extensions['queue']));
  app.post('/', { preHandler: pacer.pace }, () => 'served');
  await app.ready();
  const events: string[] = [];
  onTestFinished(
    observeQueues({
      waited: (queue) => events.push(`waited in ${queue}`),
      refused: (queue) => events.push(`refused by ${queue}`),
    }),
  );
  const send = async () => (await app.inject({ method: 'POST', url: '/', payload })).body;

  // 32 requests start at once, and each other one takes about 1 MB. The second burst shows that the first has freed its bytes.
  for (let burst = 1; burst <= 2; burst += 1) {
    const bodies = await Promise.all(Array.from({ length: requestCount }, send));
    expect(bodies.filter((body) => body !== 'served')).toEqual(Array(5).fill('cpu'));
    expect(events.splice(0)).toEqual([...Array(5).fill('refused by cpu'), ...Array(3).fill('waited in cpu')]);
    expect(getQueueLength('cpu')).toBe(0);
  }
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
