import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { FailedKeys } from '../../../../src/base/fast-lane.js';
import { Throttle } from '../../../../src/replicaset/throttle.js';
import { createFailedKeys } from '../../../support/fakes/fake-failed-keys.js';

/* A resource that serves 20 requests a second, in simulated time. */

const serviceMs = 100;
const timeoutMs = 10_000;
const clock = { now: () => Date.now(), date: () => new Date() };
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

let throttle: Throttle;
let failedKeys: FailedKeys;
/** The requests that have passed the throttle, and wait elsewhere. */
let laterQueueLength: number;

beforeEach(() => {
  vi.useFakeTimers();
  laterQueueLength = 0;
  failedKeys = createFailedKeys();
  throttle = new Throttle({
    name: 'writes',
    clock,
    failedKeys,
    slots: 2,
    hasSpareCapacity: () => laterQueueLength === 0,
    countPassed: () => laterQueueLength,
  });
});
afterEach(() => {
  vi.useRealTimers();
});

/** Resolves to true if the request is served. */
async function attempt(key: string | null): Promise<boolean> {
  const result = await throttle.acquire({ key, deadlineAt: clock.now() + timeoutMs, signal: null });
  if (result !== 'acquired') return false;
  await sleep(serviceMs);
  throttle.release();
  return true;
}

/** Resolves to the latency of a request that is retried until it is served. */
async function arrive(delayMs: number): Promise<number> {
  await sleep(delayMs);
  const key = crypto.randomUUID();
  const startedAt = clock.now();
  while (!(await attempt(key))) await sleep(100);
  return clock.now() - startedAt;
}

const arriveEvery = (intervalMs: number, count: number) =>
  Promise.all(Array.from({ length: count }, (_, index) => arrive(index * intervalMs)));

test('ten seconds after a surge, new requests are fast again, although its clients still retry', async () => {
  const surge = arriveEvery(25, 400);
  const steady = arriveEvery(125, 320);
  await vi.runAllTimersAsync();
  expect(Math.max(...(await surge))).toBeGreaterThan(2 * timeoutMs);
  expect(Math.max(...(await steady).slice(160))).toBeLessThanOrEqual(2 * serviceMs);
  expect(throttle.usedSlots).toBe(0);
});

test('fifteen seconds after a surge that makes no request fail, new requests are fast again', async () => {
  const surge = arriveEvery(28, 270);
  const steady = arriveEvery(100, 300);
  await vi.runAllTimersAsync();
  expect(Math.max(...(await surge), ...(await steady))).toBeLessThan(timeoutMs + serviceMs);
  expect(Math.max(...(await steady).slice(225))).toBeLessThanOrEqual(2 * serviceMs);
});

test('the retry of a request that has failed on another gateway does not overtake', async () => {
  const backlog = arriveEvery(0, 100);
  await vi.advanceTimersByTimeAsync(0);
  void throttle.acquire({ key: null, deadlineAt: clock.now() + 1, signal: null });
  await vi.advanceTimersByTimeAsync(10);

  failedKeys.add('retry');
  const served: string[] = [];
  const attempts = ['retry', 'new'].map(async (key) => (await attempt(key)) && served.push(key));
  await vi.advanceTimersByTimeAsync(3 * serviceMs);
  expect(served).toEqual(['new']);
  await vi.runAllTimersAsync();
  await Promise.all([backlog, ...attempts]);
  expect(served).toEqual(['new', 'retry']);
});

test.each([
  { patienceMs: 500, hasGivenUp: false },
  { patienceMs: 2_000, hasGivenUp: true },
])(
  'a client that leaves after $patienceMs ms has given up: $hasGivenUp',
  async ({ patienceMs, hasGivenUp }) => {
    expect([throttle.tryAcquire(), throttle.tryAcquire()]).toEqual([true, true]);
    const client = new AbortController();
    void throttle.acquire({ key: 'left', deadlineAt: clock.now() + timeoutMs, signal: client.signal });
    await vi.advanceTimersByTimeAsync(patienceMs);
    client.abort();
    expect(await failedKeys.has('left')).toBe(hasGivenUp);
  },
);

test('new requests stay fast beside a backlog, although they leave it only a sixth of the capacity', async () => {
  const surge = arriveEvery(0, 210);
  const steady = arriveEvery(60, 360);
  await vi.runAllTimersAsync();
  await surge;
  expect(Math.max(...(await steady).slice(180))).toBeLessThanOrEqual(2 * serviceMs);
});

test('new requests keep overtaking while the head of the backlog is served in a later queue', async () => {
  laterQueueLength = 200;
  const serveLaterQueue = async () => {
    for (; laterQueueLength > 0; laterQueueLength--) await sleep(25);
  };
  void serveLaterQueue();
  const surge = arriveEvery(0, 70);
  const steady = arriveEvery(100, 100);
  await vi.runAllTimersAsync();
  await surge;
  expect(Math.max(...(await steady).slice(25))).toBeLessThanOrEqual(2 * serviceMs);
});

/** Runs clients that each wait for their response, for a minute. Resolves to the number of failures. */
async function runClients(count: number): Promise<number> {
  const endAt = clock.now() + 60_000;
  let failureCount = 0;
  async function runClient(): Promise<void> {
    while (clock.now() < endAt) {
      if (!(await attempt(null))) failureCount += 1;
    }
  }
  await Promise.all(Array.from({ length: count }, runClient));
  return failureCount;
}

test('nothing fails while the queue can serve all requests in order', async () => {
  const failureCount = runClients(195);
  await vi.runAllTimersAsync();
  expect(await failureCount).toBe(0);
});

test('after a failure, clients that leave no spare capacity do not starve each other', async () => {
  const failureCount = runClients(100);
  const impatient = throttle.acquire({ key: null, deadlineAt: clock.now() + 500, signal: null });
  await vi.runAllTimersAsync();
  expect([await impatient, await failureCount]).toEqual(['expired', 0]);
});

test('a cancelled request takes no slot, and leaves no timer', async () => {
  expect([throttle.tryAcquire(), throttle.tryAcquire(), throttle.tryAcquire()]).toEqual([true, true, false]);
  const client = new AbortController();
  const waiting = throttle.acquire({ key: null, deadlineAt: clock.now() + timeoutMs, signal: client.signal });
  client.abort();
  throttle.release(2);
  expect([await waiting, throttle.usedSlots, vi.getTimerCount()]).toEqual(['cancelled', 0, 0]);
});
