import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Tokens } from '../../../../tools/testkit/tokens.js';
import { savePicture, useBrowser } from '../../../support/browser/browser.js';
import { fillIn, untilFeed } from '../../../support/browser/console-page.js';
import { useCluster } from '../../../support/cluster.js';
import { startGateway, type TestGateway } from '../../../support/gateway.js';

const cluster = useCluster();
let forVisitors: TestGateway;
let forOperators: TestGateway;

beforeAll(async () => {
  const tokenSettings = await new Tokens().writeKey(cluster().directory);
  forVisitors = await startGateway(cluster(), {
    ...tokenSettings,
    WEB_UIS: 'console',
    ANONYMOUS_PERMISSIONS: 'employees:read,employees:write,salaries:read',
    REQUEST_TIMEOUT_MS: '3000',
  });
  forOperators = await startGateway(cluster());
  await forOperators.ask(
    'mutation { addEmployee(input: { name: "Ada", position: "Engineer", salary: 1 }) { bookmark } }',
  );
});
afterAll(() => Promise.all([forVisitors.stop(), forOperators.stop()]));
// After the gateways: hooks run in reverse order, and an open page without its gateway logs errors.
const open = useBrowser();

/** Browsers log the requests that lack a permission, or a leader. */
const forgives = /\b(?:403|503)\b/;

test('without a quorum, the console says to every user that writes cannot happen, and recovers by itself', async () => {
  const { page: visitor } = await open(forVisitors.url, { forgives });
  const { page: operator } = await open(`${forOperators.url}/#view=cluster`, { colorScheme: 'dark' });
  await untilFeed(visitor, 'Live');

  const measureTableTop = async () => (await operator.locator('table.nodes').boundingBox())?.y;
  const tableTop = await measureTableTop();

  const leader = await cluster().waitForLeader();
  const followers = cluster().names.filter((name) => name !== leader);
  for (const name of followers) await cluster().kill(name);
  const { page: latecomer } = await open(forVisitors.url, { forgives, width: 360, colorScheme: 'dark' });
  const pages = Object.entries({ visitor, operator, latecomer });
  for (const [name, page] of pages) {
    await page.getByTestId('write-outage').getByText('Writes cannot happen now').waitFor();
    await savePicture(page, `outage-${name}`);
  }
  await untilFeed(visitor, 'Not live: the database is unavailable');
  await operator.getByTestId('link').getByText('Writes blocked').waitFor();
  await operator.locator('.changes').getByText(`${leader} lost its quorum`).first().waitFor();
  expect(await measureTableTop()).toBe(tableTop);
  expect(await (await fetch(`${forVisitors.url}/write-status.json`)).json()).toEqual({ writable: 'none' });
  expect(await visitor.locator('header').innerText()).not.toMatch(/instance\d|leader|quorum/i);
  // The first request of this page fails.
  await latecomer.getByRole('alert').waitFor();
  await savePicture(latecomer, 'outage-failed');

  await cluster().restart(...followers);
  for (const [, page] of pages)
    await page.getByText('Writes cannot happen now').first().waitFor({ state: 'detached' });
  for (const page of [visitor, latecomer]) {
    await untilFeed(page, 'Live');
    await page.getByText('Engineer').waitFor();
  }
});

const positionCell = (page: Page) => page.locator('[data-id="1"] [data-field=position]');
const readPosition = () => forOperators.ask('{ employee(id: 1) { position } }');

/** Resolves when the page has sent its next mutation. */
const untilMutation = (page: Page) =>
  page.waitForRequest((request) => request.postData()?.includes('mutation') === true);

/** Moves the clock of the page past the minute for which a mutation is repeated. */
const skipRetries = (page: Page) =>
  page.evaluate(`{
    const now = performance.now.bind(performance);
    performance.now = () => now() + 60_000;
  }`);

test('without a leader, a cell says that it waits, can be stopped, and fails in plain words', async () => {
  const { page } = await open(forVisitors.url, { forgives });
  const { page: rowPage } = await open(`${forVisitors.url}/#space=employees&row=1`, { forgives });
  await untilFeed(page, 'Live');
  await rowPage.getByRole('button', { name: 'Edit' }).waitFor();
  const before = await readPosition();
  await cluster().killAll();
  await rowPage.getByText('Not live: the database is unavailable').waitFor();

  const cell = positionCell(page);
  await cell.focus();
  await Promise.all([untilMutation(page), page.keyboard.type('Waiter\n')]);
  await page.getByTestId('pending').getByText('The database is unavailable. The request waits').waitFor();
  await savePicture(page, 'outage-cell-waits');
  await page.getByRole('button', { name: 'Stop waiting' }).click();
  await page.locator('.list-message').getByText('Stopped waiting. The change may still be saved.').waitFor();
  expect(await cell.locator('.value').innerText()).toBe('Waiter');
  await savePicture(page, 'outage-cell-stopped');

  await Promise.all([untilMutation(page), page.getByRole('button', { name: 'Save all' }).click()]);
  await skipRetries(page);
  await page.locator('.list-message').getByText('The database is unavailable. Try again later.').waitFor();

  await cluster().restart(...cluster().names);
  await untilFeed(page, 'Live');
  await rowPage.getByText('Not live').waitFor({ state: 'detached' });
  expect(await readPosition()).toEqual(before);
  await page.getByRole('button', { name: 'Save all' }).click();
  await rowPage.getByText('Waiter').first().waitFor();
});

test('a form says that its change may be saved if any attempt was not confirmed, and adds the row once', async () => {
  const { page } = await open(`${forOperators.url}/#space=employees&edit=new`, {
    intercepts: true,
    forgives: /ERR_FAILED/,
  });
  let attemptCount = 0;
  await page.route('**/graphql', async (route) => {
    if (!route.request().postData()?.includes('mutation')) return route.continue();
    attemptCount += 1;
    if (attemptCount > 2) return route.continue();
    if (attemptCount === 1) {
      await route.fetch();
      return route.abort();
    }
    await skipRetries(page);
    const extensions = { code: 'CLUSTER_UNAVAILABLE', retryable: true };
    return route.fulfill({ json: { errors: [{ message: 'No leader within 10 s', extensions }] } });
  });
  await fillIn(page, { name: 'Once', position: 'Clerk', salary: '1' });
  await page.keyboard.press('Enter');
  await page.getByText('The change may have been saved, but it was not confirmed.').waitFor();
  await page.getByRole('button', { name: 'Try again' }).click();
  await page.getByText('Once was added').waitFor();
  expect(await forOperators.ask('{ employees(filter: { name: { eq: "Once" } }) { totalCount } }')).toEqual({
    employees: { totalCount: 1 },
  });
});
