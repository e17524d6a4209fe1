import { mkdtemp, readFile, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, test } from 'vitest';
import { readClusterConfig } from '../../../src/config/cluster-config.js';
import { createNodeDirectories } from '../../../src/node-setup/data-directory.js';
import { LocalNodes } from '../../../src/local/local-nodes.js';
import { buildNodeCommand } from '../../../src/node-setup/node-command.js';
import { findParentDeathWrapper } from '../../../src/local/parent-death-signal.js';
import type { TarantoolBinary } from '../../../src/node-setup/tarantool-binary.js';
import { packageRoot } from '../../../src/base/package-root.js';
import { GraphQLClient } from '../../../tools/testkit/graphql-client.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { Hosts } from '../../support/hosts/hosts.js';
import { Writers } from '../../support/load/writers.js';
import { needs } from '../../support/needs.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';
import { findTestTarantool } from '../../support/tarantool.js';

/*
 * deploy/config.yaml as it is, with passwords from the environment: three nodes and two gateways on five hosts, between which
 * every packet takes 5 to 20 ms, and one in a hundred is lost.
 */

const weather = { delayMs: 5, jitterMs: 15, lossPercent: 1 };
const configPath = `${packageRoot}deploy/config.yaml`;
const passwords = { ADMIN_PASSWORD: 'a', REPLICATOR_PASSWORD: 'r', GATEWAY_PASSWORD: 'g' };
const gatewayHosts = ['gateway1', 'gateway2'];

describe('On several hosts', needs('network namespaces'), () => {
  const releases: (() => Promise<unknown>)[] = [];
  afterAll(async () => {
    for (const release of releases.toReversed()) await release();
  });

  let directory = '';
  let engine: TarantoolBinary['engine'];
  let nodes: LocalNodes;
  let hosts: Hosts;
  let names: readonly string[] = [];
  let urls: readonly string[] = [];
  let client: GraphQLClient;

  async function startNodes(): Promise<void> {
    const tarantool = await findTestTarantool();
    ({ engine } = tarantool);
    directory = await mkdtemp(join(tmpdir(), 'hosts-'));
    releases.push(() => rm(directory, { recursive: true }));
    names = (await readClusterConfig(configPath)).nodes.map(({ name }) => name);
    hosts = await Hosts.create([...names, ...gatewayHosts], weather, tarantool.path);
    releases.push(() => hosts.stop());
    await createNodeDirectories(directory, names);
    const commands = names.map((name) => {
      const environment = { ...process.env, ...passwords };
      const command = buildNodeCommand(tarantool, { name, dataDir: directory, configPath }, environment);
      const [program = '', ...args] = hosts.on(name, [command.program, ...command.args]);
      return { ...command, program, args };
    });
    nodes = new LocalNodes(commands, await findParentDeathWrapper());
    releases.push(async () => {
      nodes.kill();
      await nodes.stop();
    });
    await nodes.start();
  }

  /** Restarts a node without its data, as Tarantool 2.6 does by itself if its data has diverged. */
  async function loseRows(name: string): Promise<void> {
    nodes.process(name)?.signal('SIGKILL');
    await nodes.process(name)?.exited;
    const files = (await readdir(join(directory, name))).filter((file) => /\.(snap|xlog)$/.test(file));
    for (const file of files) await rm(join(directory, name, file));
    await nodes.start([name]);
    await waitFor(`${name} has resynced`, isWell, { timeoutMs: 30_000 });
  }

  /** A test that fails prints the logs of the nodes. */
  afterEach(async ({ task }) => {
    if (task.result?.state !== 'fail') return;
    for (const name of names) {
      const log = await readFile(join(directory, name, 'node.log'), 'utf8');
      process.stderr.write(`--- ${name}\n${log.slice(-8_000)}\n`);
    }
  });

  beforeAll(async () => {
    await startNodes();
    urls = await Promise.all(gatewayHosts.map(startGateway));
    client = new GraphQLClient(urls[0] ?? '');
    await waitFor('there is a leader', leader, { timeoutMs: 30_000 });
  });

  /** Starts a gateway as behind a TLS proxy on its host. Resolves to its URL on this machine. */
  async function startGateway(host: string): Promise<string> {
    const gateway = await GatewayProcess.start(
      configPath,
      { TARANTOOL_PASSWORD: passwords.GATEWAY_PASSWORD },
      (command) => hosts.on(host, command),
    );
    releases.push(() => gateway.end('SIGKILL'));
    return hosts.forward(host, gateway.port);
  }

  async function ask(query: string): Promise<Record<string, unknown>> {
    const answer = await client.ask({ query });
    if (answer.kind !== 'data') throw new Error(JSON.stringify(answer));
    return Object(answer.data);
  }

  async function leader(): Promise<string | null> {
    const { topology } = await ask('{ topology { leader { name } } }');
    return Object(topology).leader?.name ?? null;
  }

  /** True if each node is reachable and replicates from every other node. */
  async function isWell(): Promise<boolean> {
    const { topology } = await ask(
      '{ topology { leader { name } nodes { reachable replication { upstream { status } } } } }',
    );
    const seen = Object(topology).nodes;
    const links: { upstream: { status: string } | null }[] = seen.flatMap(
      ({ replication }: { replication: [] }) => replication,
    );
    const answer = seen.every(({ reachable }: { reachable: boolean }) => reachable);
    return answer && links.length === 6 && links.every(({ upstream }) => upstream?.status === 'follow');
  }

  test("clients of both gateways write through the loss of the leader's host, and nothing is lost or doubled", async () => {
    const writers = urls.map((url, index) => new Writers(`Of gateway ${index + 1}`, [url]));
    const progress = () => Promise.all(writers.map((each) => each.waitForProgress()));
    await progress();
    const first = (await leader()) ?? '';
    await hosts.unplug(first);
    await waitFor('there is a new leader', async () => ![null, first].includes(await leader()));
    await progress();
    await hosts.plug(first);
    await waitFor('it follows again', isWell, { timeoutMs: 30_000 });
    if (engine === 'tarantool2') await loseRows(first);
    await progress();
    for (const each of writers) await each.stop();
    await waitFor('all nodes replicate', isWell);
    for (const each of writers) await each.expectAllThere(names, urls[0] ?? '');
  });
});
