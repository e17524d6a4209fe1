import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { useBrowser } from '../../../support/browser/browser.js';
import { leaderInDrawing } from '../../../support/browser/console-page.js';
import type { Launched } from '../../../support/processes/launched.js';
import { Place } from '../../../support/processes/place.js';

let place: Place;
let launched: Launched;

beforeAll(async () => {
  place = await Place.create();
  launched = place.start();
  await launched.waitForOutput(/Ctrl-C stops everything/);
});
afterAll(() => place?.leave());
// After the gateway: hooks run in reverse order, and an open page without its gateway logs errors.
const open = useBrowser();

const findButton = (page: Page, action: string, node: string) =>
  page.getByRole('button', { name: `${action} ${node}`, exact: true });
const press = (page: Page, action: string, node: string) => findButton(page, action, node).click();

test('under npm start, the console kills, starts, freezes and resumes a node', async () => {
  const { page } = await open(`${place.url}/#view=cluster`);
  await page.locator('.drawing .node.leader').waitFor();
  const before = (await leaderInDrawing(page)) ?? '';
  const state = (node: string, kind: string) =>
    page.locator(`.drawing .node.${kind}[data-node=${node}]`).waitFor();

  await press(page, 'Kill', before);
  await state(before, 'unreachable');
  await page.locator(`.drawing .node.leader:not([data-node=${before}])`).waitFor();
  await launched.waitForOutput(new RegExp(`${before} \\(process \\d+\\) was ended by SIGKILL`));
  // The pressed button was removed: the next one in the row has the focus.
  await page.getByRole('button', { name: `Start ${before}` }).waitFor();
  expect(await page.evaluate('document.activeElement.textContent')).toBe(`Start ${before}`);

  await page.keyboard.press('Enter');
  await state(before, 'follower');
  await launched.waitForOutput(new RegExp(`Started ${before}`));

  await press(page, 'Freeze', before);
  await state(before, 'unreachable');
  await page.locator(`[data-testid=node-${before}]`, { hasText: 'frozen' }).waitFor();
  await press(page, 'Resume', before);
  await state(before, 'follower');
});

/** Opens the Cluster view, and returns it with the name of a follower. */
async function openCluster() {
  const { page } = await open(`${place.url}/#view=cluster`);
  await page.locator('.drawing .node.follower').nth(1).waitFor();
  const follower = (await page.locator('.drawing .node.follower').first().getAttribute('data-node')) ?? '';
  return { page, follower };
}

test('the second click of a double click on Start does not kill the node', async () => {
  const { page, follower } = await openCluster();
  await press(page, 'Kill', follower);
  await press(page, 'Start', follower);
  const requests: string[] = [];
  await findButton(page, 'Kill', follower).hover();
  page.on('request', (request) => request.method() === 'POST' && requests.push(request.url()));
  await page.mouse.down({ clickCount: 2 });
  await page.mouse.up({ clickCount: 2 });

  await page.locator(`.drawing .node.follower[data-node=${follower}]`).waitFor();
  expect(requests).toEqual([]);
  expect(await place.nodeProcesses()).toHaveLength(3);
});

test('a tab offers Start after another tab has killed a frozen node', async () => {
  const { page, follower } = await openCluster();
  await press(page, 'Freeze', follower);
  await page.locator(`.drawing .node.unreachable[data-node=${follower}]`).waitFor();
  const other = await open(page.url());
  await press(other.page, 'Kill', follower);

  await press(page, 'Start', follower);
  await findButton(other.page, 'Freeze', follower).waitFor();
});

test('a transfer is not shown as a failover', async () => {
  const { page, follower } = await openCluster();
  const before = await leaderInDrawing(page);
  await press(page, 'Make leader', follower);
  const badge = page.locator('[data-testid=failover].planned');
  await badge.getByText(`${before} to ${follower}`).waitFor();
  expect(await badge.innerText()).toMatch(/^Transfer at /);
  await page.locator('.changes .planned').getByText('transferred its leadership').waitFor();
});

test('requests from other origins are rejected', async () => {
  const url = `${place.url}/local/nodes/instance001/kill`;
  const own = { 'x-local-control': '1', origin: place.url };
  const send = async (headers: Record<string, string>) =>
    (await fetch(url, { method: 'POST', headers: { connection: 'close', ...headers } })).status;

  expect(await send({})).toBe(403);
  expect(await send({ ...own, origin: 'http://elsewhere.example' })).toBe(403);
  expect(await send({ ...own, origin: 'null' })).toBe(403);
  expect(await send({ ...own, 'sec-fetch-site': 'cross-site' })).toBe(403);
  expect(await place.nodeProcesses()).toHaveLength(3);
  expect(await send(own)).toBe(200);
  expect(await place.nodeProcesses()).toHaveLength(2);
});
