import { EventEmitter, once } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { type GatewayUnderTest, startGateway } from '../gateway-under-test.js';
import { openAcknowledged } from '../raw-socket.js';

/* The stop of a gateway, on each transport. The simple cases are in the tests of http, sockets and event streams. */

let gateway: GatewayUnderTest;
/** Calls to the cluster wait at it. */
let gate: EventEmitter;
beforeEach(async () => {
  gateway = await startGateway({ rows: [[1, 'John Doe', 'Manager', 5000]] });
  gate = new EventEmitter();
});
afterEach(() => gateway.stop());

function holdCalls(): void {
  gateway.replicaSet.beforeCall = async () => {
    await once(gate, 'release');
  };
}

const underWay = (calls: number) =>
  waitFor('the call is sent', () => gateway.replicaSet.calls.length === calls);
const noLongerListens = () =>
  waitFor('it accepts no connections', () =>
    fetch(`${gateway.url}/livez`).then(
      () => false,
      () => true,
    ),
  );
const query = '{ employee(id: 1) { name } }';
const john = { data: { employee: { name: 'John Doe' } } };
const subscribe = (id: string, text: string) => ({ id, type: 'subscribe', payload: { query: text } });

test('during the stop delay it is not ready, serves requests, and closes connections after the response', async () => {
  const slow = await startGateway({
    rows: [[1, 'John Doe', 'Manager', 5000]],
    settings: { stopDelayMs: 1_000 },
  });
  const statusOf = async (path: string) => (await fetch(slow.url + path)).status;
  // The delay lasts until the test ends it.
  const delay = vi.spyOn(timers, 'setTimeout').mockReturnValueOnce(once(gate, 'release'));
  syncBuiltinESMExports();
  onTestFinished(() => {
    delay.mockRestore();
    syncBuiltinESMExports();
    gate.emit('release');
  });
  const stopped = slow.stop();
  expect(delay.mock.calls).toEqual([[1_000]]);
  const answer = await slow.post(query);
  expect(answer.body).toEqual(john);
  expect(answer.headers.get('connection')).toBe('close');
  expect(await statusOf('/readyz')).toBe(503);
  expect(await statusOf('/readyz/accepting')).toBe(503);
  expect(await statusOf('/livez')).toBe(200);
  const socket = await openAcknowledged(slow.socketUrl);
  gate.emit('release');
  await stopped;
  expect((await socket.closed).code).toBe(1001);
});

test('a WebSocket closes after its operations in progress, and starts no more', async () => {
  holdCalls();
  const socket = await openAcknowledged(gateway.socketUrl);
  socket.send(subscribe('feed', 'subscription { leadershipChanged { kind } }'));
  expect(await socket.next()).toMatchObject({ id: 'feed', type: 'next' });
  socket.send(subscribe('first', query));
  await underWay(1);
  const stopped = gateway.stop();
  await noLongerListens();
  socket.send(subscribe('second', query));
  expect(await socket.next()).toMatchObject({
    id: 'second',
    type: 'error',
    payload: [{ extensions: { code: 'CLUSTER_UNAVAILABLE', retryable: true } }],
  });
  gate.emit('release');
  expect(await socket.next()).toMatchObject({ id: 'first', type: 'next', payload: john });
  expect(await socket.next()).toMatchObject({ id: 'first', type: 'complete' });
  expect(await socket.closed).toEqual({ code: 1001, reason: 'Going away' });
  await stopped;
  expect(gateway.replicaSet.calls).toHaveLength(1);
});
