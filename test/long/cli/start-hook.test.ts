import { cp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { bundledApplicationDir } from '../../../src/node-setup/node-command.js';
import { spellOutOptions } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { TestCluster } from '../../support/cluster.js';
import { needs } from '../../support/needs.js';
import { operate } from '../../support/processes/commands.js';

test('check warns of a node that has skipped extras.lua in silence', needs('Tarantool 3'), async () => {
  const cluster = await TestCluster.prepare({ names: ['a1'] });
  onTestFinished(() => cluster.stop());
  async function startAndCheck(): Promise<string> {
    await cluster.restart('a1');
    await cluster.waitForLeader();
    await waitForSchema(cluster);
    return operate(cluster, 'check');
  }
  expect(await startAndCheck()).not.toContain('start-hook');

  await cluster.kill('a1');
  const application = join(cluster.directory, 'application');
  await cp(bundledApplicationDir, application, { recursive: true });
  await writeFile(join(application, 'internal/config/extras.lua'), "error('Damaged')");
  spellOutOptions(cluster.definition.path);
  cluster.setApplication(application);
  expect(await startAndCheck()).toMatch(
    /^warning +start-hook +a1 started without internal\/config\/extras\.lua/m,
  );
});
