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

const press = (page: Page, action: string, node: string) =>
  page.getByRole('button', { name: `${action} ${node}`, exact: true }).click();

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
