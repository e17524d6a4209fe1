import { expect, test } from 'vitest';
import { useBrowser } from '../../support/browser/browser.js';
import { leaderInDrawing, showView, untilFeed } from '../../support/browser/console-page.js';
import { useShardedCluster, useShardedGateway } from '../../support/sharded-cluster.js';

const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'text', type: 'string' },
];
const cluster = useShardedCluster({ spaces: { notes: { fields, sharding_key: ['id'] } } });
const gateway = useShardedGateway(cluster);
const open = useBrowser();

test('rows of two shards appear live, make one group, and are removed together', async () => {
  const { page } = await open(gateway().url);
  await untilFeed(page, 'Live');
  for (const id of [2, 3, 20])
    await gateway().ask(`mutation { addNote(input: { id: ${id}, text: "a" }) { bookmark } }`);
  await page.getByTestId('count').getByText('3 notes').waitFor();
  expect(await page.getByText('Linearizable').count()).toBe(0);
  await page.getByRole('link', { name: 'Groups' }).click();
  const group = page.locator('.groups tbody tr');
  expect(await group.locator('.number').innerText()).toBe('3');
  await group.getByRole('link', { name: 'a' }).click();
  await page.locator('[data-testid=notes][aria-busy=false]').waitFor();
  await page.getByLabel('Select all on this page').check();
  await page.getByRole('button', { name: 'Remove 3 selected' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Remove' }).click();
  await page.getByText('3 notes were removed').waitFor();
  expect(await gateway().ask('{ notes { totalCount } }')).toEqual({ notes: { totalCount: 0 } });
});

test('the console shows a move, the chosen shard, and which shard has no leader', async () => {
  const { page } = await open(`${gateway().url}/#view=cluster`, { width: 360 });
  const card = page.getByTestId('shard-shard-b');
  const finish = await cluster().pauseMove(5, 'shard-b', 'sending');
  await page.getByText('Moving data: 29 of 30 buckets in place').waitFor();
  await card.getByText('15 buckets · receiving 1').waitFor();
  await finish();
  expect(await page.getByText('(home)').allTextContents()).toEqual(['shard-a (home)']);

  await card.click();
  await page.getByRole('heading', { name: 'Leadership of shard-b' }).waitFor();
  expect(await leaderInDrawing(page)).toBe('b1');
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(360);
  await showView(page, 'Data');
  await untilFeed(page, 'Live');
  await cluster().nodes.kill('b1');
  await page.getByTestId('cluster-status').getByText('No leader in shard-b').waitFor();
  await untilFeed(page, 'Not live: no leader in shard-b');
  await page.getByText('Some writes cannot happen now').waitFor();
  expect(
    await gateway().ask(
      '{ a: leadershipHistory(shard: "shard-a") { cause } b: leadershipHistory(shard: "shard-b") { cause } }',
    ),
  ).toEqual({ a: [{ cause: null }], b: [{ cause: null }, { cause: 'DIED' }] });
});
