// @module-tag tarantool-2: a reader has either version.
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { packageRoot } from '../../../src/base/package-root.js';
import { type ConfigMap, mergeScopes } from '../../../src/config/scopes.js';
import { bundledProgram } from '../../../tools/testkit/bundled-program.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { createSocketClient } from '../../support/clients.js';
import { TestCluster } from '../../support/cluster.js';
import { findCodeBlocks } from '../../support/guides/code-blocks.js';
import { needs } from '../../support/needs.js';
import { buildPlainConfig, buildPlainFiles } from '../../support/plain-config.js';
import { Launched } from '../../support/processes/launched.js';
import { Place } from '../../support/processes/place.js';

/* Pastes the blocks of docs/from-the-tutorial.md. Only their ports are replaced, by free ones. */

const blocks = findCodeBlocks(readFileSync(join(packageRoot, 'docs/from-the-tutorial.md'), 'utf8'));
const listBlocks = (wanted: string) =>
  blocks.filter(({ language }) => language === wanted).map(({ text }) => text);
const [adoptCommands = '', startCommands = ''] = listBlocks('sh');
const [graphqlScript = '', directScript = ''] = listBlocks('python');
const [subscription = ''] = listBlocks('graphql');

/** The folder of a reader, with the two files. */
class Reader {
  readonly #place: Place;
  readonly #ports: readonly number[];
  readonly #shells: Launched[] = [];

  constructor(place: Place, ports: readonly number[]) {
    this.#place = place;
    this.#ports = ports;
  }

  async writeFiles(): Promise<void> {
    for (const [name, text] of Object.entries(buildPlainFiles(buildPlainConfig(this.#ports))))
      await writeFile(join(this.#place.directory, name), text);
    await this.#place.writeProgram('npx', 'shift', `exec '${process.execPath}' '${bundledProgram}' "$@"`);
  }

  /** The shell stops at the first command that fails, and becomes the last command, which so receives the signals. */
  paste(commands: string): Launched {
    const { directory, environment } = this.#place;
    const { CLUSTER_CONFIG: _config, ...variables } = environment;
    const script = this.#replacePorts(commands).replace(/npx .*\n?$/, 'exec $&');
    const path = `${directory}:${variables['PATH']}`;
    const shell = new Launched(['sh', '-ec', script], { ...variables, PATH: path }, directory);
    this.#shells.push(shell);
    return shell;
  }

  async runPython(script: string): Promise<string> {
    const { stdout } = await promisify(execFile)('python3', ['-c', this.#replacePorts(script)]);
    return stdout;
  }

  async leave(): Promise<void> {
    for (const shell of this.#shells) shell.signal('SIGKILL');
    await Promise.all(this.#shells.map((shell) => shell.exit()));
    await this.#place.leave();
  }

  #replacePorts(text: string): string {
    return text
      .replaceAll(/\b330([123])\b/g, (_port, digit: string) => String(this.#ports[Number(digit) - 1]))
      .replaceAll('http://127.0.0.1:4000', this.#place.url);
  }
}

interface Leadership {
  readonly kind: string;
  readonly leader: { readonly name: string } | null;
}

/** Resolves to the first leader, and to a list that grows with each event. */
async function subscribe(url: string) {
  const client = createSocketClient(`${url}/graphql`);
  onTestFinished(() => client.dispose());
  const events: Leadership[] = [];
  client.subscribe<{ leadershipChanged: Leadership }>(
    { query: subscription },
    { next: ({ data }) => data && events.push(data.leadershipChanged), error: () => {}, complete: () => {} },
  );
  const leader = await waitFor('an event names the leader', () => events.at(-1)?.leader?.name ?? null);
  return { events, leader };
}

describe('a new project from the two files', needs('Python'), () => {
  let place: Place;
  let reader: Reader;
  let start: Launched;

  beforeAll(async () => {
    place = await Place.create();
    reader = new Reader(place, place.ports);
    await reader.writeFiles();
    start = reader.paste(startCommands);
    await start.waitForOutput(/Ready after[^]*instance003 .* process \d+/, 60_000);
  });
  afterAll(() => reader.leave());

  test('has the ports of the files, and no rows', async () => {
    for (const [index, port] of place.ports.entries())
      expect(start.output).toMatch(
        new RegExp(`instance00${index + 1} +127.0.0.1:${port} +(leader|follower)`),
      );
    expect(await place.query('{ employees { totalCount } }')).toEqual({ employees: { totalCount: 0 } });
  });

  test('the GraphQL script writes before and after the leader is killed, and a subscriber sees the election', async () => {
    expect(await reader.runPython(graphqlScript)).toBe('1 Ada Lovelace\n');
    const { events, leader } = await subscribe(place.url);
    const [, pid] = await start.waitForOutput(new RegExp(`${leader} .* process (\\d+)`));
    process.kill(Number(pid), 'SIGKILL');

    expect(await reader.runPython(graphqlScript)).toMatch(/^1 Ada Lovelace\n\d+ Ada Lovelace\n$/);
    const elected = await waitFor('an election', () => events.find(({ kind }) => kind === 'ELECTED') ?? null);
    expect(elected.leader?.name).toMatch(/^instance00[123]$/);
  });

  test(
    'the direct script finds the leader, with the password of the files',
    needs('the Python module tarantool'),
    async () => {
      expect(await reader.runPython(directScript)).toMatch(/^1 Ada Lovelace\n[^]*100 Alan Turing\n$/);
    },
  );
});

const createEmployees = `
  local format = {{'id', 'unsigned'}, {'name', 'string'}, {'position', 'string'}, {'salary', 'unsigned'}}
  box.schema.space.create('employees', {format = format}):create_index('primary')
  box.space.employees:insert({1, 'Grace Hopper', 'Admiral', 9000})`;

/** Starts three nodes without our roles, and stores a row. Resolves when all nodes have that row. */
async function startPlainNodes() {
  const cluster = await TestCluster.prepare();
  onTestFinished(() => cluster.stop());
  const ports = cluster.definition.nodes.map(({ port }) => port);
  await writeFile(cluster.definition.path, stringify(buildPlainConfig(ports)));
  await cluster.restart(...cluster.names);
  for (const name of cluster.names) await waitForReplication(cluster, name);

  await cluster.evaluate(await findMaster(cluster), createEmployees);
  for (const name of cluster.names)
    await waitFor(`${name} has the row`, () =>
      cluster.evaluate(name, 'return box.space.employees:len() == 1'),
    );
  return { cluster, ports };
}

const followsBothPeers = `
  local count = 0
  for _, peer in pairs(box.info.replication) do
      if peer.upstream and peer.upstream.status == 'follow' then count = count + 1 end
  end
  return count == 2`;

/** The test kit's own deadline for the start of a cluster. */
const startDeadline = { timeoutMs: 30_000 };

const waitForReplication = (cluster: TestCluster, name: string) =>
  waitFor(`${name} follows its peers`, () => cluster.evaluate(name, followsBothPeers), startDeadline);

function findMaster(cluster: TestCluster): Promise<string> {
  async function findWritableNode(): Promise<string | null> {
    for (const name of cluster.names) if (await cluster.evaluate(name, 'return not box.info.ro')) return name;
    return null;
  }
  return waitFor('a node is writable', findWritableNode, startDeadline);
}

/** Returns the options that the report of `adopt` prints, with their placeholders filled in. */
function parsePrintedOptions(report: string): ConfigMap {
  const [printed = ''] = /^ +roles: [^]*?(?=^\d\. )/m.exec(report) ?? [];
  const filled = printed
    .replace('<your roles>, ', '')
    .replace('<a new password>', 'gateway')
    .replace('<the user of replication>', 'replicator');
  return parse(filled);
}

/** Takes the steps that `adopt` has printed, up to the last restart. */
async function takeWriteSteps(cluster: TestCluster, report: string, adoptedText: string): Promise<void> {
  const [makeSynchronous = ''] = /box\.space.*:alter.*/.exec(report) ?? [];
  const [resign = ''] = /dofile.*resign\(\)/.exec(report) ?? [];
  const master = await findMaster(cluster);
  await cluster.evaluate(master, makeSynchronous);

  const { path } = cluster.definition;
  const { roles_cfg: declaration } = parse(adoptedText.replace(/^ +is_sync: false\n/m, ''));
  const config = mergeScopes(parse(await readFile(path, 'utf8')), parsePrintedOptions(report), {
    roles_cfg: declaration,
  });
  await writeFile(path, stringify(config));

  async function restart(name: string): Promise<void> {
    await cluster.kill(name, 'SIGTERM');
    await cluster.restart(name);
    for (const node of cluster.names) await waitForReplication(cluster, node);
  }
  for (const name of cluster.names) if (name !== master) await restart(name);
  await cluster.evaluate(master, resign);
  await restart(master);
}

test('running nodes are adopted without a step that fails', needs('Tarantool 3', 'Python'), async () => {
  const { cluster, ports } = await startPlainNodes();
  const place = await Place.create();
  const reader = new Reader(place, ports);
  onTestFinished(() => reader.leave());
  await reader.writeFiles();

  const selectOnly = reader.paste(adoptCommands);
  await selectOnly.waitForOutput(/Listening on/);
  expect(selectOnly.output).not.toMatch(/TARANTOOL_USER to gateway|\.lead\(\)/);
  expect(await place.query('{ employees { nodes { name } } }')).toEqual({
    employees: { nodes: [{ name: 'Grace Hopper' }] },
  });
  expect((await subscribe(place.url)).leader).toBe(await findMaster(cluster));
  selectOnly.signal('SIGTERM');
  await selectOnly.exit();

  const adoptedText = await readFile(join(place.directory, 'adopted/config.yaml'), 'utf8');
  await takeWriteSteps(cluster, selectOnly.output, adoptedText);
  await waitForSchema(cluster);
  const lastStep = `cd ${cluster.directory}\nnpx employee-gateway check\nnpx employee-gateway serve`;
  await reader.paste(lastStep).waitForOutput(/Listening on/);
  const scriptWithId = graphqlScript.replace('input={', 'input={"id": 2, ');
  expect(await reader.runPython(scriptWithId)).toBe('1 Grace Hopper\n2 Ada Lovelace\n');
});
