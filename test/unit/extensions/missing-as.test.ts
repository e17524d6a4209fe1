import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { loadProject } from '../../../src/extensions/load.js';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { declare } from '../../support/spaces.js';

const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'tenant', type: 'string' },
];
const ownRows = { tenant: { claim: 'tenant' } };

async function load(rules: object, declaration: string) {
  const folder = await mkdtemp(join(tmpdir(), 'missing-as-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const path = join(folder, 'config.yaml');
  await writeOperations(
    path,
    `import { schedule, task } from 'employee-gateway';\nexport const purge = ${declaration}, () => {});`,
  );
  return loadProject({ path, spaces: declare({ notes: { ...rules, fields } }) });
}

test('in a project with rules, a task that does not say as is not loaded', async () => {
  await expect(load({ read: ownRows, write: ownRows }, "task({ writes: ['notes'] }")).rejects.toThrow(
    /:2: purge.as: is missing.* `as: 'caller'`.* `as: 'task'`/,
  );
});

test.each([
  "task({ as: 'caller' }",
  "task({ as: 'task' }",
  "task({ on: { space: 'notes' } }",
  "schedule({ cron: '0 3 * * *' }",
])('%s is loaded in a project with rules', async (declaration) => {
  expect((await load({ read: ownRows, write: ownRows }, declaration)).tasks).toHaveLength(1);
});

test.each([{}, { write: true }])('a task needs no as beside a space with %j', async (rules) => {
  expect((await load(rules, 'task({}')).tasks).toHaveLength(1);
});
