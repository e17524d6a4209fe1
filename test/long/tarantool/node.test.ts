// @module-tag tarantool-2: both versions must pass these tests.
import { once } from 'node:events';
import { connect } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { systemClock } from '../../../src/base/clock.js';
import type { TarantoolNodeOptions } from '../../../src/tarantool/node.js';
import { ManualClock } from '../../support/fakes/manual-clock.js';
import { LeakDetector } from '../../support/node/leaks.js';
import { harnesses } from '../../support/node/node-harness.js';
import type { NodeHarness } from '../../support/node/node-harness.js';
import { NodeUnderTest } from '../../support/node/node-under-test.js';

const leaks = new LeakDetector();
const open: NodeUnderTest[] = [];

beforeEach(() => leaks.install());

afterEach(async () => {
  for (const { node } of open.splice(0)) node.stop();
  expect({ timers: leaks.uninstall(), sockets: await leaks.socketsLeft() }).toEqual({
    timers: 0,
    sockets: 0,
  });
});

function openNode(options: { port: number } & Partial<TarantoolNodeOptions>): NodeUnderTest {
  const opened = new NodeUnderTest(options);
  open.push(opened);
  return opened;
}

describe.each(harnesses)('a node that is $kind', ({ start }) => {
  let harness: NodeHarness;

  beforeAll(async () => {
    harness = await start();
  });

  afterAll(async () => {
    await harness.stop();
  });

  const ready = (options: Partial<TarantoolNodeOptions> = {}) =>
    openNode({ port: harness.port, ...options }).ready();

  describe('when it is connected', () => {
    test('reports the phases up to `ready`', async () => {
      const { phases } = await ready();
      expect(phases).toEqual([
        { phase: 'connecting', attempt: 1 },
        { phase: 'ready', epoch: 1 },
      ]);
    });

    test('replies to calls', async () => {
      const node = await ready();
      expect(await node.call('echo', ['hello'])).toEqual({ status: 'ok', values: ['hello'] });
    });

    test('gives each of many concurrent calls its own reply', async () => {
      const node = await ready();
      const numbers = Array.from({ length: 1000 }, (_, index) => index);
      const replies = await Promise.all(numbers.map((number) => node.call('echo', [number])));
      expect(replies.map((reply) => reply['values'])).toEqual(numbers.map((number) => [number]));
    });

    test('serves 200 workers that each read 1,000 rows repeatedly', async () => {
      const node = await ready();
      const work = async (): Promise<number> => {
        const first = await node.call('rows', [1000], 20_000);
        const second = await node.call('rows', [1000], 20_000);
        return [first, second].filter(({ rows }) => Array.isArray(rows) && rows.length === 1000).length;
      };
      const answered = await Promise.all(Array.from({ length: 200 }, work));
      expect(answered).toEqual(answered.map(() => 2));
    });

    test.each([
      [
        'integers of up to 32 bits',
        [0, 1, -1, 127, 128, -33, 65536, 2 ** 31 - 1, -(2 ** 31), 2 ** 31, 2 ** 32 - 1],
      ],
      [
        'integers of up to 53 bits',
        [2 ** 32, -(2 ** 31) - 1, Number.MAX_SAFE_INTEGER, Number.MIN_SAFE_INTEGER],
      ],
      ['fractions', [0.1, -1.5, 1e-300, 4294967296.5]],
      [
        'texts of every plane',
        ['', 'Zoë', '員工', 'a😀b', '\u{10ffff}', '😀'.repeat(20_000), 'x'.repeat(70_000)],
      ],
      ['booleans and nothing', [true, false, null]],
      ['arrays and maps', [[1, [2, []]], { name: 'Ann', after: { id: 2 ** 40, value: 0.5 } }]],
    ])('returns %s unchanged', async (_, values) => {
      const node = await ready();
      expect(await node.call('echo', values)).toEqual({ status: 'ok', values });
    });

    test('gets undefined as nil', async () => {
      const node = await ready();
      const reply = await node.call('echo', [undefined, 1]);
      expect(reply['values']).toEqual([null, 1]);
    });

    test('returns a rejection, which is final, and throws other failures', async () => {
      const node = await ready();
      const rejected = { status: 'rejected', code: 'EMPLOYEE_EXISTS', id: 7 };
      expect(await node.call('say', [rejected])).toEqual(rejected);
      const notApplied = { status: 'not_applied', code: 'TRY_AGAIN', message: 'Conflict' };
      await expect(node.call('say', [notApplied])).rejects.toMatchObject({
        name: 'NodeError',
        node: 'instance001',
        code: 'TRY_AGAIN',
        outcome: 'not-applied',
      });
      await expect(node.call('say', [42])).rejects.toMatchObject({ code: 'BAD_REPLY', outcome: 'unknown' });
    });
  });

  describe('when it rejects a call', () => {
    test.each([
      [7, 'READ_ONLY', 'not-applied'],
      [97, 'TRY_AGAIN', 'not-applied'],
      [116, 'NOT_READY', 'not-applied'],
      [216, 'QUORUM_UNCONFIRMED', 'unknown'],
      [32, 'NODE_FAILURE', 'unknown'],
    ])('error %i becomes %s with outcome %s', async (number, code, outcome) => {
      const node = await ready();
      const error = await node.call('refuse', [number]).catch((caught: unknown) => caught);
      expect(error).toMatchObject({ name: 'NodeError', code, outcome, node: 'instance001' });
      expect(error).toHaveProperty(
        'message',
        expect.stringMatching(new RegExp(`\\(Tarantool error ${number}\\)$`)),
      );
    });

    test.each(['secret', 'not_there', 'replicaset.status'])(
      'because %s is not there or not granted yet, says that it is not ready',
      async (fn) => {
        const node = await ready();
        await expect(node.call(fn)).rejects.toMatchObject({ code: 'NOT_READY', outcome: 'not-applied' });
      },
    );

    test('other calls are not affected', async () => {
      const node = await ready();
      const refused = expect(node.call('refuse', [7])).rejects.toMatchObject({ code: 'READ_ONLY' });
      expect(await node.call('echo', [1])).toEqual({ status: 'ok', values: [1] });
      await refused;
    });
  });

  describe('at the deadline of a call', () => {
    test('only that call fails, with an unknown outcome, and its late reply is dropped', async () => {
      const node = await ready();
      const before = systemClock.now();
      const long = node.call('nap', [0.7]);
      await expect(node.call('nap', [0.5], 30)).rejects.toMatchObject({
        code: 'TIMEOUT',
        outcome: 'unknown',
        // The time that was left when the call was sent.
        message: expect.stringMatching(/^No reply to nap within (?:[12]?\d|30) ms$/),
      });
      expect(systemClock.now() - before).toBeLessThan(400);
      expect(await node.call('echo', ['next'])).toEqual({ status: 'ok', values: ['next'] });
      expect(await long).toEqual({ status: 'ok', slept: 0.7 });
      expect(node.node.phase).toEqual({ phase: 'ready', epoch: 1 });
    });

    test('the connection stays open if the node is slow but alive', async () => {
      // With real timers, a busy machine can delay the reply to the ping beyond its timeout.
      vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
      try {
        const clock = new ManualClock();
        const socket = connect(harness.port, '127.0.0.1');
        const { node } = await ready({ clock, connectTimeoutMs: 50, openStream: () => socket });
        const pingReply = once(socket, 'data');
        const late = node.call('nap', [600], clock.now() + 20);
        clock.advance(20);
        vi.advanceTimersByTime(20);
        await expect(late).rejects.toMatchObject({ code: 'TIMEOUT' });

        await pingReply;
        vi.advanceTimersByTime(50);
        await setImmediate();
        expect(node.phase).toEqual({ phase: 'ready', epoch: 1 });
      } finally {
        vi.useRealTimers();
      }
    });

    test('a call whose deadline has passed is not sent', async () => {
      const node = await ready();
      await expect(node.call('echo', [], 0)).rejects.toMatchObject({
        code: 'TIMEOUT',
        outcome: 'not-applied',
      });
      await expect(node.call('echo', [], Number.NaN)).rejects.toMatchObject({ outcome: 'not-applied' });
    });
  });

  describe('when the login fails', () => {
    test('the other passwords are tried before a failure is reported', async () => {
      const node = openNode({
        port: harness.port,
        password: 'old',
        readPasswords: async () => ['old', 'wrong', 'secret'],
      });
      await node.ready();
      expect(node.phases.map(({ phase }) => phase)).not.toContain('waiting');
    });

    test.each([
      ['there is no such user', { user: 'absent' }],
      ['the password is wrong', { password: 'guess' }],
    ])('because %s, the reason is reported and the login retried', async (_, credentials) => {
      const node = openNode({ port: harness.port, ...credentials });
      node.node.start();
      const { reason } = await node.until('waiting');
      expect(reason).toMatchObject({ code: 'ACCESS_DENIED', outcome: 'not-applied' });
      expect(await node.until('connecting', 1)).toEqual({ phase: 'connecting', attempt: 2 });
      await expect(node.call('echo')).rejects.toMatchObject({
        code: 'NOT_CONNECTED',
        outcome: 'not-applied',
      });
    });
  });

  describe('after stop()', () => {
    test('calls in flight fail immediately with an unknown outcome, and later ones are not sent', async () => {
      const node = await ready();
      const calls = [node.call('nap', [5]), node.call('nap', [5])];
      const lost = calls.map((call) =>
        expect(call).rejects.toMatchObject({ code: 'CONNECTION_LOST', outcome: 'unknown' }),
      );
      node.node.stop();
      node.node.stop();
      await Promise.all(lost);
      expect(node.phases.at(-1)).toEqual({ phase: 'stopped' });
      expect(node.phases).toHaveLength(3);
      await expect(node.call('echo')).rejects.toMatchObject({
        code: 'NOT_CONNECTED',
        outcome: 'not-applied',
      });
    });

    test('it can be started again', async () => {
      const node = await ready();
      node.node.stop();
      node.node.start();
      expect(await node.until('ready', 3)).toEqual({ phase: 'ready', epoch: 2 });
      expect(await node.call('echo', [1])).toEqual({ status: 'ok', values: [1] });
    });

    test('while connecting, no connection is opened', async () => {
      const node = openNode({ port: harness.port });
      node.node.start();
      node.node.stop();
      // Long enough for a login.
      await (await ready()).call('echo');
      expect(node.phases).toEqual([{ phase: 'connecting', attempt: 1 }, { phase: 'stopped' }]);
    });
  });
});

describe.each(harnesses)('a node that is $kind and is killed or frozen', ({ start }) => {
  let harness: NodeHarness;

  beforeEach(async () => {
    harness = await start();
  });

  afterEach(async () => {
    await harness.stop();
  });

  const ready = (options: Partial<TarantoolNodeOptions> = {}) =>
    openNode({ port: harness.port, ...options }).ready();

  test('when it is killed, the phase changes first, then calls in flight fail immediately', async () => {
    const node = await ready({ connectTimeoutMs: 200 });
    const calls = Array.from({ length: 20 }, () =>
      node.call('nap', [20]).catch((error: unknown) => ({ error, phase: node.node.phase.phase })),
    );
    await node.call('echo');
    await harness.stop();
    for (const lost of await Promise.all(calls)) {
      expect(lost).toMatchObject({ error: { code: 'CONNECTION_LOST', outcome: 'unknown' } });
      expect(lost).not.toMatchObject({ phase: 'ready' });
    }
    const { reason } = await node.until('waiting');
    expect(reason).toMatchObject({ code: 'CONNECTION_LOST', node: 'instance001' });
    await expect(node.call('echo')).rejects.toMatchObject({ code: 'NOT_CONNECTED', outcome: 'not-applied' });
  });

  test('after a restart it is reconnected, immediately on wake()', async () => {
    const node = await ready({ backoff: { minMs: 60_000, maxMs: 60_000 } });
    await harness.stop();
    const { retryAt } = await node.until('waiting');
    expect(retryAt - systemClock.now()).toBeGreaterThan(50_000);
    harness = await start(harness.port);
    node.node.wake();
    node.node.wake();
    expect(await node.until('ready', 2)).toEqual({ phase: 'ready', epoch: 2 });
    expect(await node.call('echo', [1])).toEqual({ status: 'ok', values: [1] });
    expect(node.phases.map(({ phase }) => phase)).toEqual([
      'connecting',
      'ready',
      'waiting',
      'connecting',
      'ready',
    ]);
  });

  test('after a restart it is reconnected without wake()', async () => {
    const node = await ready();
    const { port } = harness;
    await harness.stop();
    await node.until('connecting', 3);
    harness = await start(port);
    expect(await node.until('ready', 3)).toEqual({ phase: 'ready', epoch: 2 });
  });

  test('when it is frozen, calls end at their deadlines and the connection is closed', async () => {
    const node = await ready({ connectTimeoutMs: 100 });
    // On a busy machine, the first attempt to connect can time out.
    const nextPhase = node.phases.length;
    harness.freeze();
    const before = systemClock.now();
    const calls = [node.call('echo', [], 50), node.call('echo', [], 80), node.call('echo', [], 60_000)];
    const codes = calls.map((call) => call.catch((error: unknown) => error));
    expect(await Promise.all(codes.slice(0, 2))).toMatchObject([{ code: 'TIMEOUT' }, { code: 'TIMEOUT' }]);
    expect(systemClock.now() - before).toBeLessThan(1000);
    expect(await codes[2]).toMatchObject({
      code: 'CONNECTION_LOST',
      outcome: 'unknown',
      message: 'No reply to a ping within 100 ms, with no reply to echo yet',
    });
    expect(systemClock.now() - before).toBeLessThan(2000);
    const { reason } = await node.until('waiting', nextPhase);
    expect(reason.message).toBe('No reply to a ping within 100 ms');
    // The kernel accepts the connection of a frozen process, but there is no greeting.
    expect((await node.until('waiting', nextPhase + 1)).reason.message).toBe('No login within 100 ms');
  });

  test('when it is frozen for less than the ping timeout, no call is lost', async () => {
    const node = await ready({ connectTimeoutMs: 5_000 });
    harness.freeze();
    const late = expect(node.call('echo', [], 30)).rejects.toMatchObject({
      code: 'TIMEOUT',
      outcome: 'unknown',
    });
    const patient = node.call('echo', ['patient']);
    await late;
    harness.thaw();
    expect(await patient).toEqual({ status: 'ok', values: ['patient'] });
    expect(node.node.phase).toEqual({ phase: 'ready', epoch: 1 });
  });

  test('when it is frozen, stop() closes the socket immediately', async () => {
    const node = await ready();
    harness.freeze();
    const call = expect(node.call('echo', [], 60_000)).rejects.toMatchObject({ code: 'CONNECTION_LOST' });
    node.node.stop();
    await call;
    expect(await leaks.socketsLeft(harness.openSockets)).toBe(harness.openSockets);
  });
});
