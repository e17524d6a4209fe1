import Fastify from 'fastify';
import { expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../../src/base/clock.js';
import { RequestPacer } from '../../../src/http/request-pacer.js';
import { createFailedKeys } from '../../support/fakes/fake-failed-keys.js';

const backlogCount = 600;

/** Resolves to true if a request with these headers starts before the end of a backlog that new requests overtake. */
async function overtakes(headers: Readonly<Record<string, string>>): Promise<boolean> {
  const app = Fastify();
  onTestFinished(() => app.close());
  let now = 0;
  const failedKeys = createFailedKeys();
  failedKeys.add('failed');
  const pacer = new RequestPacer({
    clock: { ...systemClock, now: () => now },
    requestTimeoutMs: 60_000,
    shards: { all: [{ name: 'only', replicaSet: { pendingRequests: 0, failedKeys } }] },
  });
  let startedCount = 0;
  app.get('/', { preHandler: pacer.pace }, (_request, reply) => void reply.send(String(++startedCount)));
  await app.ready();
  const send = async () => app.inject('/');
  const backlog = Array.from({ length: backlogCount }, send);

  // The pacer samples its queue at two arrivals, and finds that the queue shrinks.
  await backlog[0];
  now += 1_000;
  backlog.push(send());
  await backlog[200];
  now += 1_000;
  // An overtaken backlog rests until the clock goes on.
  const ticking = setInterval(() => (now += 1), 1);
  onTestFinished(() => clearInterval(ticking));
  const { body: position } = await app.inject({ url: '/', headers });
  await Promise.all(backlog);
  return Number(position) < backlogCount;
}

test.each([{ 'retry-attempt': '1' }, { 'idempotency-key': 'failed' }])(
  'a retry with %j does not overtake the backlog',
  async (headers) => {
    expect(await overtakes(headers)).toBe(false);
  },
);

test.each([{}, { 'retry-attempt': '0' }, { 'retry-attempt': 'no' }])(
  'a request with %j overtakes the backlog',
  async (headers) => {
    expect(await overtakes(headers)).toBe(true);
  },
);
