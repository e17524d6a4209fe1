import { expect, test } from 'vitest';
import { findFreePorts } from '../../../../tools/testkit/free-ports.js';
import { useBrowser } from '../../../support/browser/browser.js';
import { untilFeed, untilLeader, untilLoaded } from '../../../support/browser/console-page.js';
import { useCluster } from '../../../support/cluster.js';
import { startGateway } from '../../../support/gateway.js';

const cluster = useCluster();
const open = useBrowser();

test('after a gateway restart, the console reconnects and shows the leader change and the row that it missed', async () => {
  const [port] = await findFreePorts(1);
  const environment = { PORT: String(port) };
  const first = await startGateway(cluster(), environment);
  const { page } = await open(first.url, { forgives: /ERR_CONNECTION_REFUSED/ });
  await untilLoaded(page);
  const before = await untilLeader(page);

  await first.stop();
  await page.locator('[data-testid=lost]', { hasText: 'Gateway unreachable' }).waitFor();
  await page.locator('[data-testid=link]', { hasText: 'Connection lost' }).waitFor();
  await untilFeed(page, 'Not live: no connection');
  await page.getByRole('rowheader', { name: 'John Doe' }).waitFor();
  await cluster().kill(before);
  const next = await cluster().waitForLeader({ not: before });
  await cluster().evaluate(next, `box.space.employees:insert({9, 'Missed', 'Worker', 1})`);

  const second = await startGateway(cluster(), environment);
  try {
    await page.locator('[data-testid=link]', { hasText: 'Online' }).waitFor();
    expect(await untilLeader(page, { not: before })).toBe(next);
    await page.locator('[data-testid=lost]').waitFor({ state: 'detached' });
    await page.locator('[data-testid=answered-by]', { hasText: `Answered by ${next}` }).waitFor();
    await page.getByRole('rowheader', { name: 'Missed' }).waitFor();
    await untilFeed(page, 'Live');
    expect(await page.locator('[role=alert]').allTextContents()).toEqual([]);
  } finally {
    await second.stop();
  }
});
