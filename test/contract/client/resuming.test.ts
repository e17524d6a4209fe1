import { createClient } from 'graphql-ws';
import { expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import { createSocketOptions } from '../../../src/client/client.js';
import { withoutPermissions } from '../../support/fakes/identities.js';
import { startGateway } from '../http/gateway-under-test.js';

const poll = <Value>(read: () => Value) => expect.poll(read, { timeout: 10_000 });
const toEvent = (id: number) => ({ data: { employeeChanged: { id: String(id) } } });

/** Starts a subscription that has no `after`, and selects no `cursor`. */
async function subscribe() {
  const gateway = await startGateway({ authenticator: withoutPermissions() });
  const socket = createClient({
    ...createSocketOptions({ url: gateway.socketUrl }),
    webSocketImpl: WebSocket,
  });
  onTestFinished(async () => {
    await socket.dispose();
    await gateway.stop();
  });

  const reports: unknown[] = [];
  socket.on('message', (message) => {
    if ('id' in message && message.id === 'ignored') reports.push(message);
  });
  const received: unknown[] = [];
  const receive = (value: unknown) => void received.push(value);
  const query = 'subscription { employeeChanged(filter: { salary: { eq: 1 } }) { id } }';
  socket.subscribe({ query }, { next: receive, error: receive, complete() {} });
  await poll(() => reports).toHaveLength(1);

  const { log } = gateway.replicaSet.records.space('employees');
  const add = (id: number, salary = 1) => log.append(null, [id, 'Ann', 'Worker', salary]);
  return { socket, log, add, received, reports };
}

test('a subscription misses and repeats nothing if it reconnects before and after its first event', async () => {
  const { socket, add, received } = await subscribe();
  socket.terminate();
  add(7);
  await poll(() => received).toEqual([toEvent(7)]);
  socket.terminate();
  add(8);
  await poll(() => received).toEqual([7, 8].map(toEvent));
});

test('a quiet subscription resumes although the log has dropped its start', async () => {
  const { socket, log, add, received, reports } = await subscribe();
  for (const id of [5, 6]) add(id, 2);
  await poll(() => reports).toHaveLength(2);
  log.entries = log.entries.slice(-1);
  socket.terminate();
  add(7);
  await poll(() => received).toEqual([toEvent(7)]);
});
