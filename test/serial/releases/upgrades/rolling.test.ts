import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { upgradeTarantoolAdvice } from '../../../../src/config/options/versions.js';
import { bundledApplicationDir } from '../../../../src/node-setup/node-command.js';
import { previousRelease } from '../../../../src/tarantool/protocol-version.js';
import { repeatUntilAborted } from '../../../../tools/testkit/repeat-until-aborted.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { run } from '../../../support/adopted.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../../support/callers.js';
import { follow, textsOf, waitForList } from '../../../support/changes.js';
import { TestCluster, withSettings } from '../../../support/cluster.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { alsoOnTarantool2, needs } from '../../../support/needs.js';
import { startWithOlderApplication } from '../../../support/older-nodes.js';
import { extractOlderApplication } from '../../../support/older-versions.js';
import { Launched } from '../../../support/processes/launched.js';
import { buildOlderVersion, startOlderGateway } from '../../../support/processes/older-gateway.js';
import { waitForLinks } from '../../../support/replication.js';
import { findOlderTarantool, findTestTarantool } from '../../../support/tarantool.js';

/* The steps of docs/upgrading.md, under writes and with a subscriber. */

const spaces = {
  counters: { fields: fieldsOf('id:unsigned value:unsigned'), rows: [[1, 0]] },
  events: { fields: fieldsOf('id:unsigned text:string'), search: ['text'] },
};
const settings = { ANONYMOUS_PERMISSIONS: 'events:read', STOP_TIMEOUT_MS: '100' };

/** Gives the counters a nullable field with each of these names. */
function withNotes(...names: readonly string[]) {
  const notes = names.map((name) => ({ name, type: 'string', is_nullable: true }));
  const counters = { fields: [...spaces.counters.fields, ...notes] };
  return withSettings({ spaces: { ...spaces, counters } });
}

/** Increments a counter and adds an event, again and again. */
class Traffic {
  readonly texts: string[] = [];
  readonly errorCodes: string[] = [];
  readonly #stopped = new AbortController();
  #caller: Caller;
  #writing: Promise<void> | undefined;

  constructor(caller: Caller) {
    this.#caller = caller;
  }

  start(): void {
    this.#writing = repeatUntilAborted(this.#stopped.signal, 1, () => this.#write());
  }

  /** Resolves when the former gateway has no write in flight. */
  async switchTo(caller: Caller): Promise<void> {
    this.#caller = caller;
    await this.waitForWrites();
  }

  async waitForWrites(): Promise<void> {
    const count = this.texts.length;
    await waitFor('further writes have ended', () => this.texts.length > count + 1);
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    await this.#writing;
  }

  async #write(): Promise<void> {
    const text = `Event n${this.texts.length}`;
    const codes = await this.#caller.codesOf(`mutation {
      updateCounter(input: { id: 1, increment: { value: 1 } }) { bookmark }
      addEvent(input: { text: "${text}" }) { bookmark }
    }`);
    this.errorCodes.push(...codes);
    this.texts.push(text);
  }
}

async function serve(starting: Promise<GatewayWithTokens>) {
  const gateway = await starting;
  onTestFinished(() => gateway.stop());
  const caller = await gateway.as({ sub: 'bob' });
  return { caller, url: new URL(caller.url).origin, stop: () => gateway.stop() };
}

type Served = Awaited<ReturnType<typeof serve>>;

/** Starts the writes and the subscriber on the first gateway. The subscriber resumes on the second when the first stops. */
async function startClients(first: Served, second: Served) {
  const emptyList = await waitForList(first.url, textsOf('event'));
  const { subscriber } = await follow([first, second], textsOf('event'), emptyList);
  const traffic = new Traffic(first.caller);
  onTestFinished(() => traffic.stop());
  traffic.start();
  await traffic.waitForWrites();

  /** Moves to the second gateway, and expects each write exactly once in the rows, in the word index and at the subscriber. */
  async function finish(): Promise<void> {
    await traffic.switchTo(second.caller);
    await first.stop();
    await traffic.waitForWrites();
    await traffic.stop();
    expect(traffic.errorCodes).toEqual([]);

    const { changes } = subscriber;
    const hasEnded = () => subscriber.failure ?? changes.at(-1)?.row?.['text'] === traffic.texts.at(-1);
    expect(await waitFor('the last event has arrived', hasEnded)).toBe(true);
    expect(changes.map(({ row }) => row?.['text'])).toEqual(traffic.texts);

    const count = traffic.texts.length;
    const totals = '{ counter(id: 1) { value } events(filter: { search: "event" }) { totalCount } }';
    expect(await second.caller.post(totals)).toEqual({
      data: { counter: { value: count }, events: { totalCount: count } },
    });
  }
  return { traffic, finish };
}

const runCommand = ({ definition }: TestCluster, ...args: readonly string[]) =>
  run(args, { CLUSTER_CONFIG: definition.path, ...settings });

async function expectCommand(cluster: TestCluster, ...args: readonly string[]): Promise<string> {
  const { code, output } = await runCommand(cluster, ...args);
  expect(code, output).toBe(0);
  return output;
}

/** Restarts the nodes as `deploy.sh restart` does. Each then leads for some writes, so both versions lead beside each other. */
async function restartNodes(cluster: TestCluster, traffic: Traffic): Promise<void> {
  for (const name of cluster.names) {
    await expectCommand(cluster, 'transfer', '--from', name);
    await traffic.waitForWrites();
    await cluster.kill(name, 'SIGTERM');
    await cluster.restart(name);
    await expectCommand(cluster, 'wait');
    await expectCommand(cluster, 'transfer', name);
    await traffic.waitForWrites();
  }
}

async function listVersions(cluster: TestCluster): Promise<readonly string[]> {
  const statuses = await cluster.truth();
  return statuses.map(({ version, packageVersion }) => `${packageVersion} on ${version.split('-')[0]}`);
}

describe(`an upgrade from ${previousRelease}`, needs('the Git history'), () => {
  let folder: string;
  let olderProgram: readonly string[];
  let olderApplication: string;
  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'older-version-'));
    olderProgram = await buildOlderVersion(previousRelease, folder);
    olderApplication = extractOlderApplication(previousRelease, folder);
  });
  afterAll(() => rm(folder, { recursive: true }));

  async function expectOlderCommand({ definition }: TestCluster, ...args: readonly string[]): Promise<void> {
    const command = new Launched([...olderProgram, ...args], { CLUSTER_CONFIG: definition.path });
    expect(await command.exit(), command.output).toBe(0);
  }

  test(
    'going back and upgrading again fail no write, with a release between them',
    alsoOnTarantool2,
    async () => {
      const cluster = await TestCluster.prepare({
        adjust: withSettings({ spaces }),
        storesDeclaration: 'never',
      });
      onTestFinished(() => cluster.stop());
      await startWithOlderApplication(cluster, olderApplication);
      const older = await serve(startOlderGateway(cluster, olderProgram, settings));
      const current = await serve(startWithTokens(cluster, settings));
      const { traffic, finish } = await startClients(older, current);
      const olderVersions = `${previousRelease} on ${cluster.tarantool.version}`;

      async function upgradeNodes(): Promise<void> {
        expect(await expectCommand(cluster, 'upgrade')).toContain('Stored the compiled declaration');
        cluster.setApplication(bundledApplicationDir);
        await restartNodes(cluster, traffic);
        expect(await listVersions(cluster)).not.toContain(olderVersions);
      }

      expect(await expectCommand(cluster, 'check')).not.toContain(upgradeTarantoolAdvice);
      await upgradeNodes();
      await cluster.reconfigure(withNotes('first'));
      await expectCommand(cluster, 'release');

      cluster.setApplication(olderApplication);
      await restartNodes(cluster, traffic);
      expect(await listVersions(cluster)).toEqual(cluster.names.map(() => olderVersions));
      await cluster.reconfigure(withNotes('first', 'second'));
      await expectOlderCommand(cluster, 'release');

      await upgradeNodes();
      await finish();
      expect(await current.caller.post('{ counter(id: 1) { first second } }')).toEqual({
        data: { counter: { first: null, second: null } },
      });
      expect(await expectCommand(cluster, 'check', '--rows')).toContain('3 nodes have the same rows');
    },
  );

  test(
    'a node that was restarted before the command does not lead or answer, and names it',
    needs('Tarantool 3'),
    async () => {
      const cluster = await TestCluster.prepare({
        names: ['a1', 'a2', 'a3'],
        adjust: withSettings({ spaces }),
        storesDeclaration: 'never',
      });
      onTestFinished(() => cluster.stop());
      await startWithOlderApplication(cluster, olderApplication);
      const { caller } = await serve(startOlderGateway(cluster, olderProgram, settings));
      const traffic = new Traffic(caller);
      onTestFinished(() => traffic.stop());
      traffic.start();

      // Among candidates, the first name has the priority.
      await expectCommand(cluster, 'transfer', 'a2');
      cluster.setApplication(bundledApplicationDir);
      await cluster.kill('a1', 'SIGTERM');
      await cluster.restart('a1');
      await waitForLinks(cluster);
      const refusal = { code: 1, output: expect.stringMatching(/Run\s+`employee-gateway\s+upgrade`/) };
      expect(await cluster.readLogs(1_000)).toEqual(refusal.output);
      expect(await runCommand(cluster, 'check')).toEqual(refusal);
      expect(await runCommand(cluster, 'wait', '--timeout', '2')).toEqual(refusal);
      expect(await runCommand(cluster, 'transfer', 'a1', '--timeout', '1')).toEqual(refusal);

      // Replica reads go to the followers in turn.
      const fromReplica = '{ counter(id: 1, read: { consistency: REPLICA }) { id } }';
      for (let count = 0; count < 6; count++)
        expect(await caller.post(fromReplica)).toEqual({ data: { counter: { id: '1' } } });

      await cluster.kill('a2');
      expect(await cluster.waitForLeader()).toBe('a3');
      await traffic.waitForWrites();

      await expectCommand(cluster, 'upgrade');
      await expectCommand(cluster, 'transfer', 'a1');
      await traffic.waitForWrites();
      expect(traffic.errorCodes).toEqual([]);
    },
  );

  test(
    'takes Tarantool first and then the package, and fails no write',
    needs('Tarantool 3', 'a second Tarantool 3'),
    async () => {
      const [olderTarantool, tarantool] = [findOlderTarantool(), await findTestTarantool()];
      if (olderTarantool === null) throw new Error('The older Tarantool is gone');
      const cluster = await TestCluster.prepare({
        adjust: withSettings({ spaces }),
        storesDeclaration: 'never',
      });
      onTestFinished(() => cluster.stop());
      cluster.setApplication(olderApplication, olderTarantool);
      await cluster.restart(...cluster.names);
      await waitForLinks(cluster);
      await waitForSchema(cluster);
      const older = await serve(startOlderGateway(cluster, olderProgram, settings));
      const current = await serve(startWithTokens(cluster, settings));
      const { traffic, finish } = await startClients(older, current);

      const refusal = await runCommand(cluster, 'check');
      expect(refusal.output.replaceAll(/\s+/g, ' ')).toContain(upgradeTarantoolAdvice);
      expect(refusal.code).toBe(1);

      cluster.setApplication(olderApplication, tarantool);
      await restartNodes(cluster, traffic);
      await cluster.evaluate(await cluster.waitForLeader(), 'box.schema.upgrade()');
      for (const name of cluster.names) await cluster.evaluate(name, 'box.snapshot()');
      const between = `${previousRelease} on ${tarantool.version}`;
      expect(await listVersions(cluster)).toEqual(cluster.names.map(() => between));
      await expectOlderCommand(cluster, 'check', '--rows');
      await expectCommand(cluster, 'check');

      await expectCommand(cluster, 'upgrade');
      cluster.setApplication(bundledApplicationDir, tarantool);
      await restartNodes(cluster, traffic);
      await finish();
      expect(await listVersions(cluster)).not.toContain(between);
      expect(await expectCommand(cluster, 'check', '--rows')).toContain('3 nodes have the same rows');
    },
  );
});
