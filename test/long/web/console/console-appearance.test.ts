import { once } from 'node:events';
import axe from 'axe-core';
import type { Page } from 'playwright-core';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { developmentTokensOf } from '../../../contract/auth/gateway-with-identities.js';
import { type GatewayUnderTest, startGateway } from '../../../contract/http/gateway-under-test.js';
import { savePicture, useBrowser, type VisitOptions } from '../../../support/browser/browser.js';
import {
  addFilter,
  dropdownButton,
  showView,
  untilFeed,
  untilLedAndLoaded,
} from '../../../support/browser/console-page.js';
import { sick } from '../../../support/fakes/node-health.js';

const rows = Array.from({ length: 17 }, (_, index) => [index + 1, `Name ${index + 1}`, 'Clerk', 1000]);

let gateway: GatewayUnderTest;
beforeEach(async () => {
  // As under `start`, the header has the button "View as".
  const developmentTokens = developmentTokensOf({});
  gateway = await startGateway({ rows, developmentTokens, settings: { requestTimeoutMs: 60_000 } });
});
afterEach(() => gateway.stop());
// After the gateway: hooks run in reverse order.
const open = useBrowser();

async function visit(options: VisitOptions = {}): Promise<Page> {
  const { page } = await open(gateway.url, { height: 720, ...options });
  await untilLedAndLoaded(page);
  await untilFeed(page, 'Live');
  await page.getByRole('button', { name: 'View as' }).waitFor();
  return page;
}

function loseQuorum(): void {
  const { replicaSet } = gateway;
  for (const name of ['instance002', 'instance003']) replicaSet.observeNode(name, { reach: 'unreachable' });
  replicaSet.observeNode('instance001', {}, { role: 'follower', writable: false });
  replicaSet.loseLeader();
}

const findAxeViolations = (page: Page): Promise<string[]> =>
  page.evaluate(`axe.run().then(({ violations }) =>
    violations.flatMap(({ id, nodes }) => nodes.map(({ target }) => id + ': ' + target)))`);

/** Lists the elements that hide a part of their content, or reach beyond the window. Only the table may scroll sideways. */
const findClippedElements = (page: Page): Promise<string[]> =>
  page.evaluate(`Array.from(document.querySelectorAll('#console *:not(.scroll, .scroll *, option)'))
    .filter((element) => {
      const { overflowX, clipPath } = getComputedStyle(element);
      const isForScreenReaders = (each) => each !== null && (getComputedStyle(each).clipPath !== 'none' || isForScreenReaders(each.parentElement));
      if (!element.checkVisibility() || isForScreenReaders(element)) return false;
      const { left, right } = element.getBoundingClientRect();
      const overflows = element.scrollWidth > element.clientWidth || element.scrollHeight > element.clientHeight;
      return left < 0 || right > innerWidth || (overflowX !== 'visible' && overflows);
    })
    .map((element) => element.className + ': ' + element.textContent)`);

/** Lists the elements that have a green text, background or dot. */
const findGreenElements = (page: Page): Promise<string[]> =>
  page.evaluate(`Array.from(document.querySelectorAll('#console *'))
    .filter((element) => [null, '::before']
      .map((pseudo) => getComputedStyle(element, pseudo))
      .flatMap(({ color, backgroundColor, fill, stroke }) => [color, backgroundColor, fill, stroke])
      .map((color) => color.match(/[\\d.]+/g)?.map(Number) ?? [])
      .some(([red, green, blue]) => green > red + 8 && green > blue + 8))
    .map((element) => element.getAttribute('class'))`);

const listShownActions = (page: Page) =>
  page.evaluate(`Array.from(document.querySelectorAll('.actions .icon-edit'))
      .filter((button) => button.checkVisibility({ opacityProperty: true }))
      .map((button) => button.textContent)`);

test('a window of 1280 × 720 shows 16 whole rows, the types of the columns, and one toolbar', async () => {
  const page = await visit();

  const wholeRowCount = await page.evaluate(`Array.from(document.querySelectorAll('tbody tr'))
    .filter((row) => row.getBoundingClientRect().bottom <= document.querySelector('.scroll').getBoundingClientRect().bottom).length`);
  expect(wholeRowCount).toBeGreaterThanOrEqual(16);
  expect(await page.evaluate('document.documentElement.scrollHeight')).toBe(720);
  expect(await page.locator('.toolbar').boundingBox()).toMatchObject({ height: 32 });
  expect(await page.locator('.panel .primary').allTextContents()).toEqual(['Add employee']);
  for (const name of ['Id ID', 'Name String', 'Salary Int'])
    expect(await page.getByRole('columnheader', { name, exact: true }).count(), name).toBe(1);
});

test('a row shows its actions under the mouse and with the focus, and always on a touch screen', async () => {
  const page = await visit();
  expect(await listShownActions(page)).toEqual([]);
  await page.getByRole('rowheader', { name: 'Name 1', exact: true }).focus();
  await page.getByRole('rowheader', { name: 'Name 3' }).hover();
  expect(await listShownActions(page)).toEqual(['Edit Name 1', 'Edit Name 3']);

  const tablet = await visit({ hasTouch: true });
  expect(await listShownActions(tablet)).toHaveLength(rows.length);
});

test.each([
  { width: 1280, colorScheme: 'dark' },
  { width: 390, colorScheme: 'light' },
] as const)(
  'each state passes axe-core, and a phone clips nothing ($width px, $colorScheme)',
  async (look) => {
    const { replicaSet } = gateway;
    const page = await visit({
      ...look,
      script: axe.source,
      forgives: /ERR_CONNECTION|ERR_EMPTY_RESPONSE|WebSocket|50[03]/,
    });
    async function check(state: string): Promise<void> {
      await savePicture(page, `${state} ${look.width} ${look.colorScheme}`);
      expect.soft(await findAxeViolations(page), state).toEqual([]);
      // On a wide screen, the details of the cluster give way to the badges.
      if (look.width === 390) expect.soft(await findClippedElements(page), state).toEqual([]);
    }

    await page.getByLabel('Select Name 2').check();
    await dropdownButton(page, 'More actions').click();
    await page.getByRole('link', { name: 'Open in Playground' }).waitFor();
    await check('selection and menu');

    await page.keyboard.press('Escape');
    await (await addFilter(page, 'Name', 'is')).fill('Nobody');
    await page.getByText('No employees match this filter.').waitFor();
    await dropdownButton(page, 'Sort').click();
    await page.getByRole('combobox', { name: 'Sort by' }).waitFor();
    await check('filter and sort');

    await page.keyboard.press('Escape');
    await page.getByRole('button', { name: 'Clear filter' }).click();
    await untilLedAndLoaded(page);
    replicaSet.loseLeader();
    replicaSet.elect('instance002');
    replicaSet.observeNode('instance003', {}, sick());
    await page.getByTestId('failover').waitFor();
    await page.getByText('instance003 is sick').waitFor();
    await dropdownButton(page, 'Columns').click();
    await page.getByRole('checkbox', { name: 'Salary' }).waitFor();
    await check('failover and columns');

    await page.keyboard.press('Escape');
    loseQuorum();
    await page.getByText('No leader: quorum lost').waitFor();
    await check('no quorum');

    await showView(page, 'Cluster');
    await page.getByTestId('no-leader').waitFor();
    await check('cluster');

    const hold = new AbortController();
    const released = once(hold.signal, 'abort');
    replicaSet.beforeCall = async () => {
      await released;
      throw new Error('The node has failed');
    };
    await showView(page, 'Data');
    await page.getByTestId('pending').waitFor();
    await check('waiting');

    hold.abort();
    await page.getByRole('button', { name: 'Try again' }).waitFor();
    await check('error');

    await gateway.stop();
    await page.getByTestId('lost').waitFor();
    await check('connection lost');
  },
);

test('nothing is green without a quorum', async () => {
  const page = await visit();
  expect(await findGreenElements(page)).toEqual(['link live', 'feed']);

  // The leader has not yet noticed that it is alone.
  for (const name of ['instance002', 'instance003'])
    gateway.replicaSet.observeNode(name, { reach: 'unreachable' });
  await page.getByText('1 of 3 nodes reachable').waitFor();
  expect(await findGreenElements(page)).toEqual([]);

  loseQuorum();
  await page.getByText('No leader: quorum lost').waitFor();
  expect(await findGreenElements(page)).toEqual([]);
  await page.getByTestId('link').getByText('Writes blocked').waitFor();
});

test('the header calls the election of the same leader a re-election', async () => {
  const page = await visit();
  gateway.replicaSet.loseLeader();
  gateway.replicaSet.elect('instance001', { leaderlessMs: 600 });
  expect(await page.getByTestId('failover').textContent()).toMatch(
    /^Re-election at [\d:]+: instance001 leads again, 600 ms without a leader/,
  );
});

test.each([
  ['Manual', 'Manual'],
  ['Add a space', 'Spaces and relations'],
])('the link %s opens the guide "%s" in a new tab', async (name, title) => {
  const page = await visit();
  const link = page.getByRole('link', { name });
  const [tab] = await Promise.all([page.context().waitForEvent('page'), link.click()]);
  expect(await tab.locator('h1').textContent()).toBe(title);
  await savePicture(tab, title);
});

test('the links and pictures of the manual work, under the policy of the pages', async () => {
  const url = `${gateway.url}/pages/console/assets/manual/console.html`;
  const { headers } = await fetch(url, { method: 'HEAD' });
  expect(headers.get('content-security-policy')).toContain("default-src 'none'");
  expect(headers.get('cache-control')).toBe('no-store');

  const { page } = await open(url);
  expect(await page.evaluate('document.images[0].naturalWidth')).toBeGreaterThan(0);
  await page.getByRole('link', { name: 'undo', exact: true }).first().click();
  expect(await page.locator(':target').textContent()).toBe('Undo');
});
