import { describe, expect, onTestFinished, test } from 'vitest';
import { bundledApplicationDir } from '../../../../src/node-setup/node-command.js';
import { previousRelease } from '../../../../src/tarantool/protocol-version.js';
import type { Adjust } from '../../../../tools/testkit/private-config.js';
import { repeatUntilAborted } from '../../../../tools/testkit/repeat-until-aborted.js';
import { groupByShard, waitForBalance, withSharding } from '../../../../tools/testkit/sharded-nodes.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { run } from '../../../support/adopted.js';
import { configWith } from '../../../support/callers.js';
import { TestCluster, withSettings } from '../../../support/cluster.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { startGateway, type TestGateway } from '../../../support/gateway.js';
import { alsoOnTarantool2, needs } from '../../../support/needs.js';
import { startWithOlderApplication } from '../../../support/older-nodes.js';
import { extractOlderApplication } from '../../../support/older-versions.js';
import { GatewayProcess } from '../../../support/processes/gateway-process.js';
import { waitForLinks } from '../../../support/replication.js';

/* The data of the previous release lacks the compiled form of its declaration, which `employee-gateway upgrade` adds. */

const notes = { fields: fieldsOf('id:unsigned text:string'), rows: [[1, 'AbC']] };
const withNotes = withSettings({ spaces: { notes } });
const firstNote = { note: { text: 'AbC' } };
const addNote = 'mutation { addNote(input: { text: "New" }) { bookmark } }';
const advice = 'Run `employee-gateway upgrade`';

async function startOlderNodes(names: readonly string[], adjust: Adjust = withNotes): Promise<TestCluster> {
  const cluster = await TestCluster.prepare({ names, adjust, storesDeclaration: 'never' });
  onTestFinished(() => cluster.stop());
  await startWithOlderApplication(cluster, extractOlderApplication(previousRelease, cluster.directory));
  return cluster;
}

async function serve(cluster: TestCluster): Promise<TestGateway> {
  const gateway = await startGateway(cluster, { REQUEST_TIMEOUT_MS: '30000' });
  onTestFinished(() => gateway.stop());
  return gateway;
}

const runCommand = ({ definition }: TestCluster, ...args: readonly string[]) =>
  run(args, { CLUSTER_CONFIG: definition.path });

async function expectCommand(cluster: TestCluster, ...args: readonly string[]): Promise<void> {
  const { code, output } = await runCommand(cluster, ...args);
  expect(code, output).toBe(0);
}

async function restart(cluster: TestCluster, name: string): Promise<void> {
  await cluster.kill(name, 'SIGTERM');
  await cluster.restart(name);
  await waitForLinks(cluster);
}

async function restartWithThisVersion(cluster: TestCluster, name: string): Promise<void> {
  cluster.setApplication(bundledApplicationDir);
  await restart(cluster, name);
}

describe(`nodes of ${previousRelease}`, needs('the Git history'), () => {
  test('that were all stopped need only a gateway with the same file', alsoOnTarantool2, async () => {
    const cluster = await startOlderNodes(['a1', 'a2', 'a3']);
    await cluster.killAll('SIGTERM');
    cluster.setApplication(bundledApplicationDir);
    await cluster.restart(...cluster.names);
    await cluster.waitForLeader();

    const [id, text] = notes.fields;
    const draft = await configWith(cluster, { notes: { fields: [id, { ...text, lowercase: true }] } });
    const refused = await GatewayProcess.start(draft);
    onTestFinished(async () => void (await refused.end('SIGKILL')));
    await refused.waitForOutput(new RegExp(`a gateway cannot install it. ${advice}`));
    await refused.end('SIGTERM');

    const gateway = await serve(cluster);
    expect(await gateway.ask('{ note(id: 1) { text } }')).toEqual(firstNote);
    await gateway.ask(addNote);
    await expectCommand(cluster, 'check');
  });

  test('give the settings that they run with to each upgrade, and refuse another file', async () => {
    const cluster = await startOlderNodes(['a1']);
    const draft = await configWith(cluster, { notes: { ...notes, description: 'Other' } });
    const refusal = await run(['upgrade'], { CLUSTER_CONFIG: draft });
    expect([refusal.code, refusal.output]).toEqual([1, expect.stringContaining('release this file with')]);

    await expectCommand(cluster, 'upgrade');
    await cluster.reconfigure(withSettings({ spaces: { notes }, idempotency_ttl: 900 }));
    await restart(cluster, 'a1');
    await expectCommand(cluster, 'upgrade');

    await restartWithThisVersion(cluster, 'a1');
    const readTtl = `return require('records.releases.stored').find_current().compiled.settings.idempotency_ttl`;
    expect(await cluster.evaluate('a1', readTtl)).toBe(900);
  });

  test('in two shards fail no write during an upgrade', needs('Tarantool 3', 'vshard'), async () => {
    const steps = [groupByShard, withSharding({ bucket_count: 30 }), withNotes];
    const cluster = await startOlderNodes(['a1', 'b1'], (config) => steps.forEach((step) => step(config)));
    await waitForBalance(cluster, { timeoutMs: 60_000 });
    const gateway = await serve(cluster);

    let writeCount = 0;
    const stopped = new AbortController();
    onTestFinished(() => stopped.abort());
    const writing = repeatUntilAborted(stopped.signal, 1, async () => {
      await gateway.ask(addNote);
      writeCount++;
    });
    async function waitForWrites(): Promise<void> {
      const target = writeCount + 20;
      const written = waitFor('further writes have ended', () => writeCount >= target, { timeoutMs: 30_000 });
      await Promise.race([written, writing]);
    }

    await waitForWrites();
    await expectCommand(cluster, 'upgrade');
    for (const name of cluster.names) {
      await restartWithThisVersion(cluster, name);
      await waitForWrites();
    }
    stopped.abort();
    await writing;

    await waitForSchema(cluster);
    expect(await gateway.ask('{ notes { totalCount } }')).toEqual({ notes: { totalCount: writeCount + 1 } });
    await expectCommand(cluster, 'check');
  });
});
