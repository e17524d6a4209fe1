import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { useBrowser } from '../../../support/browser/browser.js';
import { untilFeed, untilLeader } from '../../../support/browser/console-page.js';
import { withShop } from '../../../support/browser/shop.js';
import { useCluster } from '../../../support/cluster.js';
import { type TestGateway, startGateway } from '../../../support/gateway.js';

/** Limit for the picture in README.md. */
const maxBytes = 180 * 1024;

const cluster = useCluster({ adjust: withShop });
const open = useBrowser();
let gateway: TestGateway;
beforeAll(async () => {
  await writeFile(join(dirname(cluster().definition.path), 'package.json'), '{"name": "Record shop"}');
  gateway = await startGateway(cluster());
});
afterAll(() => gateway.stop());

test('a screenshot shows the console after a failover, with changes of another client (PICTURE=docs/console.png saves it)', async () => {
  const address = '#space=invoices&direction=DESC';
  const { page } = await open(`${gateway.url}/${address}`, { width: 1200, height: 680 });
  await untilFeed(page, 'Live');
  const leader = await untilLeader(page);
  await cluster().kill(leader);
  const next = await untilLeader(page, { not: leader });
  await page.getByTestId('failover').waitFor();
  await page.getByTestId('answered-by').getByText(next).waitFor();
  await gateway.ask(`mutation {
    addInvoice(input: {customerId: 2, issuedOn: "2026-03-01", city: "New York", status: open, total: "64.00"}) { bookmark }
    updateInvoice(input: {id: 118, status: paid, paidAt: "2026-03-01T09:30:00Z"}) { bookmark }
  }`);
  await page.locator('[data-mark=changed]').waitFor();
  const picture = await page.screenshot({ animations: 'disabled' });
  expect(picture.byteLength).toBeLessThan(maxBytes);
  const path = process.env['PICTURE'];
  if (path !== undefined) await writeFile(path, picture);

  await page.setViewportSize({ width: 390, height: 600 });
  const readTop = async () => (await page.locator('.records tbody').boundingBox())?.y;
  const message = 'on a phone, the rows begin above the middle';
  await expect.poll(readTop, { message, timeout: 10_000 }).toBeLessThan(300);
});
