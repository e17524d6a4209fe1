import { existsSync } from 'node:fs';
import { describe, expect, onTestFinished, test } from 'vitest';
import { commandFor, expectExit } from '../support/backups.js';
import { TestCluster } from '../support/cluster.js';
import { needs } from '../support/needs.js';
import { findTestTarantool } from '../support/tarantool.js';
import { TaskProbe } from '../support/task-probe.js';
import { readReleased, releasedFile, releases, withConfigOf } from './releases.js';
import { node, startStage } from './stage.js';
import { taskOperations, waitForFirstCalls } from './task-project.js';

/* The unfinished tasks and the archives that released versions have stored. */

const { engine } = await findTestTarantool();
const withTasks = releases.filter((version) => existsSync(releasedFile(version, engine, 'tasks')));

describe.each(withTasks)('version %s', (version) => {
  const adjust = withConfigOf(version, engine);

  test('its unfinished tasks run, with the same ids, arguments and rows', async () => {
    const probe = TaskProbe.install();
    const data = releasedFile(version, engine, 'tasks/data');
    const stage = await startStage(adjust, { data, operations: taskOperations });
    onTestFinished(() => stage.stop());

    const recordedCalls = JSON.parse(readReleased(version, engine, 'tasks/calls.json'));
    expect(await waitForFirstCalls(probe)).toEqual(recordedCalls);
    const [, raise] = await probe.waitForCalls('onChange', 2);
    expect(raise?.input).toMatchObject({ before: { salary: 5000 }, after: { salary: 6000 } });
  });

  test('its archive is restored, with the write that came after the base', needs('Tarantool 3'), async () => {
    const cluster = await TestCluster.prepare({ names: [node], adjust });
    onTestFinished(() => cluster.stop());
    await expectExit(commandFor(cluster, ['restore', releasedFile(version, engine, 'archive')]), 0);
    await cluster.restart(node);
    await cluster.waitForLeader();
    expect(await cluster.evaluate(node, 'return box.space.employees:get(1).position')).toBe('Director');
  });
});
