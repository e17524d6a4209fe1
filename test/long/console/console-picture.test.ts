import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { useBrowser } from '../../support/browser/browser.js';
import { untilLoaded } from '../../support/browser/console-page.js';
import { useCluster } from '../../support/cluster.js';
import { type TestGateway, startGateway } from '../../support/gateway.js';

/** Limit for the picture in README.md. */
const maxBytes = 170 * 1024;

const cluster = useCluster();
const open = useBrowser();
let gateway: TestGateway;
beforeAll(async () => {
  await writeFile(join(dirname(cluster().definition.path), 'package.json'), '{"name": "Employee gateway"}');
  gateway = await startGateway(cluster());
});
afterAll(() => gateway.stop());

test('a screenshot shows the console after a failover, with changes of another client (PICTURE=docs/console.png saves it)', async () => {
  const { page } = await open(gateway.url, { width: 1120, height: 1178 });
  await page.locator('.drawing .node.leader').waitFor();
  await untilLoaded(page);
  const leader = await cluster().waitForLeader();
  await cluster().kill(leader);
  await page.locator('.changes .elected', { hasText: 'after' }).waitFor();
  await page.locator('.drawing .node.unreachable').waitFor();
  await gateway.ask(`mutation {
    addEmployee(input: {name: "Ada Lovelace", position: "Engineer", salary: 6000}) { bookmark }
    updateEmployee(input: {id: 1, salary: 5500}) { bookmark }
  }`);
  await page.locator('[data-mark=changed]').waitFor();
  const picture = await page.screenshot({ animations: 'disabled' });
  expect(picture.byteLength).toBeLessThan(maxBytes);
  const path = process.env['PICTURE'];
  if (path !== undefined) await writeFile(path, picture);
});
