import { afterAll, beforeAll, expect, test } from 'vitest';
import { Tokens } from '../../../../tools/testkit/tokens.js';
import { savePicture, useBrowser } from '../../../support/browser/browser.js';
import { untilFeed } from '../../../support/browser/console-page.js';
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
    ANONYMOUS_PERMISSIONS: 'employees:read,employees:write',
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
