import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, test } from 'vitest';
import { savePicture, useBrowser } from '../../../support/browser/browser.js';
import {
  addFilter,
  chooseFromMenu,
  dialog,
  fillIn,
  showView,
  untilFeed,
  untilLeader,
} from '../../../support/browser/console-page.js';
import { shop } from '../../../support/browser/shop.js';
import { useCluster, withSettings } from '../../../support/cluster.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { startGateway, type TestGateway } from '../../../support/gateway.js';

const spaces = {
  invoices: shop.invoices,
  customers: { fields: fieldsOf('id:unsigned name:string'), rows: shop.customers.rows },
  products: {
    fields: fieldsOf('id:unsigned title:string price:decimal stock:unsigned', { title: { unique: true } }),
    rows: [
      [1, 'Turntable', '249.00', 12],
      [2, 'Record brush', '14.50', 80],
      [3, 'Stylus', '39.00', 25],
      [4, 'Slipmat', '9.90', 140],
    ],
  },
};
const productsCsv = `title,price,stock
Turntable,229.00,12
Stylus,39.00,25
Headphones,89.00,30
Speaker stand,ask,16
Inner sleeves,12.00,200
`;

const cluster = useCluster({ adjust: withSettings({ spaces }) });
const visit = useBrowser();
let gateway: TestGateway;
beforeAll(async () => {
  await writeFile(join(dirname(cluster().definition.path), 'package.json'), '{"name": "Record shop"}');
  gateway = await startGateway(cluster());
});
afterAll(() => gateway.stop());

async function open(space: string, height: number): Promise<Page> {
  const { page } = await visit(`${gateway.url}/#space=${space}`, { width: 1100, height });
  await untilFeed(page, 'Live');
  await untilLeader(page);
  return page;
}

const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).first().click();

test('a picture shows a filtered and sorted table', async () => {
  const page = await open('invoices', 670);
  await (await addFilter(page, 'Status', 'is')).selectOption({ label: 'open' });
  await (await addFilter(page, 'Total', 'from')).fill('150');
  await page.getByText('9 invoices', { exact: true }).waitFor();
  await press(page, 'Total');
  await press(page, 'Total');
  await page.locator('.records[aria-busy=false] tbody tr:first-child[data-id="82"]').waitFor();
  await savePicture(page, 'console-filters');
});

test('a picture shows a form with an error', async () => {
  const page = await open('products', 500);
  await press(page, 'Edit Stylus');
  await fillIn(page, { title: 'Turntable' });
  await press(page, 'Save');
  await dialog(page).getByText('Is already taken.').waitFor();
  await savePicture(page, 'console-form');
});

test('a picture shows the preview of an import', async () => {
  const page = await open('products', 690);
  await chooseFromMenu(page, 'Import');
  const file = { name: 'products.csv', mimeType: 'text/csv', buffer: Buffer.from(productsCsv) };
  await dialog(page).locator('input[type=file]').setInputFiles(file);
  const rowsChoice = dialog(page).getByRole('combobox', { name: /^Rows/ });
  await rowsChoice.selectOption('Update by title, add the others');
  await dialog(page).getByText('2 to add, 1 to update, 1 unchanged').waitFor();
  await savePicture(page, 'console-import');
});

test('a picture shows the cluster after a failover', async () => {
  const page = await open('products', 710);
  await showView(page, 'Cluster');
  const leader = await untilLeader(page);
  await cluster().kill(leader);
  await untilLeader(page, { not: leader });
  await page.getByTestId('failover').waitFor();
  await savePicture(page, 'console-cluster');
});
