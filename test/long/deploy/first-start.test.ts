import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { launch, run } from '../../support/adopted.js';
import { TestCluster } from '../../support/cluster.js';
import { startGateway } from '../../support/gateway.js';
import { needs } from '../../support/needs.js';

/* In a first deployment, the nodes have no declaration until a gateway has started. Other services start before that. */

async function startNodes() {
  const cluster = await TestCluster.start({ names: ['a1'], storesDeclaration: 'never' });
  onTestFinished(() => cluster.stop());
  const settings = {
    CLUSTER_CONFIG: cluster.definition.path,
    TARANTOOL: cluster.tarantool.path,
    PATH: process.env['PATH'],
  };

  async function expectCommand(...args: readonly string[]): Promise<string> {
    const { code, output } = await run(args, settings);
    expect(code, output).toBe(0);
    return output;
  }
  return { cluster, settings, expectCommand };
}

test('commands work before the first gateway, and release creates the spaces', async () => {
  const { cluster, expectCommand } = await startNodes();
  for (const command of ['wait', 'topology', 'upgrade', 'plan']) await expectCommand(command);
  await expectCommand('backup', join(cluster.directory, 'backup'));
  expect(await expectCommand('check')).toContain('Start a gateway');

  await expectCommand('release');
  expect(await cluster.evaluate('a1', 'return box.space.employees:len()')).toBe(2);
});

test(
  'an archive that has started before the first gateway restores its rows',
  needs('Tarantool 3'),
  async () => {
    const { cluster, settings, expectCommand } = await startNodes();
    const folder = join(cluster.directory, 'archive');
    const archive = launch(['archive', folder], settings);
    onTestFinished(() => archive.signal('SIGKILL'));
    await archive.waitForOutput(/New base of/);

    const gateway = await startGateway(cluster);
    onTestFinished(() => gateway.stop());
    await gateway.ask(
      'mutation { addEmployee(input: { name: "Ann", position: "B", salary: 1 }) { bookmark } }',
    );
    const writtenAt = performance.now();
    const hasCaughtUp = async () => {
      const waitedSeconds = (performance.now() - writtenAt) / 1_000;
      return ((await cluster.status('a1')).archive?.ageSeconds ?? Infinity) < waitedSeconds;
    };
    await waitFor('the archive has the write', hasCaughtUp, { timeoutMs: 60_000 });
    archive.signal('SIGTERM');
    await archive.exit();

    await cluster.killAll('SIGTERM');
    await cluster.wipe('a1');
    const restore = await run(['restore', folder], {
      ...settings,
      DATA_DIR: join(cluster.directory, 'data'),
    });
    expect(restore.code, restore.output).toBe(0);
    await cluster.restart('a1');
    await expectCommand('wait');
    expect(await gateway.ask('{ employee(id: 3) { name } }')).toEqual({ employee: { name: 'Ann' } });
  },
);
