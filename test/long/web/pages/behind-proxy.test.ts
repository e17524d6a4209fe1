import { afterAll, beforeAll, expect, test } from 'vitest';
import { useBrowser } from '../../../support/browser/browser.js';
import { openInPlayground } from '../../../support/browser/console-page.js';
import { seeText } from '../../../support/browser/editor-scenario.js';
import { useCluster } from '../../../support/cluster.js';
import { startGateway, type TestGateway } from '../../../support/gateway.js';
import { startPrefixProxy, type PrefixProxy } from '../../../support/hosts/prefix-proxy.js';

/*
 * The web UIs behind a proxy that serves the gateway as `/staff`. useBrowser fails for every file and request that is looked for
 * elsewhere.
 */

const cluster = useCluster();
let gateway: TestGateway;
let proxy: PrefixProxy;
beforeAll(async () => {
  gateway = await startGateway(cluster());
  proxy = await startPrefixProxy(() => gateway.url);
});
afterAll(async () => {
  await proxy?.stop();
  await gateway?.stop();
});
// After the gateway: hooks run in reverse order, and an open page without its gateway logs errors.
const visit = useBrowser();

test('the console and GraphiQL work at /staff, without a slash at the end', async () => {
  // The browser begins to load the files before the script of the page adds the slash.
  const forgives = /404 for .*\/pages\/console\/|Failed to load resource/;
  const { page, socketProtocols } = await visit(proxy.url, { forgives });
  await page.locator('[data-testid=employees][aria-busy=false]').waitFor();
  await page.getByTestId('link').filter({ hasText: 'Online' }).waitFor();
  expect(page.url()).toBe(`${proxy.url}/#space=employees`);
  expect(new Set(socketProtocols)).toEqual(new Set(['graphql-transport-ws']));
  // The script and the styles of this view are loaded only now.
  await page.getByRole('link', { name: 'Cluster' }).click();
  await page.locator('.drawing .node.leader').waitFor();

  await page.getByRole('link', { name: 'GraphiQL' }).click();
  const run = page.locator('.graphiql-execute-button-primary');
  await run.click();
  await seeText(page, '.graphiql-response', /"name": "John Doe"/);
  await page.locator('.graphiql-tab-button', { hasText: 'WatchLeader' }).click();
  await run.click();
  await seeText(page, '.graphiql-response', /"kind": "CURRENT"/);
  expect(page.url()).toBe(`${proxy.url}/graphiql`);
});

test('Playground works at /staff/playground/', async () => {
  const { page } = await visit(`${proxy.url}/playground/`);
  await page.locator('.CodeMirror').first().waitFor();
  const run = page.locator('[title="Execute Query (Ctrl-Enter)"]');
  await page.getByText('List employees', { exact: true }).click();
  await run.click();
  await seeText(page, '#root', /"name": "John Doe"/);
  await page.getByText('Watch the leader', { exact: true }).click();
  await run.click();
  await seeText(page, '#root', /"kind": "CURRENT"/);
});

test('a table at /staff/ opens its query in Playground', async () => {
  const { page } = await visit(`${proxy.url}/#space=employees&name-eq=Jane Smith`);
  const playground = await openInPlayground(page);
  await seeText(playground, '.CodeMirror', /query Employees/);
  await playground.locator('[title="Execute Query (Ctrl-Enter)"]').click();
  await seeText(playground, '#root', /"name": "Jane Smith"[^]*"totalCount": 1\b/);
});
