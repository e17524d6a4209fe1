import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { packageRoot } from '../../../../src/base/package-root.js';
import { writeOperations } from '../../../../tools/testkit/private-config.js';
import { savePicture, useBrowser } from '../../../support/browser/browser.js';
import { freeOrigin, serveExamplePages } from '../../../support/browser/example-pages.js';
import { holdTimers } from '../../../support/browser/hold-timers.js';
import { useCluster } from '../../../support/cluster.js';
import { startGateway, type TestGateway } from '../../../support/gateway.js';
import { createGate, probeSource, TaskProbe } from '../../../support/task-probe.js';

/* examples/react/bulk.html with its operations. The probe holds the task after its first batch. */

const cluster = useCluster({ names: ['instance001'] });
const open = useBrowser();
const probe = TaskProbe.install();
let gateway: TestGateway;
let origin: string;

beforeAll(async () => {
  const example = await readFile(join(packageRoot, 'examples/operations/remove-selection.ts'), 'utf8');
  const probed = example.replace(
    '({ row }, db) => db.employees.remove(row.id)',
    `({ row }, db) => probe('remove', row).then(() => db.employees.remove(row.id))`,
  );
  await writeOperations(cluster().definition.path, `${probed}\n${probeSource}`);
  origin = await freeOrigin();
  gateway = await startGateway(cluster());
  return serveExamplePages(origin, { GATEWAY_URL: gateway.url });
});
afterAll(() => gateway?.stop());

const forEmployees = (first: number, statement: string) =>
  cluster().evaluate(
    'instance001',
    `box.begin() for id = ${first}, 1500 do box.space.employees:${statement} end require('replicaset.leadership').commit()`,
  );

async function startRemoval() {
  await gateway.ask('{ employees { totalCount } }');
  await forEmployees(1, `replace({id, 'Person ' .. id, 'Cook', 1})`);
  const gate = createGate();
  probe.behave = ({ input }) => input['id'] === 201 && gate.promise;
  const { page } = await open(`${origin}/bulk.html`, { height: 400 });
  page.on('dialog', (dialog) => void dialog.accept());
  await page.getByRole('button', { name: 'Remove all matches' }).click();
  await page.getByText(/^Removing: [1-9]\d* of 1,500 removed/).waitFor();
  return { page, release: gate.resolve };
}

test('the page shows the progress, and a canceled removal ends', async () => {
  const { page, release } = await startRemoval();
  expect(Number(await page.getByRole('progressbar').getAttribute('value'))).toBeGreaterThan(0);
  await savePicture(page, 'bulk-progress');

  await page.getByRole('button', { name: 'Cancel' }).click();
  await page.getByText(/^Canceled: [1-9]\d* of 1,500 removed/).waitFor();
  release();
  expect(await page.getByRole('progressbar').count()).toBe(0);
});

test('the page says that the other rows were gone', async () => {
  const { page, release } = await startRemoval();
  await forEmployees(207, 'delete(id)');
  release();
  await expect
    .poll(() => page.getByRole('status').textContent(), { timeout: 20_000 })
    .toBe('Finished: 206 of 1,500 removed; the others were gone, or no longer accessible');
  await savePicture(page, 'bulk-finished');
});

test('the page says what it means that a row has failed', async () => {
  const { page, release } = await startRemoval();
  await forEmployees(207, 'delete(id)');
  probe.behave = ({ input }) => input['id'] === 206 && Promise.reject(new Error('Refused'));
  release();
  await expect
    .poll(() => page.getByRole('status').textContent(), { timeout: 20_000 })
    .toContain('1 kept, because you may not remove them or an error occurred');
});

test('a removal right after typing takes the present text, and its question has the count', async () => {
  probe.behave = () => false;
  await gateway.ask('{ employees { totalCount } }');
  await forEmployees(1, `replace({id, 'Person ' .. id, id <= 3 and 'Designer' or 'Cook', 1})`);
  const { page } = await open(`${origin}/bulk.html`);
  await page.getByRole('searchbox').waitFor();
  await holdTimers(page, 200);
  const questions: string[] = [];
  page.on('dialog', (dialog) => {
    questions.push(dialog.message());
    void dialog.accept();
  });

  await page.keyboard.press('Tab');
  await page.keyboard.type('Designer');
  await page.keyboard.press('Tab');
  await page.keyboard.press('Enter');
  await page.getByText(/^Finished/).waitFor();
  expect(await gateway.ask('{ employees { totalCount } }')).toEqual({ employees: { totalCount: 1_497 } });
  expect(questions).toEqual(['Remove 3 employees that match "Designer"?']);

  await page.keyboard.press('Enter');
  await page.getByText('No employee matches "Designer"').waitFor();
  expect(questions).toHaveLength(1);
});
