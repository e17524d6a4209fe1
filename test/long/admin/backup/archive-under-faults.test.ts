import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startPrivateCluster } from '../../../../tools/chaos/open-cluster.js';
import { runFaults } from '../../../../tools/chaos/run.js';
import { keepLogs } from '../../../support/keep-logs.js';
import { needs } from '../../../support/needs.js';
import { findTestTarantool } from '../../../support/tarantool.js';

/* docs/archive.md: each moment of a run with faults is restored exactly, and the loss of all nodes loses next to nothing. */

const tarantool = await findTestTarantool();

test(
  'an archive restores 20 random moments of a run with faults and the destroyed cluster, and then exits as the archive of another cluster',
  needs('Tarantool 3'),
  async ({ annotate }) => {
    const directory = await mkdtemp(join(tmpdir(), 'archive-test-'));
    onTestFinished(async () => {
      await keepLogs(directory);
      await rm(directory, { recursive: true, force: true });
    });
    const { archive, faults, nodeErrors } = await runFaults({
      plan: {
        mode: 'chaos',
        seed: 5,
        durationMs: 12_000,
        kinds: ['kill', 'freeze'],
        busyProcesses: 0,
        hasArchive: true,
        hasRebuild: false,
        hasLargeWrites: false,
        hasTasks: false,
        stepsClocks: false,
      },
      target: await startPrivateCluster({ tarantool, directory, links: 'proxied' }),
      directory,
      signal: new AbortController().signal,
    });

    expect(archive?.checks).toMatchObject([
      { name: 'archive', basis: expect.stringMatching(/across [1-9]\d* SIGKILLs/), problems: [] },
      { name: 'moments', basis: expect.stringMatching(/^20 restores .+ \d{2,} transfers/), problems: [] },
      { name: 'all nodes lost', basis: expect.stringMatching(/^\d+ of \d{2,} acknowledged/), problems: [] },
    ]);
    expect(await readFile(join(directory, 'archive.log'), 'utf8')).toContain(
      'is the archive of another cluster',
    );
    expect(faults.map(({ planned }) => planned.victim)).toContain('leader');
    expect(nodeErrors.problems).toEqual([]);
    await annotate(`All nodes destroyed: ${archive?.missingWrites} transfers are missing`);
  },
);
