import { expect, onTestFinished, test } from 'vitest';
import { loadProject } from '../../../src/extensions/load.js';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { commandFor, expectExit } from '../../support/backups.js';
import { TestCluster, useCluster, withSettings } from '../../support/cluster.js';

/* A task with `on` whose space is not in the change log never runs, which must not be silent. */

const fields = [{ name: 'id', type: 'unsigned' }];
const events = { existing: true, fields };
const operations = `import { task } from 'employee-gateway';
export const onEvent = task({ on: { space: 'events' } }, () => {});`;
const cluster = useCluster({
  names: ['n1'],
  adjust: withSettings({ spaces: { events } }),
  expectedErrors: /events/,
});

test('a space in vinyl is reported by the log of the gateway, by check and by tasks', async () => {
  const createEvents = `local options = {engine = 'vinyl', format = {{'id', 'unsigned'}}}
    require('records.storage.internal_spaces').create('events', options):create_index('id')`;
  await cluster().evaluate(await cluster().waitForLeader(), createEvents);
  await writeOperations(cluster().definition.path, operations);
  const problem = /onEvent gets no tasks, because the nodes do not record the changes of events/;
  expect(await expectExit(commandFor(cluster(), ['check']), 1)).toMatch(problem);

  const gateway = commandFor(cluster(), ['serve']);
  onTestFinished(async () => {
    gateway.signal('SIGTERM');
    await gateway.exit();
  });
  await gateway.waitForOutput(problem);
  expect(await expectExit(commandFor(cluster(), ['tasks']), 0)).toContain(
    'the changes of events are not recorded',
  );
});

test.each([
  [{ spaces: { events: { fields } }, changes: false }, 'remove "changes: false"'],
  [{ spaces: { events: { ...events, is_sync: false } } }, 'make events synchronous'],
])('a project is refused if config.yaml tells', async (settings, advice) => {
  const project = await TestCluster.prepare({ names: ['n1'], adjust: withSettings(settings) });
  onTestFinished(() => project.stop());
  await writeOperations(project.definition.path, operations);
  await expect(loadProject(project.definition)).rejects.toThrow(advice);
});
