import { once } from 'node:events';
import type { Page } from 'playwright-core';
import { describe, expect, test, vi } from 'vitest';
import { type GatewayUnderTest, startGateway } from '../../../contract/http/gateway-under-test.js';
import { savePicture, useBrowser } from '../../../support/browser/browser.js';
import {
  chooseFromMenu,
  dialog,
  untilFeed,
  untilLedAndLoaded,
} from '../../../support/browser/console-page.js';
import { sick } from '../../../support/fakes/node-health.js';

/* Messages and badges appear while the user aims at a button, so they must neither move nor cover anything. */

interface Box {
  readonly name: string;
  readonly left: number;
  readonly top: number;
  readonly right: number;
  readonly bottom: number;
}

const open = useBrowser();
const rows = Array.from({ length: 40 }, (_, index) => [index + 1, `Name ${index + 1}`, 'Clerk', 1000]);

const headerControls = 'header :is(a, button)';
const toolbarControls = '.toolbar :is(.search, .tool, .tabs, .primary)';
const listControls = `${headerControls}, ${toolbarControls}, .scroll.rows, .list-end select`;
const messages = `header :is(h1, .link, .cluster-status > *, .banner), .panel h2,
  :is(.count, .feed, .success, .pending, .list-message, .no-leader, .notice)`;

/** Resolves to the boxes of the visible elements, relative to the document. */
const measure = (page: Page, selector: string): Promise<Box[]> =>
  page.evaluate(`Array.from(document.querySelectorAll(${JSON.stringify(selector)}))
    .filter((element) => element.checkVisibility() && getComputedStyle(element).clipPath === 'none')
    .map((element) => {
      const { left, top, right, bottom } = element.getBoundingClientRect();
      const name = (element.getAttribute('class') ?? element.tagName) + (element.matches('a, button, text') ? ' ' + element.textContent : '');
      return { name, left, right, top: top + scrollY, bottom: bottom + scrollY };
    })
    .filter(({ left, top, right, bottom }) => right > left && bottom > top)`);

const overlap = (a: Box, b: Box): boolean =>
  Math.min(a.right, b.right) - Math.max(a.left, b.left) > 1 &&
  Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) > 1;

/** Returns a function that checks that the elements are still where they are now, and that no message lies on another element. */
async function watchLayout(page: Page, selector: string): Promise<(event: string) => Promise<void>> {
  const before = await measure(page, selector);
  expect(before.length).toBeGreaterThan(2);

  return async (event) => {
    const width = page.viewportSize()?.width;
    await savePicture(page, `${event} at ${width}`);
    expect.soft(await measure(page, selector), event).toEqual(before);
    expect.soft(await page.evaluate('document.documentElement.scrollWidth'), event).toBe(width);

    const boxes = await measure(page, `${selector}, ${messages}, .drawing text`);
    const overlaps = boxes.flatMap((box, index) =>
      boxes.slice(index + 1).flatMap((other) => (overlap(box, other) ? `${box.name} / ${other.name}` : [])),
    );
    expect.soft(overlaps, event).toEqual([]);
  };
}

/** Makes the gateway's calls to the nodes wait until the returned function is called. */
function holdCalls({ replicaSet }: GatewayUnderTest): () => void {
  const hold = new AbortController();
  const released = once(hold.signal, 'abort');
  replicaSet.beforeCall = async () => void (await released);
  return () => hold.abort();
}

function loseQuorum({ replicaSet }: GatewayUnderTest): void {
  const stream = { status: 'disconnected', lagSeconds: null, idleSeconds: 9, message: null };
  const lostNodes = ['instance002', 'instance003'];
  for (const name of lostNodes) replicaSet.observeNode(name, { reach: 'unreachable' });
  const replication = lostNodes.map((peer) => ({ peer, upstream: stream, downstream: stream }));
  replicaSet.observeNode('instance001', {}, { role: 'follower', writable: false, replication });
  replicaSet.loseLeader();
}

describe.each([390, 768, 1280])('at %i px, nothing moves or is covered', (width) => {
  async function visit(gateway: GatewayUnderTest, fragment = ''): Promise<Page> {
    const forgives = /ERR_CONNECTION|ERR_EMPTY_RESPONSE|WebSocket|503/;
    const { page } = await open(`${gateway.url}/${fragment}`, { width, forgives });
    return page;
  }

  test('by the messages of a list', async () => {
    await using gateway = await startGateway({ rows, settings: { requestTimeoutMs: 60_000 } });
    const page = await visit(gateway);
    await untilLedAndLoaded(page);
    await untilFeed(page, 'Live');
    const expectSteadyAfter = await watchLayout(page, listControls);

    await chooseFromMenu(page, 'Paste');
    await dialog(page).locator('textarea').fill('name,position,salary\nAda,Cook,1000\nBob,Cook,1000');
    const importButton = dialog(page).getByRole('button', { name: 'Import 2 rows', disabled: false });
    await importButton.waitFor();
    // The fake nodes can check an import, but cannot write it.
    vi.spyOn(gateway.replicaSet, 'write').mockResolvedValue({
      status: 'ok',
      rows: [],
      applied_at: Date.now(),
    });
    await importButton.click();
    const status = page.locator('.success', { hasText: 'Imported 2 rows: 2 added, 0 updated' });
    await status.waitFor();
    await untilLedAndLoaded(page);
    await expectSteadyAfter('an import');
    expect(await status.evaluate((line) => line.scrollWidth <= line.clientWidth)).toBe(true);

    const releaseCalls = holdCalls(gateway);
    await chooseFromMenu(page, 'Refresh');
    await page.getByTestId('pending').waitFor();
    await expectSteadyAfter('a slow read');
    releaseCalls();
    await page.getByTestId('pending').waitFor({ state: 'detached' });

    gateway.replicaSet.loseLeader();
    gateway.replicaSet.elect('instance002', { reason: 'slow-disk' });
    gateway.replicaSet.observeNode('instance003', {}, sick());
    await page.getByTestId('failover').waitFor();
    await page.getByText('instance003 is sick').waitFor();
    await expectSteadyAfter('a failover');

    loseQuorum(gateway);
    await page.getByText('No leader: quorum lost').waitFor();
    await page.getByTestId('write-outage').getByText('Writes cannot happen now').waitFor();
    expect(await page.getByTestId('failover').count()).toBe(0);
    await expectSteadyAfter('the loss of the quorum');

    await gateway.stop();
    await page.getByTestId('lost').waitFor();
    await expectSteadyAfter('the loss of the gateway');
  });

  test('by the outcome of an action on selected rows', async () => {
    await using gateway = await startGateway({ rows });
    const page = await visit(gateway);
    await untilLedAndLoaded(page);
    await page.locator('tbody').getByRole('checkbox').first().check();
    const expectSteadyAfter = await watchLayout(page, listControls);

    await page.getByRole('button', { name: 'Set a field for 1' }).click();
    await dialog(page).locator('input[type=text]').fill('Ada');
    await page.keyboard.press('Enter');
    await page.getByText('Name was set for 1 employee').waitFor();
    await untilLedAndLoaded(page);
    await expectSteadyAfter('a change of selected rows');
  });

  test('while a form waits to be saved', async () => {
    await using gateway = await startGateway({ rows, settings: { requestTimeoutMs: 60_000 } });
    const page = await visit(gateway, '#space=employees&edit=1');
    await dialog(page).locator('[name=name]').fill('Ada');
    const controls = 'dialog :is(input, button.primary)';
    const before = await measure(page, controls);

    const releaseCalls = holdCalls(gateway);
    await dialog(page).getByRole('button', { name: 'Save' }).click();
    await dialog(page).getByTestId('pending').waitFor();
    await savePicture(page, `a slow save at ${width}`);
    expect.soft(await measure(page, controls)).toEqual(before);
    releaseCalls();
  });

  test('while groups are loading', async () => {
    await using gateway = await startGateway({ rows, settings: { requestTimeoutMs: 60_000 } });
    const page = await visit(gateway, '#space=employees&groups=*');
    await page.getByText('Clerk').waitFor();
    await page.getByText('Leader: instance001').waitFor();
    const expectSteadyAfter = await watchLayout(page, `${headerControls}, ${toolbarControls}, .panel table`);

    const releaseCalls = holdCalls(gateway);
    await chooseFromMenu(page, 'Refresh');
    await page.getByTestId('pending').waitFor();
    await expectSteadyAfter('slow groups');
    releaseCalls();
  });

  test('by the notices of the topology', async () => {
    await using gateway = await startGateway();
    const page = await visit(gateway, '#view=cluster');
    await page.getByTestId('drawing').waitFor();
    const expectSteadyAfter = await watchLayout(page, `${headerControls}, .drawing .name, .nodes thead`);
    const [table] = await measure(page, '.nodes');

    gateway.replicaSet.observeNode('instance003', {}, sick());
    await page.getByText('instance003 has been sick').waitFor();
    await expectSteadyAfter('a sick node');
    expect.soft((await measure(page, '.nodes'))[0]?.top).toBe(table?.top);

    loseQuorum(gateway);
    await page.getByTestId('no-leader').getByText('Quorum lost').waitFor();
    await expectSteadyAfter('two lost nodes');
  });
});
