import type { Page, Route } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { asObject } from '../../../../src/base/json.js';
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

/** Resolves to the whole text of the response. The page has only the lines that are in view. */
const readResponse = (page: Page): Promise<string> =>
  page.evaluate('__MONACO.editor.getEditors().find((editor) => editor.getRawOptions().readOnly).getValue()');

test('GraphiQL offers its tabs and its run button only when they work', async () => {
  const { page, choose, run, seesResult } = await openGraphiql();
  const held: Route[] = [];
  await page.route('**/monaco-editor-*.js', (route) => held.push(route), { times: 1 });
  await page.reload({ waitUntil: 'commit' });
  const download = await waitFor('the editor is requested', async () => held[0] ?? null);
  await page.locator('.graphiql-container').waitFor();
  expect(
    await page.locator('.graphiql-execute-button-primary:visible, .graphiql-tab-button:visible').count(),
  ).toBe(0);
  await download.continue();
  await choose('Watch the leader');
  await run();
  await seesResult(/"kind": "CURRENT"/);
});

test('a GraphiQL subscription receives a failover', async () => {
  const graphiql = await openGraphiql();
  await watchLeaderDie(graphiql, { cluster: cluster(), name: 'graphiql' });
  expect(graphiql.socketProtocols).toEqual(['graphql-transport-ws']);
  expect(await readResponse(graphiql.page)).toMatch(/"ELECTED"[^]*"LOST"[^]*"CURRENT"/);
});

test('GraphiQL lists the latest 30 events, newest first, but only the newest result of a live query', async () => {
  const setSalary = (salary: number) =>
    gateway.ask(`mutation { updateEmployee(input: { id: 1, salary: ${salary} }) { bookmark } }`);
  const openWith = async (query: string) =>
    asGraphiql(await visit(`${gateway.url}/graphiql?query=${encodeURIComponent(query)}`));
  const { employees } = asObject(await gateway.ask('{ employees { changesCursor } }'));
  const cursor = JSON.stringify(asObject(employees)['changesCursor']);
  for (let salary = 1; salary <= 32; salary++) await setSalary(salary);

  const events = await openWith(`subscription { employeeChanged(after: ${cursor}) { employee { salary } } }`);
  await events.run();
  await events.seesResult(/#32, received at \d\d:\d\d:\d\d/);
  const text = await readResponse(events.page);
  const salaries = [...text.matchAll(/"salary": (\d+)/g)].map(([, salary]) => Number(salary));
  expect(salaries).toEqual(Array.from({ length: 30 }, (_, index) => 32 - index));
  expect(text).toContain('Earlier events that are not shown: 2');

  const live = await openWith('query @live { employee(id: 1) { salary } }');
  await live.run();
  await live.seesResult(/"salary": 32/);
  await setSalary(33);
  await live.seesResult(/"salary": 33/);
  expect(JSON.parse(await readResponse(live.page))).toEqual({ data: { employee: { salary: 33 } } });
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
    await waitFor('the list shows the gap', async () =>
      /"CURRENT"[^]*has started again[^]*"CURRENT"/.test(await readResponse(page)),
    );
    await cluster().restart(leader);
  } finally {
    await second.stop();
  }
});

test('in GraphiQL, Enter leads from the frame of the editor to its text', async () => {
  const { page, seesResult } = await openGraphiql();
  await page.getByRole('button', { name: 'Copy operation' }).focus();
  for (const key of ['Tab', 'Enter', 'Control+a', 'Delete']) await page.keyboard.press(key);
  await page.keyboard.type('{ typed: __typename }');
  await page.keyboard.press('Control+Enter');
  await seesResult(/"typed": "Query"/);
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
    await page.getByRole('button', { name: 'Run operation' }).waitFor();
  }

  await choose('Watch the leader');
  await page.getByRole('button', { name: 'Show editor tools' }).click();
  await page.getByText('Headers', { exact: true }).click();
  await page.locator('.graphiql-editor-tool .monaco-editor:visible').click();
  await page.keyboard.type('{"Authorization":"Bearer x"}');
  const sent = page.waitForRequest('**/graphql/stream');
  await run();
  expect((await sent).headers()).toMatchObject({ authorization: 'Bearer x' });

  // Neither the tabs nor the history have the token, and no collection can get it.
  await page.locator('.graphiql-query-editor .monaco-editor').click();
  await page.keyboard.insertText('# edited');
  const readStorage = () => page.evaluate<string>('JSON.stringify([localStorage, sessionStorage])');
  await waitFor('the tab is stored', () =>
    page.evaluate<boolean>(`localStorage.getItem('graphiql:tabState').includes('# edited')`),
  );
  expect(await readStorage()).not.toContain('Bearer x');
  expect(await page.getByRole('button', { name: /Collections|Save operation/ }).count()).toBe(0);
});
