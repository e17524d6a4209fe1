import type { Route } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { findFreePorts } from '../../../../tools/testkit/free-ports.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { useBrowser, type VisitOptions } from '../../../support/browser/browser.js';
import { seeText, watchLeaderDie } from '../../../support/browser/editor-scenario.js';
import { asGraphiql, waitForWorkers } from '../../../support/browser/graphiql.js';
import { useCluster } from '../../../support/cluster.js';
import { startGateway, type TestGateway } from '../../../support/gateway.js';

/* The bundled GraphiQL. useBrowser checks for script errors and requests to other origins. */

const cluster = useCluster();
const visit = useBrowser();
let gateway: TestGateway;
beforeAll(async () => {
  gateway = await startGateway(cluster());
});
afterAll(() => gateway?.stop());

const openGraphiql = async (url = gateway.url, options: VisitOptions = {}) =>
  asGraphiql(await visit(`${url}/graphiql`, options));

test('GraphiQL offers its tabs and its run button only when they work', async () => {
  const { page, choose, run, seesResult } = await openGraphiql();
  const held: Route[] = [];
  await page.route('**/monaco-editor-*.js', (route) => held.push(route), { times: 1 });
  await page.reload({ waitUntil: 'commit' });
  const download = await waitFor('the editor is requested', async () => held[0] ?? null);
  await page.locator('.graphiql-container').waitFor();
  expect(await page.locator('.graphiql-execute-button:visible, [role=tab]:visible').count()).toBe(0);
  await download.continue();
  await choose('Watch the leader');
  await run();
  await seesResult(/"kind": "CURRENT"/);
});

test('a GraphiQL subscription receives a failover', async () => {
  const graphiql = await openGraphiql();
  await watchLeaderDie(graphiql, { cluster: cluster(), name: 'graphiql' });
  expect(graphiql.socketProtocols).toEqual(['graphql-transport-ws']);
});

test('GraphiQL shows that the gateway is unreachable, and resumes subscriptions after a restart', async () => {
  const [port] = await findFreePorts(1);
  const environment = { PORT: String(port) };
  const first = await startGateway(cluster(), environment);
  const { page, choose, run, seesResult } = await openGraphiql(first.url, {
    forgives: /ERR_CONNECTION_REFUSED/,
  });
  const leader = await cluster().waitForLeader();
  await choose('Watch the leader');
  await run();
  await seesResult(/"kind": "CURRENT"/);
  const link = page.locator('#link');
  expect(await link.textContent()).toBe('');
  await waitForWorkers(page);

  await first.stop();
  await link.filter({ hasText: 'Gateway unreachable' }).waitFor();
  await cluster().kill(leader);
  const successor = await cluster().waitForLeader({ not: leader });
  const second = await startGateway(cluster(), environment);
  try {
    await seesResult(new RegExp(`"name": "${successor}"`));
    await seeText(page, '#link', /^$/);
    await cluster().restart(leader);
  } finally {
    await second.stop();
  }
});

test('GraphiQL links to the schema', async () => {
  const { page } = await openGraphiql();
  const download = page.waitForEvent('download');
  await page.getByRole('link', { name: 'schema.graphql' }).click();
  expect((await download).suggestedFilename()).toBe('schema.graphql');
});

test('on a phone, GraphiQL says that a subscription has ended with its tab, and sends a typed token', async () => {
  const { page, choose, run, seesResult } = await openGraphiql(gateway.url, { width: 390 });
  const addTab = () => page.locator('.graphiql-tab-add').click();
  for (const leaveTab of [addTab, () => choose('List employees')]) {
    await choose('Watch the leader');
    await run();
    await seesResult(/"kind": "CURRENT"/);
    expect(await page.locator('#link').textContent()).toBe('');
    await leaveTab();
    await page.locator('#link', { hasText: 'The subscription has stopped' }).waitFor();
    await page.getByRole('button', { name: 'Execute query' }).waitFor();
  }

  await choose('Watch the leader');
  await page.getByRole('button', { name: 'Headers' }).click();
  await page.locator('.graphiql-editor-tool').click();
  await page.keyboard.type('{"Authorization":"Bearer x"}');
  const sent = page.waitForRequest('**/graphql/stream');
  await run();
  expect((await sent).headers()).toMatchObject({ authorization: 'Bearer x' });
});
