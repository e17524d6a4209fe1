import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { CronTimes } from '../../../src/extensions/tasks/cron.js';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { commandFor, expectExit } from '../../support/backups.js';
import { TestCluster, useCluster, withSettings } from '../../support/cluster.js';
import type { Launched } from '../../support/processes/launched.js';
import { addTasks, spaces } from './project.js';

/* A restored copy runs no task and no schedule until an operator resumes them. */

const options = { names: ['n1'], adjust: withSettings({ spaces }) };
const source = useCluster(options);
const getBackup = (name: string) => join(source().directory, name);
const operations = `import { schedule, task } from 'employee-gateway';
export const mail = task({}, () => console.log('mail has run'));
export const tick = schedule({ cron: '0 0 1 1 *' }, () => console.log('tick has run'));`;
const pauseLine = /Tasks, schedules and expiry are paused.*employee-gateway tasks resume/s;

beforeAll(async () => {
  const leader = await source().waitForLeader();
  await expectExit(commandFor(source(), ['backup', getBackup('plain')]), 0);
  await source().evaluate(leader, addTasks, { kind: 'mail', count: 1 });
  const missSchedule = `require('records.tasks.storage').update_kind('tick', {{'=', 'schedule', {cron = ..., last_at = 1e12}}})`;
  await source().evaluate(leader, missSchedule, new CronTimes('0 0 1 1 *', 'UTC').text);
  await expectExit(commandFor(source(), ['backup', getBackup('tasks')]), 0);
});

async function prepareCopy(): Promise<TestCluster> {
  const copy = await TestCluster.prepare(options);
  onTestFinished(() => copy.stop());
  return copy;
}

async function stop(command: Launched): Promise<void> {
  command.signal('SIGTERM');
  await command.exit();
}

function launch(copy: TestCluster, ...args: string[]): Launched {
  const command = commandFor(copy, args);
  onTestFinished(() => stop(command));
  return command;
}

/** Resolves to the counts once the gateway has asked the node for work. */
const countWhenServed = (copy: TestCluster) =>
  waitFor('the gateway asks for tasks', async () => {
    const output = await expectExit(commandFor(copy, ['tasks']), 0);
    return /^tick/m.test(output) && output;
  });

test('start --from stays paused across a restart, until the tasks are resumed', async () => {
  const copy = await prepareCopy();
  await writeOperations(copy.definition.path, operations);
  const first = launch(copy, 'start', '--from', getBackup('tasks'));
  await first.waitForOutput(pauseLine);
  await stop(first);

  const second = launch(copy, 'start');
  await second.waitForOutput(pauseLine);
  expect(await countWhenServed(copy)).toMatch(/^mail +1 +0 +0 .*\ntick +0 +0 +0 /m);
  expect(first.output + second.output).not.toContain('has run');

  expect(await expectExit(commandFor(copy, ['tasks', 'resume']), 0)).toContain('Resumed');
  await second.waitForOutput(/mail has run/);
  await second.waitForOutput(/tick has run/);
});

test('restore, check and the log of the gateway mention the pause', async () => {
  const copy = await prepareCopy();
  await writeOperations(copy.definition.path, operations);
  expect(await expectExit(commandFor(copy, ['restore', getBackup('tasks')]), 0)).toMatch(pauseLine);
  await copy.restart('n1');
  await copy.waitForLeader();

  const gateway = launch(copy, 'serve');
  await gateway.waitForOutput(pauseLine);
  await countWhenServed(copy);
  expect(await expectExit(commandFor(copy, ['check']), 0)).toMatch(pauseLine);
  expect(gateway.output).not.toContain('has run');
});

test('a project without tasks is told nothing, and can be resumed without getting their spaces', async () => {
  const copy = await prepareCopy();
  const restoreOutput = await expectExit(commandFor(copy, ['restore', getBackup('plain')]), 0);
  const started = launch(copy, 'start');
  const [url] = await started.waitForOutput(/http:\/\/[\d.:]+/);
  expect((await fetch(`${url}/spaces.json`)).headers.has('x-sees-tasks')).toBe(false);
  expect((await fetch(`${url}/tasks.json`)).status).toBe(404);
  const run = (...args: string[]) => expectExit(commandFor(copy, args), 0);
  const [checkOutput] = await Promise.all([run('check'), run('tasks', 'cancel', '--state', 'failed')]);
  expect(await run('tasks', 'resume')).toContain('Resumed');
  await stop(started);
  const log = await readFile(join(copy.directory, 'data/gateway.log'), 'utf8');
  expect([restoreOutput, started.output, checkOutput, log].join()).not.toMatch(/tasks|expiry/i);

  await copy.restart('n1');
  const readStatus = `return require('records.tasks.inspection').get_status() == nil`;
  expect(await copy.evaluate(await copy.waitForLeader(), readStatus)).toBe(true);
});
