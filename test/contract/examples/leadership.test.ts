import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { Client } from 'graphql-ws';
import { type LeadershipChange, watchLeadership } from '../../../examples/clients/leadership.js';
import { LinkProxy } from '../../../tools/testkit/network/link-proxy.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { createSocketClient } from '../../support/clients.js';
import { type GatewayUnderTest, startGateway } from '../http/gateway-under-test.js';

let gateway: GatewayUnderTest;
let link: LinkProxy;
let client: Client;
/** The changes that the client yielded, as `kind term leader`. */
let changes: string[];
let listening: Promise<void>;

const portOf = ({ url }: GatewayUnderTest) => Number(new URL(url).port);
const text = ({ kind, term, leader }: LeadershipChange) => `${kind} ${term} ${leader?.name ?? 'none'}`;

beforeEach(async () => {
  gateway = await startGateway();
  link = new LinkProxy({
    from: 'listener',
    to: 'gateway',
    port: 0,
    target: { host: '127.0.0.1', port: portOf(gateway) },
    carries: 'bytes',
  });
  await link.accept();
  client = createSocketClient(`ws://127.0.0.1:${link.port}/graphql`);
  changes = [];
  listening = listen(changes);
  await waitFor('the client has the current state', () => changes.length === 1);
});

afterEach(async () => {
  await client.dispose();
  await listening;
  link.stop();
  await gateway.stop();
});

async function listen(into: string[]): Promise<void> {
  for await (const change of watchLeadership(client)) into.push(text(change));
}

/** Runs `happens` while the connection is broken. Resolves when the client has subscribed again. */
async function whileCut(happens: () => Promise<void> | void): Promise<void> {
  link.refuse();
  await waitFor('the subscription has ended', () => gateway.replicaSet.listenerCount === 0);
  let refusals = 0;
  const leave = client.on('error', () => {
    refusals += 1;
  });
  await happens();
  await waitFor('a connection was refused', () => refusals > 0);
  leave();
  await link.accept();
  await waitFor('the client has subscribed again', () => gateway.replicaSet.listenerCount > 0);
}

/** Makes one more change and waits for it: every change before it was yielded by then, or never will be. */
async function markEnd(): Promise<void> {
  gateway.replicaSet.elect('instance003');
  const last = `ELECTED ${gateway.replicaSet.view.term} instance003`;
  await waitFor(`the client has ${last}`, () => changes.at(-1) === last);
}

async function restartGateway(settle: (replicaSet: GatewayUnderTest['replicaSet']) => void): Promise<void> {
  const port = portOf(gateway);
  await gateway.stop();
  gateway = await startGateway({ settings: { port } });
  settle(gateway.replicaSet);
}

describe('watchLeadership', () => {
  test('yields changes that were made while the connection was broken, once and in order', async () => {
    gateway.replicaSet.elect('instance002');
    await waitFor('the client has the first election', () => changes.length === 2);
    await whileCut(() => {
      gateway.replicaSet.loseLeader();
      gateway.replicaSet.elect('instance001');
      gateway.replicaSet.loseLeader();
    });
    await markEnd();
    expect(changes).toEqual([
      'CURRENT 1 instance001',
      'ELECTED 2 instance002',
      'LOST 2 none',
      'ELECTED 3 instance001',
      'LOST 3 none',
      'ELECTED 4 instance003',
    ]);
  });

  test('yields nothing after a reconnect without a change', async () => {
    await whileCut(() => undefined);
    await whileCut(() => undefined);
    await markEnd();
    expect(changes).toEqual(['CURRENT 1 instance001', 'ELECTED 2 instance003']);
  });

  test('yields a loss and a return of the same leader in one term', async () => {
    gateway.replicaSet.elect('instance002');
    await waitFor('the client has the first election', () => changes.length === 2);
    await whileCut(() => {
      gateway.replicaSet.loseLeader();
      gateway.replicaSet.observe({ term: 1 });
      gateway.replicaSet.elect('instance002');
    });
    await markEnd();
    expect(changes.slice(1)).toEqual([
      'ELECTED 2 instance002',
      'LOST 2 none',
      'ELECTED 2 instance002',
      'ELECTED 3 instance003',
    ]);
  });

  test('yields no change twice after a restart of the gateway, which counts from 1 again', async () => {
    gateway.replicaSet.elect('instance002');
    gateway.replicaSet.elect('instance001');
    await waitFor('the client has both elections', () => changes.length === 3);
    await whileCut(() =>
      restartGateway((replicaSet) => {
        replicaSet.observe({ term: 2 });
        replicaSet.elect('instance001');
        replicaSet.loseLeader();
        replicaSet.elect('instance002');
      }),
    );
    await markEnd();
    expect(changes).toEqual([
      'CURRENT 1 instance001',
      'ELECTED 2 instance002',
      'ELECTED 3 instance001',
      'LOST 3 none',
      'ELECTED 4 instance002',
      'ELECTED 5 instance003',
    ]);
  });

  test('yields the current state when it changed while no gateway was running', async () => {
    await whileCut(() =>
      restartGateway((replicaSet) => replicaSet.observe({ term: 7, leader: 'instance002' })),
    );
    await markEnd();
    expect(changes).toEqual(['CURRENT 1 instance001', 'CURRENT 7 instance002', 'ELECTED 8 instance003']);
  });

  test('ignores the older state of a gateway that is behind', async () => {
    gateway.replicaSet.observe({ term: 8 });
    gateway.replicaSet.elect('instance002');
    await waitFor('the client has the election', () => changes.length === 2);
    await whileCut(() => restartGateway((replicaSet) => replicaSet.observe({ term: 4 })));
    gateway.replicaSet.elect('instance001');
    gateway.replicaSet.observe({ term: 8 });
    gateway.replicaSet.elect('instance002');
    await markEnd();
    expect(changes).toEqual(['CURRENT 1 instance001', 'ELECTED 9 instance002', 'ELECTED 10 instance003']);
  });
});
