import { afterEach, beforeEach, expect, test } from 'vitest';
import { type GatewayUnderTest, startGateway } from '../../../contract/http/gateway-under-test.js';
import { savePicture, useBrowser } from '../../../support/browser/browser.js';
import { showView, untilLeader } from '../../../support/browser/console-page.js';
import { healthy, sick } from '../../../support/fakes/node-health.js';

let gateway: GatewayUnderTest;
beforeEach(async () => {
  gateway = await startGateway();
  gateway.replicaSet.elect('instance001', { leaderlessMs: null });
});
afterEach(() => gateway.stop());
// After the gateway: hooks run in reverse order.
const visit = useBrowser();

test.each([1280, 375])(
  'the console names a sick leader, its resignation and a detour at %i px',
  async (width) => {
    const { replicaSet } = gateway;
    const { page } = await visit(gateway.url, { width, height: 1100 });
    const header = page.getByTestId('cluster-status');
    const history = page.getByRole('list', { name: 'Changes of leadership' });
    await untilLeader(page);

    replicaSet.observeNode('instance001', {}, sick({ obstacle: 'no-healthy-majority' }));
    await header.getByText('instance001 is sick: slow disk').waitFor();
    await showView(page, 'Cluster');
    await page
      .getByText('It stays the leader, because the other healthy nodes do not form a majority.')
      .waitFor();
    await page.getByTestId('node-instance001').getByText('slow disk').waitFor();
    await page.getByTestId('node-instance001').getByText('writes are slow or fail').waitFor();
    await savePicture(page, `sick-leader-${width}`);

    replicaSet.observeNode('instance001', {}, { ...sick(), role: 'follower', writable: false });
    replicaSet.observeNode('instance002', {}, { role: 'leader', writable: true });
    replicaSet.elect('instance002', { leaderlessMs: 600, reason: 'slow-disk' });
    await history.getByText('instance001 resigned: slow disk').waitFor();

    expect(await page.getByRole('button', { name: 'Make leader instance001' }).count()).toBe(0);

    replicaSet.reachLeader('instance003');
    await header.getByText('Detour to instance002 through instance003').waitFor();
    await history.getByText('instance002 reached through instance003').waitFor();
    await savePicture(page, `detour-${width}`);
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(width);

    replicaSet.observeNode('instance001', {}, healthy());
    replicaSet.reachLeader();
    await history.getByText('instance002 reached directly').waitFor();
    expect(await page.locator('.health').count()).toBe(0);
    // The detour was no failover.
    expect(await page.getByTestId('failover').innerText()).toContain(
      'instance001 to instance002, 600 ms without a leader (instance001 resigned: slow disk)',
    );
    expect(await page.getByTestId('leaderless-time').innerText()).toContain('600');
  },
);

test('the console shows the age of the archive, and warns when the archive has stopped', async () => {
  const { replicaSet } = gateway;
  const { page } = await visit(gateway.url, { width: 375, height: 1100 });
  const panel = page.getByRole('region', { name: 'Topology' });
  await untilLeader(page);
  await showView(page, 'Cluster');

  replicaSet.observeNode('instance001', {}, { archive: { ageSeconds: 1.2, isRunning: true } });
  await panel.getByText('Archive: running, 1 s behind').waitFor();
  expect(await page.locator('.health').count()).toBe(0);
  await savePicture(page, 'archive-running');

  replicaSet.observeNode('instance001', {}, { archive: { ageSeconds: 720, isRunning: false } });
  await page.getByTestId('cluster-status').getByText('Archive: not running, 12 min behind').waitFor();
  expect(await panel.getByText('Archive:').allInnerTexts()).toEqual([
    'Archive: not running, 12 min behind. Newer writes have no backup. Start employee-gateway archive.',
  ]);
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(375);
  await savePicture(page, 'archive-stopped');
});

test('the stopwatch of an outage includes the time before the loss was noticed', async () => {
  const { page } = await visit(`${gateway.url}/#view=cluster`);
  await untilLeader(page);
  gateway.replicaSet.loseLeader({ cause: 'silent', unnoticedMs: 2 * 3_600_000 });
  await page.getByTestId('no-leader').getByText('no leader for 2 h').waitFor();
  await page.getByTestId('leaderless-time').getByText('2 h').waitFor();
});

test.each(['light', 'dark'] as const)(
  'the console lists all changes of leadership on request (%s)',
  async (colorScheme) => {
    for (let round = 0; round < 24; round++)
      gateway.replicaSet.elect(round % 2 === 0 ? 'instance002' : 'instance001', { leaderlessMs: 100 });
    const { page } = await visit(`${gateway.url}/#view=cluster`, { colorScheme, height: 1100 });
    const changes = page.getByRole('list', { name: 'Changes of leadership' }).getByRole('listitem');
    await changes.first().waitFor();
    expect(await changes.count()).toBe(8);
    await savePicture(page, `leadership-${colorScheme}`);

    await page.getByRole('button', { name: 'Show older changes' }).click();
    await changes.getByText('term 2', { exact: true }).waitFor();
    expect(await changes.count()).toBe(25);
    gateway.replicaSet.elect('instance003', { leaderlessMs: 100 });
    await changes.first().getByText('instance003').waitFor();
    expect(await changes.count()).toBe(26);
  },
);
