// @module-tag tarantool-2: each version has its own backups.
import { existsSync } from 'node:fs';
import { describe, expect, onTestFinished, test } from 'vitest';
import { type Adjust, sectionOf } from '../../../../tools/testkit/private-config.js';
import { commandFor, expectExit } from '../../../support/backups.js';
import { TestCluster } from '../../../support/cluster.js';
import { startGateway } from '../../../support/gateway.js';
import { findTestTarantool } from '../../../support/tarantool.js';
import {
  type Recorded,
  readReleased,
  releasedFile,
  releases,
  withConfigOf,
} from '../../../compatibility/releases.js';
import { node } from '../../../compatibility/stage.js';

/* The backups that released versions have made, restored by this one. */

const withBackups = releases.filter((version) => existsSync(releasedFile(version, 'tarantool3', 'backup')));

async function prepare(version: string, change: Adjust) {
  const { engine } = await findTestTarantool();
  const adjust: Adjust = (config) => {
    withConfigOf(version, engine)(config);
    change(config);
  };
  const cluster = await TestCluster.prepare({ names: [node], adjust });
  onTestFinished(() => cluster.stop());
  const restore = commandFor(cluster, ['restore', releasedFile(version, engine, 'backup')]);
  return { cluster, engine, restore };
}

const withoutSamples: Adjust = (config) => {
  delete sectionOf(config, 'roles_cfg', 'roles.records', 'spaces')['samples'];
};

describe.each(withBackups)('the backup of version %s', (version) => {
  test('is restored whole: repeated mutations and queries get the same responses', async () => {
    const { cluster, engine, restore } = await prepare(version, () => {});
    expect(await expectExit(restore, 0)).toContain('Nothing that is stored changes.');
    await cluster.restart(node);
    await cluster.waitForLeader();
    const gateway = await startGateway(cluster);
    onTestFinished(() => gateway.stop());
    const recorded: readonly Recorded[] = JSON.parse(readReleased(version, engine, 'operations.json'));
    for (const { query, variables, data } of recorded)
      expect(await gateway.ask(query, variables)).toEqual(data);
  });

  test('has its declaration: a file that would hide a space is refused', async () => {
    const { restore } = await prepare(version, withoutSamples);
    expect(await expectExit(restore, 1)).toContain('give --hide samples');
  });
});
