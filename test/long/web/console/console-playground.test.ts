import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { savePicture, useBrowser } from '../../../support/browser/browser.js';
import { openInPlayground, openMenuAt } from '../../../support/browser/console-page.js';
import { seeText } from '../../../support/browser/editor-scenario.js';
import { shop } from '../../../support/browser/shop.js';
import { useCluster, withSettings } from '../../../support/cluster.js';
import { startGateway, type TestGateway } from '../../../support/gateway.js';
import { type PrefixProxy, startPrefixProxy } from '../../../support/hosts/prefix-proxy.js';

const oddCity = 'The "Old" #1 & 100% \\ Café+';
const invoices = {
  ...shop.invoices,
  rows: [...shop.invoices.rows, [121, 2, '2026-05-01', oddCity, 'open', '1.00']],
};
const cluster = useCluster({
  names: ['instance001'],
  adjust: withSettings({ spaces: { ...shop, invoices } }),
});
let gateway: TestGateway;
let consoleOnly: TestGateway;
let proxy: PrefixProxy;
beforeAll(async () => {
  gateway = await startGateway(cluster());
  consoleOnly = await startGateway(cluster(), { WEB_UIS: 'console' });
  proxy = await startPrefixProxy(() => gateway.url);
});
afterAll(async () => {
  await proxy?.stop();
  await consoleOnly?.stop();
  await gateway?.stop();
});
const visit = useBrowser();

const waitForTable = (page: Page) => page.locator('.records[aria-busy=false]').waitFor();

/** Runs the query that the link has opened. Resolves to the rows of the response. */
async function runInPlayground(page: Page): Promise<readonly { readonly id: string }[]> {
  await seeText(page, '.CodeMirror', /query Invoices/);
  const response = page.waitForResponse(
    (each) => each.request().postData()?.includes('query Invoices') === true,
  );
  await page.locator('[title^="Execute Query"]').click();
  const { data, errors } = await (await response).json();
  expect(errors).toBeUndefined();
  await seeText(page, '#root', /"invoices"/);
  return data.invoices.nodes;
}

test('behind a path prefix, Playground returns the rows and columns of the table, in its order', async () => {
  const list = 'status-ne=in-progress&search=ar&order=CUSTOMER_ID&direction=DESC&thenBy=TOTAL&size=10&page=2';
  const { page } = await visit(`${proxy.url}/#space=invoices&${list}&columns=customerId,total`);
  await waitForTable(page);
  const ids = await page.locator('.records tbody tr > :nth-child(2)').allTextContents();
  expect(ids).toHaveLength(5);
  await savePicture(page, 'table-with-link');

  const playground = await openInPlayground(page);
  const rows = await runInPlayground(playground);
  expect(rows).toEqual(
    ids.map((id) => ({ id, customer: { name: expect.any(String) }, total: expect.any(String) })),
  );
  expect(playground.url()).toBe(`${proxy.url}/playground`);
  expect(page.url()).toContain('#space=invoices');
});

test('the link follows a typed search with quotes, # and &, and sends it in no URL', async () => {
  const { page } = await visit(`${gateway.url}/#space=invoices`);
  const urls: string[] = [];
  page.context().on('request', (request) => urls.push(request.url()));
  await page.getByLabel('Search').pressSequentially(oddCity);
  await page.getByTestId('count').getByText('1 invoice', { exact: true }).waitFor();
  await waitForTable(page);

  const playground = await openInPlayground(page);
  expect(await runInPlayground(playground)).toMatchObject([{ id: '121', city: oddCity }]);
  expect(urls.filter((url) => url.includes('Old'))).toEqual([]);
});

test('the link never has the token, and its query says where to enter one', async () => {
  const script = `sessionStorage.setItem('employee-gateway.token', 'secret-token')`;
  const { page } = await visit(`${gateway.url}/#space=invoices`, { script });
  const link = await openMenuAt(page, 'Open in Playground');
  const href = await link.getAttribute('href');
  expect(href).toContain('HTTP+HEADERS');
  expect(href).not.toContain('secret-token');
});

test('a gateway without Playground has no link', async () => {
  const { page } = await visit(`${consoleOnly.url}/#space=invoices`);
  await waitForTable(page);
  await openMenuAt(page, 'Export');
  await expect.poll(() => page.getByRole('link', { name: 'Playground' }).count()).toBe(0);
});
