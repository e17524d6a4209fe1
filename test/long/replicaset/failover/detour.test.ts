import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../../../src/base/clock.js';
import { readConfiguration } from '../../../../src/config/configuration.js';
import { createGateway } from '../../../../src/gateway.js';
import type { ReplicaSetObserver } from '../../../../src/replicaset/replica-set.js';
import type { NodeView } from '../../../../src/replicaset/view.js';
import { getFirstShard } from '../../../../src/shards/shards.js';
import { TarantoolNode, type NodePhase } from '../../../../src/tarantool/node.js';
import { Tunnel } from '../../../../src/tarantool/tunnel.js';
import { ChangeSubscriber, loadList } from '../../../../tools/testkit/change-subscriber.js';
import { GraphQLClient } from '../../../../tools/testkit/graphql-client.js';
import { sectionOf, type Adjust } from '../../../../tools/testkit/private-config.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { useCluster } from '../../../support/cluster.js';
import { Writers } from '../../../support/load/writers.js';
import { needs } from '../../../support/needs.js';
import { waitForLinks } from '../../../support/replication.js';
import { openLive, patience } from '../../changes/live-queries.js';

/* The gateway cannot reach the leader, but the other nodes can. Each test starts its own gateway. */

const adjust: Adjust = (config) => {
  // Heartbeats pass the proxies in this process, which also runs the gateway: a busy moment must not start an election.
  sectionOf(config, 'replication')['timeout'] = 1;
  const fields = [
    { name: 'id', type: 'unsigned' },
    { name: 'text', type: 'string', max: 300_000 },
  ];
  sectionOf(config, 'roles_cfg', 'roles.records', 'spaces')['notes'] = { fields };
};
const cluster = useCluster({ links: 'proxied', adjust });
let leader: string;

beforeEach(async () => {
  await cluster().restart(...cluster().names.filter((name) => !cluster().running.includes(name)));
  await waitForLinks(cluster());
  leader = await cluster().waitForLeader();
});
afterEach(() => cluster().links.healAll());

async function startGateway(settings: Readonly<Record<string, string>> = {}) {
  const environment = { PORT: '0', CLUSTER_CONFIG: cluster().gatewayDefinition.path, ...settings };
  const gateway = await createGateway(await readConfiguration(environment), pino({ level: 'silent' }));
  const { url } = await gateway.start();
  const client = new GraphQLClient(url);
  onTestFinished(async () => {
    await client.stop();
    await gateway.stop();
  });
  const { replicaSet } = getFirstShard(gateway.shards);
  const relay = () => replicaSet.view.nodes.find(({ name }) => name === replicaSet.view.leader)?.via;
  return {
    url,
    replicaSet,
    ask: async (query: string, variables: Record<string, unknown> = {}) => {
      const result = await client.ask({ query, variables });
      if (result.kind !== 'data') throw new Error(JSON.stringify(result));
      return result.data;
    },
    /** Resolves to the name of the relay. */
    waitForDetour: ({ not = '' } = {}) =>
      waitFor('the gateway uses a detour', () => (relay() === not ? null : (relay() ?? null))),
    waitForDirectRoute: () =>
      waitFor('the gateway reaches a leader directly', () => replicaSet.view.leader !== null && !relay()),
  };
}

/** Runs `story` while clients write. No write may fail, get lost or be applied twice. */
async function whileWriting(
  { url, replicaSet }: { url: string; replicaSet: ReplicaSetObserver },
  story: (writers: Writers) => Promise<void>,
): Promise<Writers> {
  const writers = new Writers(expect.getState().currentTestName?.slice(-80) ?? '', [url]);
  try {
    await writers.waitForProgress();
    await story(writers);
    await writers.waitForProgress();
  } finally {
    await writers.stop();
  }
  cluster().links.healAll();
  const { running } = cluster();
  const isReached = ({ name, reach }: NodeView) => reach === 'reachable' || !running.includes(name);
  await waitFor('the gateway reaches all nodes', () => replicaSet.view.nodes.every(isReached));
  await writers.expectAllThere(running, url);
  return writers;
}

const hideLeader = () => cluster().links.partition('gateway', leader);

test('writes, changes and live queries go through a follower, and return to the direct route', async () => {
  const { url, replicaSet, waitForDetour, waitForDirectRoute } = await startGateway();
  const selection = { one: 'employee', fields: 'id name' };
  const list = await loadList(url, selection);
  const subscriber = ChangeSubscriber.start([url], selection, list.cursor);
  onTestFinished(() => subscriber.stop());
  const live = openLive<{ employees: { totalCount: number } }>({ url }, 'employees { totalCount }');
  const liveCount = () => live.events.at(-1)?.data.employees.totalCount;
  const { term } = replicaSet.view;
  let relay = '';

  const writers = await whileWriting({ url, replicaSet }, async (running) => {
    await hideLeader();
    relay = await waitForDetour();
    await running.waitForProgress();
    const { acknowledged } = running;
    await expect.poll(() => subscriber.changes.length, patience).toBeGreaterThanOrEqual(acknowledged);
    await expect.poll(liveCount, patience).toBeGreaterThanOrEqual(list.rows.length + acknowledged);
    expect(replicaSet.cutOffSince).toBeNull();
    cluster().links.healAll();
    await waitForDirectRoute();
  });

  await live.expectLast({ employees: { totalCount: list.rows.length + writers.acknowledged } });
  await expect.poll(() => subscriber.changes.length, patience).toBe(writers.acknowledged);
  expect(new Set(subscriber.changes.map(({ id }) => id)).size).toBe(writers.acknowledged);
  expect(replicaSet.history).toContainEqual(expect.objectContaining({ kind: 'ELECTED', term, via: relay }));
  expect(replicaSet.history.at(-1)).toMatchObject({ kind: 'ELECTED', term, leader, previousLeader: leader });
  expect(replicaSet.history.at(-1)?.via).toBeUndefined();
});

test(
  'a gateway that starts while it is cut off serves large requests and replies, and each consistency',
  needs('Tarantool 3'),
  async () => {
    await hideLeader();
    const { url, ask } = await startGateway();
    const text = 'aä€😀'.repeat(60_000);
    const add = 'mutation ($id: ID, $text: String!) { addNote(input: {id: $id, text: $text}) { bookmark } }';
    const ids = ['1', '2', '3', '4', '5', '6'];
    const added = await Promise.all(ids.map((id) => ask(add, { id, text: id + text })));
    const expected = { notes: { nodes: ids.map((id) => ({ text: id + text })) } };
    const list = 'query ($read: ReadOptions) { notes(read: $read) { nodes { text } } }';
    expect(await ask(list)).toEqual(expected);
    expect(await ask(list, { read: { consistency: 'LINEARIZABLE' } })).toEqual(expected);
    const read = { consistency: 'REPLICA', bookmark: Object(added[0]).addNote.bookmark };
    const one = await ask('query ($read: ReadOptions) { note(id: 1, read: $read) { id } }', { read });
    expect(one).toEqual({ note: { id: '1' } });

    const rows = Array.from({ length: 1_000 }, (_, index) => `${'imported '.repeat(100)}${index}`);
    const headers = { 'content-type': 'text/csv' };
    const body = ['text', ...rows].join('\n');
    const imported = await fetch(`${url}/import/notes.csv`, { method: 'POST', headers, body });
    expect(imported.status, await imported.text()).toBe(200);
    expect(await ask('{ notes { totalCount } }')).toEqual({ notes: { totalCount: 1_006 } });
  },
);

describe('no write fails', needs('Tarantool 3'), () => {
  test.each([
    ['only requests are lost', () => cluster().links.partitionOneWay('gateway', leader)],
    ['only replies are lost', () => cluster().links.partitionOneWay(leader, 'gateway')],
    ['connections are refused', async () => cluster().links.get('gateway', leader).refuse()],
  ])('if %s', async (_, cut) => {
    const { url, replicaSet, waitForDetour } = await startGateway();
    await whileWriting({ url, replicaSet }, async (writers) => {
      await cut();
      await waitForDetour();
      await writers.waitForProgress();
      await cluster().links.acceptTo(leader);
    });
  });

  test.each([
    ['is killed', (relay: string) => cluster().kill(relay)],
    ['is cut off, too', (relay: string) => cluster().links.partition('gateway', relay)],
  ])('if the relay %s', async (_, fail) => {
    const { url, replicaSet, waitForDetour } = await startGateway();
    await whileWriting({ url, replicaSet }, async (writers) => {
      await hideLeader();
      const relay = await waitForDetour();
      await fail(relay);
      await waitForDetour({ not: relay });
      await writers.waitForProgress();
    });
  });

  test('if leadership is transferred to the relay', async () => {
    const { url, replicaSet, waitForDetour } = await startGateway();
    await whileWriting({ url, replicaSet }, async () => {
      await hideLeader();
      const relay = await waitForDetour();
      await replicaSet.transferLeadership(relay, { deadlineAt: performance.now() + 10_000 });
      const hidden = () => replicaSet.view.nodes.find(({ name }) => name === leader);
      await expect.poll(hidden, patience).toMatchObject({ reach: 'unreachable', via: undefined });
    });
  });

  test('if the hidden leader is killed', async () => {
    const { url, replicaSet, waitForDetour, waitForDirectRoute } = await startGateway();
    await whileWriting({ url, replicaSet }, async () => {
      await hideLeader();
      await waitForDetour();
      await cluster().kill(leader);
      await waitForDirectRoute();
    });
  });

  test('if a hidden node becomes the leader', async () => {
    const { url, replicaSet, waitForDetour } = await startGateway();
    const hidden = cluster().names.find((name) => name !== leader) ?? '';
    await cluster().links.partition('gateway', hidden);
    await whileWriting({ url, replicaSet }, async () => {
      await cluster().call(leader, 'replicaset.transfer_leadership', {
        op: 'transfer_leadership',
        to: hidden,
        timeout: 4,
      });
      await waitForDetour();
      expect(replicaSet.view.leader).toBe(hidden);
    });
  });

  test('if the password of the gateway has changed since its start', async () => {
    const passwordFile = join(cluster().directory, 'password');
    await writeFile(passwordFile, 'gateway\n', { mode: 0o600 });
    const { url, replicaSet, waitForDetour } = await startGateway({ TARANTOOL_PASSWORD_FILE: passwordFile });
    const setPassword = (text: string) =>
      cluster().evaluate(leader, `box.schema.user.passwd('gateway', ...)`, text);
    onTestFinished(async () => void (await setPassword('gateway')));
    await whileWriting({ url, replicaSet }, async (writers) => {
      await writeFile(passwordFile, 'second\n');
      await setPassword('second');
      await hideLeader();
      await waitForDetour();
      await writers.waitForProgress();
    });
  });
});

const connectToFollower = async () => {
  const connection = await cluster().connect(cluster().names.find((name) => name !== leader) ?? '');
  onTestFinished(() => connection.stop());
  const send = (request: object) =>
    connection.call('replicaset.status', [{ op: 'tunnel', ...request }], performance.now() + 10_000);
  return { connection, send };
};

describe('a tunnel', () => {
  test('has no login: the far end sees a guest', async () => {
    const { connection } = await connectToFollower();
    const relay = cluster().definition.nodes.find(({ name }) => name === connection.name);
    if (relay === undefined) throw new Error('No follower');
    const common = { ...relay, clock: systemClock, random: Math.random };
    const connect = (onPhase: (phase: NodePhase) => void) =>
      new TarantoolNode({ ...common, user: 'admin', password: 'admin', onPhase });
    const openStream = () => Tunnel.open({ to: leader, clock: systemClock, connect });
    const guest = new TarantoolNode({ ...common, name: leader, user: 'guest', password: '', openStream });
    guest.start();
    onTestFinished(() => guest.stop());
    await waitFor('the tunnel is open', () => guest.phase.phase === 'ready');
    await expect(
      guest.call('records.pages', [{ op: 'read', reads: [] }], performance.now() + 10_000),
    ).rejects.toThrow("denied for user 'guest'");
  });

  test('leads only to another member, and refuses what could reorder or pile up bytes', async () => {
    const { connection, send } = await connectToFollower();
    const refusal = async (request: object) => (await send(request))['message'];
    const port = cluster().definition.nodes.find(({ name }) => name === leader)?.port;
    for (const to of [connection.name, `127.0.0.1:${port}`, 7, undefined])
      expect(await refusal({ action: 'open', to })).toContain('must be the name of another member');
    expect(await refusal({ action: 'read' })).toBe('The tunnel is closed');
    expect(await refusal({})).toContain('`action` must be');

    expect(await send({ action: 'open', to: leader })).toEqual({ status: 'ok' });
    expect(await refusal({ action: 'open', to: leader })).toBe('This connection already has a tunnel');
    for (const bytes of [7, 'A'.repeat(400_000)])
      expect(await refusal({ action: 'write', bytes })).toContain('at most 262144 bytes');
    expect(atob(String((await send({ action: 'read' }))['bytes']))).toMatch(/^Tarantool /);
    void send({ action: 'read' }).catch(() => undefined);
    expect(await refusal({ action: 'read' })).toBe('The last read has not finished');

    const other = await connectToFollower();
    expect(await other.send({ action: 'read' })).toMatchObject({ message: 'The tunnel is closed' });
  });

  test('is one of at most 200, and ends with its connection', async () => {
    const clients = await Promise.all(Array.from({ length: 201 }, connectToFollower));
    const relay = clients[0]?.connection.name ?? '';
    const link = cluster().links.get(relay, leader);
    const countTunnels = `
      local count = 0
      for _, each in pairs(require('fiber').info({backtrace = false})) do
          if each.name == 'tunnel' then count = count + 1 end
      end
      return count`;
    await expect.poll(() => cluster().evaluate(relay, countTunnels), patience).toBe(0);
    const messages = [];
    for (const { send } of clients) messages.push((await send({ action: 'open', to: leader }))['message']);
    expect(messages.filter((message) => message !== undefined)).toEqual([
      'This node already has 200 tunnels',
    ]);

    for (const { connection } of clients) connection.stop();
    // The other connections are those of replication and of the election.
    await expect.poll(() => link.connections, patience).toBeLessThan(10);
  });
});
