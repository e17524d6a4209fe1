import Fastify from 'fastify';
import { expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../../src/base/clock.js';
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
