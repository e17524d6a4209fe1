import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import { paintWithoutColors } from '../../../src/base/terminal.js';
import { evaluate } from '../../../tools/chaos/evaluation.js';
import { startPrivateCluster } from '../../../tools/chaos/open-cluster.js';
import { renderReport } from '../../../tools/chaos/report.js';
import { summarize } from '../../../tools/chaos/results.js';
import { runFaults } from '../../../tools/chaos/run.js';
import { keepLogs } from '../../support/keep-logs.js';
import { alsoOnTarantool2, needs } from '../../support/needs.js';
import { Launched } from '../../support/processes/launched.js';
import { findTestTarantool } from '../../support/tarantool.js';

let directory: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'chaos-test-'));
});
afterEach(async () => {
  await keepLogs(directory);
  await rm(directory, { recursive: true, force: true });
});

test(
  '30 s of kills, freezes, partitions, lost replies and snapshots, and kills in a rebuild: every check passes',
  alsoOnTarantool2,
  async () => {
    const kinds = ['kill', 'freeze', 'partition', 'reset', 'snapshot'] as const;
    const tarantool = await findTestTarantool();
    const hasRebuild = tarantool.engine === 'tarantool3';
    const run = await runFaults({
      plan: {
        mode: 'chaos',
        seed: 1,
        durationMs: 30_000,
        kinds,
        busyProcesses: 0,
        hasArchive: false,
        hasRebuild,
        hasLargeWrites: false,
        hasTasks: false,
        stepsClocks: false,
      },
      target: await startPrivateCluster({ tarantool, directory, links: 'proxied', hasRebuild }),
      directory,
      signal: new AbortController().signal,
    });
    const checks = evaluate(run);
    const report = renderReport(run, summarize(run, checks), checks, paintWithoutColors);
    expect(
      checks.filter(({ problems }) => problems.length > 0),
      report,
    ).toEqual([]);
    expect(new Set(run.faults.map(({ planned }) => planned.kind))).toEqual(new Set(kinds));
    expect(report.includes('killed in the phases created, copying, complete, swapping')).toBe(hasRebuild);
    expect(run.elections).toBeGreaterThan(1);
    expect(report).toMatch(/cause of [1-9]\d* losses of the leader/);
    expect(report).toMatch(/\d{2,} on leaders and \d{2,} on followers, in (?:[2-9]|\d{2,}) terms/);
    expect(run.comparison.basis).toMatch(/^3 nodes have the same rows/);
    expect(run.api.acknowledgedAt.length, report).toBeGreaterThan(100);
    expect(report).toMatch(/\d{3,} changes, as \d+ events at 4 subscribers with \d{2,} reconnects/);
    expect(report).toMatch(/\d{3,} of them snapshots, at 4 clients with \d{2,} reconnects/);
    const filtered = run.feed?.lists.find(({ name }) => name === 'filtered subscriber');
    expect(filtered?.subscriber.changes.map(({ kind }) => kind)).toContain('REMOVED');
    expect([...run.api.responses.byCode.keys()]).toEqual(
      expect.arrayContaining(['DEPARTMENT_IN_USE', 'DEPARTMENT_NOT_FOUND', 'ACCOUNT_OUT_OF_RANGE']),
    );
  },
);

test(
  'bursts of the largest writes meet a resignation and a snapshot: every check passes',
  needs('Tarantool 3'),
  async () => {
    const kinds = ['down-frozen', 'burst-snapshot'] as const;
    const run = await runFaults({
      plan: {
        mode: 'chaos',
        seed: 1,
        durationMs: 25_000,
        kinds,
        busyProcesses: 0,
        hasArchive: false,
        hasRebuild: false,
        hasLargeWrites: true,
        hasTasks: false,
        stepsClocks: false,
      },
      target: await startPrivateCluster({
        tarantool: await findTestTarantool(),
        directory,
        links: 'proxied',
      }),
      directory,
      signal: new AbortController().signal,
    });
    const checks = evaluate(run);
    const report = renderReport(run, summarize(run, checks), checks, paintWithoutColors);
    expect(
      checks.filter(({ problems }) => problems.length > 0),
      report,
    ).toEqual([]);
    expect(new Set(run.faults.map(({ planned }) => planned.kind))).toEqual(new Set(kinds));
    expect(report).toMatch(/[2-9] bursts, [1-9] crates/);
  },
);

const launch = (...args: readonly string[]): Launched =>
  new Launched([process.execPath, join(packageRoot, 'dist/tools/chaos/main.js'), ...args], {
    ...process.env,
    TMPDIR: directory,
  });

test('tasks write once and call at least once while leaders and gateways are killed', async () => {
  const run = await runFaults({
    plan: {
      mode: 'chaos',
      seed: 5,
      durationMs: 15_000,
      kinds: ['kill'],
      busyProcesses: 0,
      hasArchive: false,
      hasRebuild: false,
      hasLargeWrites: false,
      hasTasks: true,
      stepsClocks: false,
    },
    target: await startPrivateCluster({
      tarantool: await findTestTarantool(),
      directory,
      links: 'proxied',
    }),
    directory,
    signal: new AbortController().signal,
  });
  expect(run.taskChecks).toMatchObject([
    { name: 'task writes', basis: expect.stringMatching(/^[1-9]\d* tasks/), problems: [] },
    { name: 'task calls', basis: expect.any(String), problems: [] },
    { name: 'undo', basis: expect.stringMatching(/^[1-9]\d* totals/), problems: [] },
  ]);
});

describe('npm run chaos', () => {
  test('reports all invalid arguments, starts nothing, and exits with 2', async () => {
    const launched = launch('--minutes', '-1', '--faults', 'kill,fire');
    expect(await launched.exit()).toBe(2);
    expect(launched.output).toContain('--minutes is "-1"');
    expect(launched.output).toContain('--faults has "fire"');
    expect(await readdir(directory)).toEqual([]);
  });

  test('refuses --archive on Tarantool 2.6, and starts nothing', needs('Tarantool 2'), async () => {
    const launched = launch('--archive');
    expect(await launched.exit()).toBe(1);
    expect(launched.output).toContain('--archive needs Tarantool 3');
    expect(await readdir(directory)).toEqual([]);
  });

  test('runs the checks when it is interrupted, and removes its files', async () => {
    const launched = launch('--minutes', '10', '--seed', '1', '--faults', 'reset');
    await launched.waitForOutput(/ s left; \d+ faults/);
    launched.signal('SIGINT');
    expect(await launched.exit(), launched.output).toBe(0);
    expect(launched.output).toMatch(
      /^Passed: \d+ faults?, .+; \d+ writes acknowledged, 0 lost, 0 duplicated, 0 requests failed$/m,
    );
    expect(await readdir(directory)).toEqual([]);
  });
});
