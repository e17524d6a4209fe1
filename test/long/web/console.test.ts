import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useBrowser } from '../../support/browser/browser.js';
import {
  dialog,
  fillIn,
  leaderInDrawing,
  showView,
  untilLeader,
  untilLedAndLoaded,
} from '../../support/browser/console-page.js';
import { useCluster } from '../../support/cluster.js';
import { type TestGateway, startGateway } from '../../support/gateway.js';
import { needs } from '../../support/needs.js';

const cluster = useCluster();
const open = useBrowser();
let gateway: TestGateway;

beforeAll(async () => {
  gateway = await startGateway(cluster());
});
beforeEach(async () => {
  await cluster().restart(...cluster().names);
  await cluster().waitForLeader();
});
afterAll(() => gateway.stop());

async function openLoaded() {
  const opened = await open(gateway.url);
  await untilLedAndLoaded(opened.page);
  return opened;
}

describe('the page', needs('Chromium'), () => {
  test('loads without errors or requests to other hosts, under a strict Content-Security-Policy', async () => {
    const { page } = await openLoaded();
    await page.locator('[data-testid=link]', { hasText: 'Online' }).waitFor();
    const { headers } = await fetch(gateway.url);
    expect(headers.get('content-security-policy')).toMatch(
      /script-src 'self'( 'sha256-[\w+/]+=')?; style-src 'self';/,
    );
  });

  test('draws all nodes, the leader and the replication streams', async () => {
    const { page } = await openLoaded();
    await showView(page, 'Cluster');
    await page.locator('.drawing .node.leader').waitFor();
    const names = await page
      .locator('.drawing .node')
      .evaluateAll((nodes) => nodes.map((node) => node.getAttribute('data-node')));
    expect(names).toEqual(cluster().names);
    expect(await leaderInDrawing(page)).toBe(await cluster().waitForLeader());
    expect(await page.locator('.drawing .stream').count()).toBe(6);
    await page.getByText('Replication details').click();
    expect(await page.locator('.streams tbody tr').count()).toBe(6);
  });
});

describe('when the leader is lost', needs('Chromium'), () => {
  test('the page shows the next leader without a reload', async () => {
    const { page } = await openLoaded();
    await page.evaluate('window.loadedOnce = true');
    const before = await cluster().waitForLeader();
    const events = gateway.subscribe('subscription { leadershipChanged { kind leader { name } } }');
    await waitFor('the subscription is active', () => events.length === 1);

    await cluster().kill(before);
    await waitFor('the gateway reports the next leader', () =>
      JSON.stringify(events.at(-1)).includes('ELECTED'),
    );
    const next = await untilLeader(page, { not: before });
    await page.getByTestId('failover').getByText(`${before} to ${next}`).waitFor();
    // Announcements do not move the focus.
    expect(await page.evaluate('document.activeElement === document.body')).toBe(true);

    await showView(page, 'Cluster');
    await page.locator(`.drawing .node.leader[data-node=${next}]`).waitFor();
    await page.locator(`.drawing .node.unreachable[data-node=${before}]`).waitFor();
    expect(await page.locator('.changes li').allTextContents()).toEqual(
      expect.arrayContaining([
        expect.stringContaining('found as leader'),
        expect.stringContaining(`${before} died`),
        expect.stringMatching(new RegExp(`${next} elected after \\d+(?:\\.\\d)? m?s`)),
      ]),
    );
    expect(await page.locator('[data-testid=leaderless-time]').textContent()).toContain(
      `Last time without a leader (${before} to ${next})`,
    );
    expect(await page.evaluate('window.loadedOnce')).toBe(true);
  });
});

describe('employees', needs('Chromium'), () => {
  test('are added, changed and removed; errors are displayed at their field', async () => {
    const { page } = await openLoaded();
    await page.getByRole('button', { name: 'Add employee' }).click();
    await fillIn(page, { name: 'Grace Hopper', position: 'Admiral', salary: '-5' });
    await page.getByRole('button', { name: 'Save' }).click();
    const salary = page.locator('dialog [name=salary]');
    await page.locator('dialog #salary-problem', { hasText: 'from 0 to' }).waitFor();
    expect(await salary.getAttribute('aria-invalid')).toBe('true');
    expect(await salary.getAttribute('aria-describedby')).toBe('salary-problem salary-description');
    expect(await page.evaluate('document.activeElement.name')).toBe('salary');
    await fillIn(page, { salary: '7000' });
    await page.getByRole('button', { name: 'Save' }).click();
    await dialog(page).waitFor({ state: 'detached' });

    await page.getByLabel('Search').fill('Grace');
    const row = page.locator('[data-testid=employees] tbody tr');
    await row.filter({ hasText: 'Grace Hopper' }).getByRole('button', { name: 'Edit' }).click();
    await fillIn(page, { position: 'Rear admiral' });
    await page.getByRole('button', { name: 'Save' }).click();
    await row.filter({ hasText: 'Rear admiral' }).waitFor();

    await row.getByRole('button', { name: 'Remove' }).click();
    await dialog(page).getByRole('button', { name: 'Remove' }).click();
    await page.getByText('No employees match this filter.').waitFor();
    // The live list can lose the row before the response closes the dialog.
    // The focused button was removed with its row.
    await expect
      .poll(() => page.evaluate('document.activeElement.textContent'), { timeout: 10_000 })
      .toBe('Employees');
  });
});
