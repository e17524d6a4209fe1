import { json } from 'node:stream/consumers';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { asObject } from '../../../../src/base/json.js';
import { findFreePorts } from '../../../../tools/testkit/free-ports.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { useBrowser, type VisitOptions } from '../../../support/browser/browser.js';
import {
  followLink,
  listAndAdd,
  replaceRunningQuery,
  seeLiveChange,
  seeText,
  watchLeaderDie,
} from '../../../support/browser/editor-scenario.js';
import { asPlayground } from '../../../support/browser/playground.js';
import { useCluster } from '../../../support/cluster.js';
import { startGateway, type TestGateway } from '../../../support/gateway.js';

/* The bundled GraphQL Playground. useBrowser checks for requests to other origins. */

const cluster = useCluster();
const visit = useBrowser();
let gateway: TestGateway;
beforeAll(async () => {
  gateway = await startGateway(cluster());
});
afterAll(() => gateway?.stop());

const openPlayground = async (options: VisitOptions = {}, url = gateway.url) =>
  asPlayground(await visit(`${url}/playground`, options));

/** Replaces the text of the query, or of the editor below the query. */
async function retype(page: Page, text: string, editor: 'main' | 'drawer' = 'main'): Promise<void> {
  await page
    .locator('.CodeMirror')
    .nth(editor === 'main' ? 0 : 1)
    .click();
  await page.keyboard.press('Control+a');
  await page.keyboard.press('Delete');
  await page.keyboard.type(text);
}

test('Playground runs its examples, and the query of a link', async () => {
  const editor = await openPlayground();
  await listAndAdd(editor, 'playground');
  await editor.choose('Live employees');
  await seeLiveChange(editor, gateway);
  await editor.page.locator('.CodeMirror').first().click();
  await replaceRunningQuery(editor);
  await followLink(editor);
});

test('the list of events does not grow without a limit', async () => {
  const { employees } = asObject(await gateway.ask('{ employees { changesCursor } }'));
  const cursor = JSON.stringify(asObject(employees)['changesCursor']);
  const { page, run, seesResult } = await openPlayground();
  await retype(page, '');
  await page.keyboard.insertText(
    `subscription { employeeChanged(after: ${cursor}) { employee { salary } } }`,
  );
  for (let salary = 1; salary <= 101; salary++) {
    await gateway.ask(`mutation { updateEmployee(input: { id: 1, salary: ${salary} }) { bookmark } }`);
  }
  await run();
  await seesResult(/not shown: 71[^]*"salary": 101/);
  expect(await page.evaluate('session().responses.size')).toBe(31);
});

test('an event is labeled with its time of arrival, and not with an age that freezes', async () => {
  const { employees } = asObject(await gateway.ask('{ employees { changesCursor } }'));
  const cursor = JSON.stringify(asObject(employees)['changesCursor']);
  const { page, run, choose, seesResult } = await openPlayground();
  await retype(page, '');
  await page.keyboard.insertText(
    `subscription { employeeChanged(after: ${cursor}) { employee { salary } } }`,
  );
  await run();
  for (const salary of [1, 2, 3]) {
    await page.clock.setFixedTime(`2030-01-01T0${salary}:00:00Z`);
    await gateway.ask(`mutation { updateEmployee(input: { id: 1, salary: ${salary} }) { bookmark } }`);
    await seesResult(new RegExp(`"salary": ${salary}`));
  }
  const times = /01:00:00[^]*"salary": 1[^]*02:00:00[^]*"salary": 2[^]*03:00:00[^]*"salary": 3/;
  await seesResult(times);

  await choose('Add an employee');
  await choose('List employees');
  await seesResult(times);
  expect(await page.locator('#root').innerText()).not.toContain(' ago');
});

test('what was typed in Playground survives a reload and a link', async () => {
  const editor = await openPlayground();
  const { page } = editor;
  await page.locator('.CodeMirror').first().click();
  await page.keyboard.insertText('# unfinished');
  await waitFor('it is stored', () => page.evaluate('/unfinished/.test(Object.values(localStorage))'));
  expect(await page.evaluate('sessionStorage.length')).toBe(0);
  await page.reload();
  await seeText(page, '#root', /# unfinished/);
  await followLink(editor);
  await editor.choose('List employees');
  await seeText(page, '#root', /# unfinished/);
});

test('a Playground subscription receives a failover', async () => {
  const playground = await openPlayground();
  await watchLeaderDie(playground, { cluster: cluster(), name: 'playground' });
  expect(new Set(playground.socketProtocols)).toEqual(new Set(['graphql-transport-ws']));
  await seeText(playground.page, '#link', /^$/);
  const newest = playground.page.locator('.CodeMirror-line', { hasText: '"ELECTED"' }).last();
  const isInView = async () => {
    const box = await newest.boundingBox();
    return box !== null && box.y > 0 && box.y + box.height < (playground.page.viewportSize()?.height ?? 0);
  };
  await waitFor('the newest event is in view', isInView);
  // Playground scrolls results into view, which must not move the page.
  const left = await playground.page.getByText('List employees', { exact: true }).boundingBox();
  expect(left?.x).toBeLessThan(20);
  expect(left?.x).toBeGreaterThanOrEqual(0);
});

test('Playground loads the schema once', async () => {
  const { page } = await openPlayground();
  let requests = 0;
  // The page before the reload may not have sent its own request yet.
  page.on('framenavigated', () => (requests = 0));
  page.on('request', (request) => {
    if (request.postData()?.includes('IntrospectionQuery')) requests += 1;
  });
  await page.reload();
  await page.getByText('Docs', { exact: true }).click();
  await page.getByText('leadershipChanged', { exact: false }).first().waitFor();
  expect(requests).toBe(1);
});

test('on a phone, Playground runs query @live, and adds it to the history once', async () => {
  const editor = await openPlayground({ width: 390 });
  await retype(editor.page, 'query @live { employee(id: 1) { position ');
  await seeLiveChange(editor, gateway);
  await editor.choose('History');
  expect(await editor.page.locator('.ReactModal__Content time').count()).toBe(1);
});

test('Playground explains invalid headers and a wrong URL, and recovers after their correction', async () => {
  const { page, choose, run, seesResult } = await openPlayground({ forgives: /404|Not found/ });
  await page.getByRole('textbox').first().press('End');
  await page.keyboard.press('x');
  const failure = page.getByText('Server cannot be reached');
  await failure.waitFor({ state: 'attached' });
  await page.keyboard.press('Backspace');
  await failure.waitFor({ state: 'detached' });

  await choose('HTTP Headers');
  await retype(page, 'Authorization: Bearer x', 'drawer');
  await seeText(page, '#link', /must be JSON, such as \{ "Authorization"/);
  await run();
  await seesResult(/HTTP headers must be JSON/);
  expect(await failure.count()).toBe(0);
  expect(await page.locator('.CodeMirror-hints').count()).toBe(0);

  await retype(page, '{"X-Note": "a"}', 'drawer');
  await seeText(page, '#link', /^$/);
  const sent = page.waitForRequest((request) => request.postData()?.includes('ListEmployees') === true);
  await run();
  expect((await sent).headers()).toMatchObject({ 'x-note': 'a' });
});

test('a Playground subscription reports a restart of the gateway, and misses no change', async () => {
  const [port] = await findFreePorts(1);
  const environment = { PORT: String(port) };
  const first = await startGateway(cluster(), environment);
  const forgives = /ERR_CONNECTION|WebSocket connection|No response from/;
  const { page, run, seesResult } = await openPlayground({ forgives }, first.url);
  const rename = (position: string) =>
    gateway.ask(`mutation { updateEmployee(input: { id: 1, position: "${position}" }) { bookmark } }`);
  const { employees } = asObject(await gateway.ask('{ employees { changesCursor } }'));
  const cursor = JSON.stringify(asObject(employees)['changesCursor']);
  await retype(page, '');
  await page.keyboard.insertText(
    `subscription { employeeChanged(after: ${cursor}) { cursor employee { position } } }`,
  );
  await run();
  await rename('Earlier');
  await seesResult(/"Earlier"/);

  await first.stop();
  await seeText(page, '#link', /Reconnecting/);
  await rename('Meanwhile');
  const second = await startGateway(cluster(), environment);
  onTestFinished(() => second.stop());
  await seesResult(/has resumed[^]*"Meanwhile"/);
  expect(await page.getByText('"Earlier"').count()).toBe(1);
  await seeText(page, '#link', /^$/);
});

test.each(['chosen', 'dismissed'])(
  'the menu of operations runs no extra operation when it is first %s',
  async (use) => {
    const { page, run, seesResult } = await openPlayground();
    const names: unknown[] = [];
    page.on('request', (request) => names.push(request.postDataJSON()?.operationName));
    await retype(page, 'query A {a: __typename} query B {b: __typename}');
    await page.waitForFunction('session().operations.size === 2');
    if (use === 'dismissed') {
      await run();
      await page.locator('.CodeMirror').first().click();
    }
    await run();
    await page.locator('#root li', { hasText: 'B' }).click();
    await seesResult(/"b": "Query"/);
    expect(names.filter((name) => name === 'A' || name === 'B')).toEqual(['B']);
  },
);

test('the controls of Playground work, and Tracing is gone', async () => {
  const { page, choose, seesResult } = await openPlayground();
  expect(await page.getByText('Tracing', { exact: true }).isVisible()).toBe(false);

  await page.context().grantPermissions(['clipboard-read']);
  await retype(page, `{ node(id: "O'Brien") }`);
  await choose('Copy CURL');
  expect(await page.evaluate('navigator.clipboard.readText()')).toContain(String.raw`O'\''Brien`);

  await retype(page, '}');
  await choose('Prettify');
  await seesResult(/Syntax Error/);

  await page.waitForFunction('editor.options.hintOptions.schema !== undefined');
  await retype(page, '{ employees');
  await page.locator('.infoType a').click();
  await seesResult(/type EmployeeConnection/);

  await choose('Schema');
  await choose('Download');
  const download = page.waitForEvent('download');
  await choose('JSON');
  const file = await (await download).createReadStream();
  expect(await json(file)).toMatchObject({ __schema: { queryType: { name: 'Query' } } });

  await page.locator('svg', { hasText: 'Settings' }).click();
  await retype(page, '}');
  await choose('Save Settings');
  await seeText(page, '#link', /not saved/);
  await retype(page, '{"editor.theme": "light"}');
  await choose('Save Settings');
  const background = await page.evaluate(
    'getComputedStyle(document.querySelector(".CodeMirror")).backgroundColor',
  );
  expect(background).toBe('rgb(238, 239, 240)');
});
