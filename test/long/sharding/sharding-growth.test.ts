import { afterAll, beforeAll, expect, test } from 'vitest';
import { ChangeSubscriber, loadList } from '../../../tools/testkit/change-subscriber.js';
import { checkChangesByRow, type List } from '../../../tools/testkit/check-changes.js';
import { GraphQLClient } from '../../../tools/testkit/graphql-client.js';
import {
  nodesOf,
  startShardNodes,
  waitForBalance,
  waitForShardLeader,
} from '../../../tools/testkit/sharded-nodes.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { commandFor, expectExit } from '../../support/backups.js';
import { useCluster } from '../../support/cluster.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';
import { waitForLinks } from '../../support/replication.js';
import { Clients, selection } from './sharding-clients.js';
import {
  bucketCount,
  fill,
  isFullSize,
  noWeight,
  patience,
  planKill,
  reload,
  secondShard,
  sharding,
  withBlocks,
} from './sharding-steps.js';

/* The steps of docs/sharding.md with its YAML, in order and under load. */

const [home, second] = ['replicaset001', 'replicaset002'];
const newNodes = ['instance004', 'instance005', 'instance006'];
const cluster = useCluster();
let gateways: GatewayProcess[] = [];
let list: List;
let clients: Clients;
let subscriber: ChangeSubscriber;

const release = () => expectExit(commandFor(cluster(), ['release']), 0);

beforeAll(async () => {
  await fill(cluster());
  gateways = await Promise.all([1, 2].map(() => GatewayProcess.start(cluster().definition.path)));
  const urls = gateways.map(({ url }) => url);
  list = await loadList(urls[0] ?? '', selection);
  subscriber = ChangeSubscriber.start(urls, selection, list.cursor);
  clients = new Clients(urls[0] ?? '', list.rows);
  await clients.start();
});
afterAll(async () => {
  await Promise.all([clients?.stop(), subscriber?.stop()]);
  await Promise.all(gateways.map((gateway) => gateway.end('SIGKILL')));
});

/** A test in which no client may see a failure or a wrong response. */
function step(name: string, run: () => Promise<void>): void {
  test(`no request fails while ${name}`, async () => {
    const startedAt = performance.now();
    await run();
    const seconds = Math.round((performance.now() - startedAt) / 1_000);
    await clients.waitForProgress();
    if (isFullSize) process.stdout.write(`${name}: ${seconds} s ${JSON.stringify(clients.takeFigures())}\n`);
    expect(clients.problems.splice(0).slice(0, 5)).toEqual([]);
    expect(subscriber.failure).toBeNull();
  });
}

/** Adds rows until one is on the shard. Resolves to its id. */
async function addRowOn(shard: string): Promise<string> {
  const leader = await waitForShardLeader(cluster(), shard);
  return waitFor(`a new row is on ${shard}`, async () => {
    const id = await clients.add();
    return (await cluster().evaluate(leader, 'return box.space.employees:get(tonumber64(...)) ~= nil', id))
      ? id
      : null;
  });
}

step('the nodes restart with sharding', async () => {
  await cluster().reconfigure(withBlocks({ ...sharding, roles_cfg: {} }));
  const leader = await cluster().waitForLeader();
  const followers = cluster().names.filter((name) => name !== leader);
  for (const name of [...followers, leader]) {
    const query = `mutation { transferLeadership(to: "${followers[0]}") { leader { name } } }`;
    if (name === leader)
      expect(await new GraphQLClient(clients.url).ask({ query })).toMatchObject({ kind: 'data' });
    await cluster().kill(name, 'SIGTERM');
    await startShardNodes(cluster(), [name]);
    await waitForLinks(cluster());
    await clients.waitForProgress();
  }
  await waitForBalance(cluster(), patience);
});

step('the gateways restart', async () => {
  for (const gateway of gateways.toReversed()) {
    await gateway.end('SIGTERM');
    await gateway.restart();
    clients.url = gateway.url;
    await clients.waitForProgress();
  }
});

step('the sharding key is released', async () => {
  await cluster().reconfigure(withBlocks(sharding));
  await release();
});

step('half of the buckets move, and the leaders of sender and receiver are killed', async () => {
  await cluster().addNodes(newNodes, withBlocks(sharding, secondShard));
  await startShardNodes(cluster(), newNodes);
  await waitForLinks(cluster());
  const sender = await planKill(cluster(), home, bucketCount / 8);
  const receiver = await planKill(cluster(), second, bucketCount / 3);
  await reload(cluster(), [...nodesOf(cluster(), home).filter((name) => name !== sender), sender]);
  for (const name of [sender, receiver]) {
    await waitFor(`${name} is killed`, () => cluster().process(name).hasExited(), patience);
    await clients.waitForProgress(5);
    await cluster().restart(name);
  }
  await waitForLinks(cluster());
  await waitForBalance(cluster(), patience);
  expect(cluster().deaths).toEqual([sender, receiver].map((name) => `${name} ended with SIGKILL`));
});

for (const [shard, other] of [
  [home, second],
  [second, home],
] as const) {
  step(`${shard} has no leader, and ${other} does not wait for one`, async () => {
    const id = await addRowOn(other);
    const leader = await waitForShardLeader(cluster(), shard);
    // Prevents the election until the other shard has answered.
    const [voter = ''] = nodesOf(cluster(), shard).filter((name) => name !== leader);
    await cluster().freeze(voter);
    await cluster().kill(leader);
    for (let count = 0; count < 10; count++) await clients.write('Update', { id }, `write on ${other}`);
    cluster().thaw(voter);
    await waitForShardLeader(cluster(), shard);
    await cluster().restart(leader);
    await waitForLinks(cluster());
  });
}

step('the second replica set is emptied', async () => {
  await cluster().reconfigure(withBlocks(sharding, secondShard, noWeight));
  await release();
  await waitForBalance(cluster(), patience);
});

test('every write is stored once, and the subscriber has it once and in the order of its row', async () => {
  await clients.stop();
  const { rows: finalRows } = await loadList(clients.url, selection);
  expect(finalRows).toEqual([...clients.rows.values()].toSorted((a, b) => Number(a.id) - Number(b.id)));
  const { changes } = subscriber;
  await waitFor('the subscriber has all writes', () => changes.length >= clients.writes.length);
  await subscriber.stop();
  expect(checkChangesByRow({ list: { ...list, isSnapshot: true }, changes, finalRows })).toEqual([]);
  expect(changes).toHaveLength(clients.writes.length);
  expect(clients.problems).toEqual([]);
});

step('the empty replica set is removed', async () => {
  await clients.start();
  for (const name of newNodes) await cluster().kill(name, 'SIGTERM');
  await clients.waitForProgress();
  await cluster().removeNodes(newNodes, withBlocks(sharding));
  await release();
  await waitForBalance(cluster(), patience);
});
