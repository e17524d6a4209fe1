import { execFileSync, spawnSync } from 'node:child_process';
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import {
  evaluateInArchive,
  startArchive,
  stopArchive,
  waitUntilArchived,
} from '../../../support/archives.js';
import { TestCluster } from '../../../support/cluster.js';
import { findTestTarantool } from '../../../support/tarantool.js';

const isTarantool3 = (await findTestTarantool()).engine === 'tarantool3';
const mayMount = spawnSync('unshare', ['--mount', 'true']).status === 0;

/** More than the log has reserved on the disk. The rows are random, so the log cannot compress them. */
const addRows = `local digest = require('digest')
  box.atomic(function()
    for id = 100, 129 do box.space.employees:replace({id, digest.base64_encode(digest.urandom(100000)), 'Filler', 1}) end
  end)`;

test.runIf(isTarantool3 && mayMount)(
  'an archive on a full disk stays away from the nodes, and goes on without a gap when there is room',
  async () => {
    const cluster = await TestCluster.start({ names: ['n1'] });
    onTestFinished(() => cluster.stop());
    const disk = join(cluster.directory, 'disk');
    await mkdir(disk);
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=100m', 'tmpfs', disk]);
    onTestFinished(() => void execFileSync('umount', ['--lazy', disk]));
    const folder = join(disk, 'archive');
    const archive = startArchive(cluster, folder);
    await archive.waitForOutput(/New base/, 60_000);

    // `dd` ends with an error when the disk is full.
    spawnSync('dd', ['if=/dev/zero', `of=${join(disk, 'filler')}`, 'bs=1M']);
    await cluster.evaluate('n1', addRows);
    await archive.waitForOutput(/has less than 64 MB free/, 60_000);
    const isDisconnected = () => cluster.evaluate('n1', 'return box.info.replication_anon.count == 0');
    await waitFor('the replica is disconnected', isDisconnected);

    await rm(join(disk, 'filler'));
    await waitUntilArchived(cluster);
    expect(await stopArchive(archive)).not.toContain('Gap');
    const newest = { folder, moment: { kind: 'newest' } } as const;
    expect(await evaluateInArchive(cluster, newest, 'box.space.employees:len()')).toBe(32);
  },
);
