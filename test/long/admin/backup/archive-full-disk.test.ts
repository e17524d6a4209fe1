import { execFileSync, spawnSync } from 'node:child_process';
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { evaluateInArchive } from '../../../../tools/testkit/archive/read-restored.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { startArchive, stopArchive, waitUntilArchived } from '../../../support/archives.js';
import { TestCluster } from '../../../support/cluster.js';
import { needs } from '../../../support/needs.js';

/** More than the log has reserved on the disk. The rows are random, so the log cannot compress them. */
const addRows = `local digest, space = require('digest'), box.schema.space.create('blobs')
  space:create_index('primary')
  for id = 1, 30 do space:insert({id, digest.urandom(100000)}) end`;

const isNobodyFollowing = `return require('fun').all(function(_, replica)
  return replica.downstream == nil or replica.downstream.status ~= 'follow'
end, box.info.replication_anon())`;

test(
  'an archive on a full disk stays away from the nodes, and goes on without a gap when there is room',
  needs('Tarantool 3', 'mount namespaces'),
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
    const isDisconnected = () => cluster.evaluate('n1', isNobodyFollowing);
    await waitFor('the replica is disconnected', isDisconnected);

    await rm(join(disk, 'filler'));
    await waitUntilArchived(cluster);
    expect(await stopArchive(archive)).not.toContain('Gap');
    const newest = { folder, moment: { kind: 'newest' } } as const;
    expect(await evaluateInArchive(cluster, newest, 'box.space.blobs:len()')).toBe(30);
  },
);
