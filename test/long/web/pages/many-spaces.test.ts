// @module-tag before-release: the gate tests the search and the layout without a browser.
import { afterAll, beforeAll, expect, test } from 'vitest';
import { declareManySpaces } from '../../../../tools/testkit/many-spaces.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { useBrowser } from '../../../support/browser/browser.js';
import { useCluster } from '../../../support/cluster.js';
import { type TestGateway, startGateway } from '../../../support/gateway.js';

const adjust = declareManySpaces({ spaceCount: 45, fieldCount: 8 });
const cluster = useCluster({ names: ['instance001'], adjust });
const open = useBrowser();
let gateway: TestGateway;
beforeAll(async () => {
  gateway = await startGateway(cluster());
});
afterAll(() => gateway.stop());

test('a space is found by typing, and the diagram leads from it to its neighbors', async () => {
  const { page } = await open(gateway.url);
  await page.getByRole('searchbox', { name: 'Find a space' }).pressSequentially('bk rec');
  await page.keyboard.press('Enter');
  await page.locator('#records-title').getByText('Bk records').waitFor();

  await page.getByRole('link', { name: 'Relations' }).click();
  await page.locator('.relations a', { hasText: /^Organizations/ }).click();
  await page.getByText('Organizations and its neighbors, with 38 more below the diagram').waitFor();
  expect(await page.locator('.relations a').count()).toBe(7);
});

test('Playground loads the schema once, and draws only the best hints', async () => {
  const { page } = await open('about:blank', { forgives: /request to|WebSocket to/ });
  let loadCount = 0;
  page.on('request', (request) => {
    if (request.postData()?.includes('IntrospectionQuery') === true) loadCount += 1;
  });
  await page.goto(`${gateway.url}/playground`);
  await waitFor('the schema is loaded', () => page.evaluate<boolean>('window.p?.state.schema !== undefined'));

  await page.locator('.CodeMirror').first().click();
  await page.keyboard.press('Control+a');
  await page.keyboard.type('mutation Typed { ');
  await page.keyboard.press('Control+Space');
  await page.locator('.CodeMirror-hint', { hasText: 'addAbRecord' }).first().waitFor();
  const hintCount = await page.locator('.CodeMirror-hint').count();

  // Playground lists the operations only after it has got the schema for the edit.
  await page.keyboard.type('__typename');
  const readOperations = () => page.evaluate<string>('JSON.stringify(window.session().operations)');
  await expect.poll(readOperations, { timeout: 10_000 }).toContain('Typed');
  expect({ hintCount, loadCount }).toEqual({ hintCount: 200, loadCount: 1 });
});
