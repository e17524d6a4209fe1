import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import { Launched } from '../../support/processes/launched.js';
import { createProject } from '../../support/tested-project.js';

const testing = pathToFileURL(join(packageRoot, 'dist/bundled/testing.js'));

const ownTests = `
import assert from 'node:assert';
import { after, test } from 'node:test';
import { startTestGateway } from '${testing.href}';

const gateway = await startTestGateway();
after(() => gateway.stop());
const readName = async () => (await gateway.as({ sub: 'ann' }).request('{ employee(id: 1) { name } }')).employee.name;

test('with mocked timers', async ({ mock }) => {
  mock.timers.enable({ apis: ['setTimeout'] });
  const resetting = gateway.reset();
  mock.timers.tick(3_600_000);
  await resetting;
  assert.equal(await readName(), 'John Doe');
});
test('afterward', async () => assert.equal(await readName(), 'John Doe'));
`;

test('a test of node:test can mock setTimeout, and call the test gateway', async () => {
  const project = await createProject({ nodes: ['a1'], files: { 'own.test.mjs': ownTests } });
  const run = new Launched([process.execPath, '--test', '--test-reporter=tap'], process.env, project);
  expect(await run.exit(), run.output).toBe(0);
  expect(run.output).toContain('# pass 2');
});
