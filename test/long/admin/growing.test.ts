// @module-tag tarantool-2: there, our own code applies config.yaml and counts the quorum.
import { readFile, writeFile } from 'node:fs/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { GraphQLClient } from '../../../tools/testkit/graphql-client.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster } from '../../support/cluster.js';
import { Writers } from '../../support/load/writers.js';
import { operate } from '../../support/processes/commands.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';
import { waitForReplication } from '../../support/replication.js';

/* The procedure of docs/maintenance.md: from three nodes to five and back, while clients write. */

const cluster = useCluster();
let gateway: GatewayProcess;
let client: GraphQLClient;

beforeAll(async () => {
  gateway = await GatewayProcess.start(cluster().definition.path);
  client = new GraphQLClient(gateway.url);
});
afterAll(() => gateway?.end('SIGKILL'));

interface Topology {
  readonly quorum: number;
  readonly nodes: readonly { readonly name: string; readonly reachable: boolean }[];
}

async function topology(): Promise<Topology> {
  const answer = await client.ask({ query: '{ topology { quorum nodes { name reachable } } }' });
  return Object(answer).data.topology;
}

/** Adds a node to config.yaml, starts it, and reloads the file on the others. */
async function grow(name: string): Promise<void> {
  await cluster().addNodes([name]);
  await cluster().restart(name);
  const hasJoined = async () => (await cluster().status(name)).role === 'follower';
  await waitFor(`${name} has joined`, hasJoined, { timeoutMs: 60_000 });
  await operate(cluster(), 'release');
  await operate(cluster(), 'wait');
}

async function shrinkBy(name: string, by: 'name' | 'id'): Promise<void> {
  const id = Number(await cluster().evaluate(name, 'return box.info.id'));
  await cluster().kill(name, 'SIGTERM');
  await cluster().removeNodes([name]);
  expect(await operate(cluster(), `expel ${by === 'id' ? id : name}`)).toContain('Expelled');
  for (const other of cluster().names)
    expect(await cluster().evaluate(other, 'return box.space._cluster:count()')).toBe(cluster().names.length);
}

test('the gateway detects two added nodes without a restart, and no request fails', async () => {
  const writers = new Writers('While it grows', [gateway.url]);
  await writers.waitForProgress();
  for (const [name, quorum] of [
    ['instance004', 3],
    ['instance005', 3],
  ] as const) {
    await grow(name);
    const seen = await waitFor(`${name} is seen`, async () => {
      const now = await topology();
      return now.nodes.some((node) => node.name === name && node.reachable) ? now : null;
    });
    expect(seen).toMatchObject({ quorum, nodes: cluster().names.map((each) => ({ name: each })) });
    await writers.waitForProgress();
  }
  await writers.stop();
  await waitForReplication(cluster());
  await writers.expectAllThere(cluster().names, gateway.url);
});

test('the quorum is three of five: two nodes can die, including the leader', async () => {
  const writers = new Writers('When two are dead', [gateway.url]);
  await writers.waitForProgress();
  const leader = await cluster().waitForLeader();
  const [other = ''] = cluster().names.filter((name) => name !== leader);
  await Promise.all([leader, other].map((name) => cluster().kill(name)));
  await writers.waitForProgress();
  await cluster().restart(leader, other);
  await writers.waitForProgress();
  await writers.stop();
  await waitForReplication(cluster());
  await writers.expectAllThere(cluster().names, gateway.url);
});

test('after two nodes are removed, the quorum is two of three: the leader can die', async () => {
  const writers = new Writers('While it shrinks', [gateway.url]);
  await writers.waitForProgress();
  for (const left of [4, 3]) {
    const leader = await cluster().waitForLeader();
    await shrinkBy(cluster().names.find((name) => name !== leader) ?? '', left === 4 ? 'name' : 'id');
    gateway.signal('SIGHUP');
    await writers.waitForProgress();
    await waitFor(`${left} are seen`, async () => (await topology()).nodes.length === left);
  }
  expect(await topology()).toMatchObject({ quorum: 2 });
  const last = await cluster().waitForLeader();
  await cluster().kill(last);
  await writers.waitForProgress();
  await cluster().restart(last);
  await writers.stop();
  await waitForReplication(cluster());
  await writers.expectAllThere(cluster().names, gateway.url);
});

test('a dead leader is replaced by a node of another name, and no request fails', async () => {
  const writers = new Writers('While a node is replaced', [gateway.url]);
  const dead = await cluster().waitForLeader();
  await cluster().kill(dead);
  expect(await operate(cluster(), `expel ${dead}`, 1)).toContain(`config.yaml has ${dead}`);
  await cluster().removeNodes([dead]);
  await operate(cluster(), `expel ${dead}`);
  expect(await operate(cluster(), `expel ${dead}`)).toContain('nothing was changed');
  await grow('instance006');
  await operate(cluster(), 'transfer instance006');
  await writers.waitForProgress();
  await writers.stop();
  await waitForReplication(cluster());
  await writers.expectAllThere(cluster().names, gateway.url);
});

test('an invalid config.yaml is logged and changes nothing', async () => {
  const { path } = cluster().definition;
  const right = await readFile(path, 'utf8');
  await writeFile(path, `${right}\nlisten: *:3302\n`);
  gateway.signal('SIGHUP');
  await gateway.waitForOutput(/unknown alias.*The node list stays unchanged/);
  expect((await topology()).nodes).toHaveLength(3);
  await writeFile(path, right);
  gateway.signal('SIGHUP');
  await gateway.waitForOutput(/is valid again/);
});
