import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { useBrowser } from '../../../support/browser/browser.js';
import { chooseSpace, showView } from '../../../support/browser/console-page.js';
import { withShop } from '../../../support/browser/shop.js';
import { useCluster } from '../../../support/cluster.js';
import { type TestGateway, startGateway } from '../../../support/gateway.js';

const cluster = useCluster({ names: ['instance001'], adjust: withShop });
const open = useBrowser();
let gateway: TestGateway;
beforeAll(async () => {
  gateway = await startGateway(cluster());
});
afterAll(() => gateway.stop());

const link = (page: Page, name: string) => page.getByRole('link', { name, exact: true });
const untilCount = (page: Page, text: string) =>
  page.getByTestId('count').getByText(text, { exact: true }).waitFor();
const pageWidth = (page: Page) => page.evaluate('document.documentElement.scrollWidth');

/** Waits for these rows of the chart, the total last. */
const untilGroups = (page: Page, rows: readonly string[]) =>
  expect
    .poll(
      async () =>
        (await page.locator('.groups :is(tbody, tfoot) tr').allInnerTexts()).map((text) =>
          text.replaceAll(/\s+/g, ' ').trim(),
        ),
      { timeout: 30_000 },
    )
    .toEqual(rows);

test.each([
  [1280, 'light'],
  [390, 'dark'],
] as const)(
  'at %s px, the console opens on rows, and keeps its list during a look at the cluster',
  async (width, colorScheme) => {
    const { page } = await open(`${gateway.url}/#space=invoices&search=Boston`, { width, colorScheme });
    const first = page.locator('[data-testid=invoices][aria-busy=false] tbody tr').first();
    expect((await first.boundingBox())?.y).toBeLessThan(400);
    expect(await pageWidth(page)).toBe(width);
    await showView(page, 'Cluster');
    await page.locator('.drawing .node.leader').waitFor();
    await showView(page, 'Data');
    await untilCount(page, '15 invoices');
    await chooseSpace(page, 'Customers');
    await untilCount(page, '5 customers');
    await chooseSpace(page, 'Relations');
    await page
      .getByText('Agent refers to Employees')
      .waitFor({ state: width > 640 ? 'attached' : 'visible' });
  },
);

test('a link with the former name of a space leads to it, with its filter', async () => {
  const { page } = await open(`${gateway.url}/#space=clients&name-contains=Ada`);
  await untilCount(page, '1 customer');
  expect(page.url()).toBe(`${gateway.url}/#space=customers&name-contains=Ada`);
});

test('groups have the filter and the search of the list, and lead to their rows', async () => {
  const { page } = await open(`${gateway.url}/#space=invoices&id-lte=4`);
  await link(page, 'Groups').press('Enter');
  await page.getByLabel('Measure').selectOption('Sum of Total');
  await untilGroups(page, [
    'Ada Lovelace 130.00 2 65.00',
    'Grace Hopper 83.50 1 83.50',
    'Alan Turing 46.50 1 46.50',
    'All 260.00 4 65.00',
  ]);
  const bars = await page
    .locator('.groups rect')
    .evaluateAll((all) => all.map((bar) => bar.getAttribute('width') ?? ''));
  expect(bars.map((width) => Math.round(Number.parseFloat(width)))).toEqual([100, 64, 36]);
  await page.getByLabel('Search').fill('london');
  await untilGroups(page, ['Ada Lovelace 130.00 2 65.00', 'All 130.00 2 65.00']);
  await page.getByLabel('Search').fill('');
  await link(page, 'Alan Turing').press('Enter');
  await untilCount(page, '1 invoice');
  await page.goBack();
  await page.locator('.groups').getByText('Grace Hopper').waitFor();
});

test.each([
  ['ISSUED_ON_MONTH', '2025-12', '31 invoices'],
  ['ISSUED_ON_YEAR', '2026', '59 invoices'],
  ['PAID_AT_DAY', '2025-12-31', '1 invoice'],
  ['PAID_AT_MONTH', 'No value', '60 invoices'],
  ['STATUS', /in.progress/, '30 invoices'],
])('by %s, the group %s leads to %s', async (groups, name, count) => {
  const { page } = await open(`${gateway.url}/#space=invoices&groups=${groups}`, { width: 390 });
  const group = page.locator('.groups').getByRole('link', { name });
  await group.waitFor();
  expect(await pageWidth(page)).toBe(390);
  await group.click();
  await untilCount(page, count);
});

test('a chart has the days of the time zone of the browser, and the empty days between them', async () => {
  const address = `${gateway.url}/#space=invoices&groups=PAID_AT_DAY&measure=average-TOTAL&id-lte=3`;
  const { page } = await open(address, { timezoneId: 'America/New_York' });
  await untilGroups(page, [
    'No value 46.50 1 46.50',
    '2025-10-31 9.50 1 9.50',
    '2025-11-01 – 0 0',
    '2025-11-02 83.50 1 83.50',
    'All 46.50 3 139.50',
  ]);
  await page.getByRole('columnheader', { name: 'Paid at: day (America/New_York)' }).waitFor();
  // The clocks go back on this day.
  await link(page, '2025-11-02').click();
  await untilCount(page, '1 invoice');
  expect(decodeURIComponent(page.url())).toContain('paidAt-gte=2025-11-02T04:00&paidAt-lt=2025-11-03T05:00');
});

test('a chart is in UTC if the gateway does not know the time zone of the browser', async () => {
  const script = `Intl.DateTimeFormat.prototype.resolvedOptions = () => ({ timeZone: 'Etc/Unknown' })`;
  const { page } = await open(`${gateway.url}/#space=invoices&groups=PAID_AT_YEAR`, { script });
  await page.getByRole('columnheader', { name: 'Paid at: year (UTC)' }).waitFor();
});

test('more than 100 groups have pages', async () => {
  const { page } = await open(`${gateway.url}/#space=invoices&groups=ISSUED_ON`);
  await page.getByRole('button', { name: 'Next' }).click();
  await link(page, '2026-02-28').waitFor();
  expect(await page.locator('.groups tbody tr').count()).toBe(20);
});

test('the drawing has all spaces and references, and leads to a space by keyboard', async () => {
  const { page } = await open(gateway.url);
  await link(page, 'Relations').press('Enter');
  await link(page, 'Invoices. Customer refers to Customers').waitFor();
  expect(await page.locator('.relations a').count()).toBe(12);
  expect(await page.locator('.relations .arrow').count()).toBe(15);
  expect(await page.locator('.relations .arrow.cascade').count()).toBe(1);
  await link(page, 'Invoices. Customer refers to Customers').getByText('Issued on').waitFor();
  const drawing = await page.locator('.relations').boundingBox();
  expect((drawing?.x ?? 0) + (drawing?.width ?? Infinity)).toBeLessThan(1280);
  expect(await pageWidth(page)).toBe(1280);
  await link(page, 'Customers. Agent refers to Employees').focus();
  await expect.poll(() => page.locator('.arrow.marked').count(), { timeout: 30_000 }).toBe(3);
  await page.keyboard.press('Enter');
  await untilCount(page, '5 customers');
});
