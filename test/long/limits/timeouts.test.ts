/* Limits of time, on a simulated clock or with a lower value. exemptions.ts points here. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { systemClock } from '../../../src/base/clock.js';
import { createApp } from '../../../src/http/app.js';
import { LiveQuery } from '../../../src/records/store/live/live-query.js';
import { createLiveScope } from '../../../src/records/store/live/live-scope.js';
import { Watcher } from '../../../src/records/store/watches/watcher.js';
import { startGateway } from '../../contract/http/gateway-under-test.js';
import { openSocket } from '../../contract/http/raw-socket.js';
import { spaces } from '../../support/spaces.js';

/** Node.js measures this time with a clock of its own. Resolves to the beginning of the response. */
async function sendSlowly(limitMs: number, body: string): Promise<string> {
  const app = createApp({
    clock: systemClock,
    logger: pino({ enabled: false }),
    methods: new Map(),
    graphqlPath: '/',
    maxRequestBytes: 100,
    keepAliveTimeoutMs: 600_000,
    isStopping: () => false,
    onRejection: () => {},
  });
  onTestFinished(() => app.close());
  app.post('/', () => 'served');
  expect(app.server.requestTimeout).toBe(60_000);
  Object.assign(app.server, {
    requestTimeout: limitMs,
    headersTimeout: limitMs,
    connectionsCheckingInterval: 20,
  });
  await app.listen({ host: '127.0.0.1', port: 0 });

  const socket = connect(Number(new URL(app.listeningOrigin).port), '127.0.0.1');
  socket.on('error', () => {});
  socket.write(
    `POST / HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: ${body.length}\r\n\r\n`,
  );
  const characters = body.split('');
  const timer = setInterval(() => socket.write(characters.shift() ?? ''), 200);
  const [response] = await once(socket, 'data');
  clearInterval(timer);
  socket.destroy();
  return String(response);
}

test('a request can take most of its time, and is ended after it although bytes still arrive', async () => {
  // 2 s and 20 s.
  const [below, above] = await Promise.all([10, 100].map((length) => sendSlowly(4_000, '{}'.padEnd(length))));
  expect(below).toMatch(/^HTTP\/1.1 200 /);
  expect(above).toMatch(/^HTTP\/1.1 408 [^]+not received in time/);
});

test('a socket can send `connection_init` just before its 3 s end', async () => {
  await using gateway = await startGateway();
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const late = await openSocket(gateway.socketUrl);
  const silent = await openSocket(gateway.socketUrl);
  vi.advanceTimersByTime(2_999);
  late.send({ type: 'connection_init' });
  expect(await late.next()).toMatchObject({ type: 'connection_ack' });
  vi.advanceTimersByTime(1);
  expect((await silent.closed).code).toBe(4408);
  vi.useRealTimers();
});

test.each([
  { changeEveryMs: 21, runEveryMs: 21 },
  { changeEveryMs: 1, runEveryMs: 20 },
])(
  'a live query with a change every $changeEveryMs ms runs every $runEveryMs ms',
  async ({ changeEveryMs, runEveryMs }) => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'], now: 0 });
    onTestFinished(() => void vi.useRealTimers());
    const clock = { now: () => Date.now(), date: () => new Date() };
    const reader = { read: vi.fn<() => never>() };
    const watcher = new Watcher({ reader, clock, attachSources: vi.fn<() => never>() });
    const startTimes: number[] = [];
    const query = new LiveQuery(
      createLiveScope({ reader, spaces, clock, watcher }, () => 0),
      {
        spaces: [],
        subject: 'ann',
        timeoutMs: 10_000,
        onRunStart: () => {},
        execute: async () => startTimes.push(clock.now()),
        onResult: () => ({ characters: 1, isChanged: true, hasTransientError: false }),
        onError: (error) => expect.unreachable(String(error)),
      },
    );
    onTestFinished(() => query.close());

    while (clock.now() < 100) {
      if (clock.now() % changeEveryMs === 0) query.refresh();
      // A round of the pacer takes several iterations of the event loop.
      for (let iteration = 0; iteration < 5; iteration++) await setImmediate();
      vi.advanceTimersByTime(1);
    }
    expect(startTimes).toEqual([0, 1, 2, 3, 4].map((run) => run * runEveryMs));
  },
);
