import { EventEmitter, once } from 'node:events';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { savePicture, useBrowser, type VisitOptions } from '../../../support/browser/browser.js';
import { seeText } from '../../../support/browser/editor-scenario.js';
import { asGraphiql } from '../../../support/browser/graphiql.js';
import { useCluster } from '../../../support/cluster.js';
import { startGateway, type TestGateway } from '../../../support/gateway.js';

/* No control of GraphiQL destroys typed text, or hides an error. */

const cluster = useCluster({ names: ['instance001'] });
let gateway: TestGateway;
beforeAll(async () => {
  gateway = await startGateway(cluster());
});
afterAll(() => gateway.stop());
const visit = useBrowser();

const validQuery = '# my note\nquery Mine { ...Name }\nfragment Name on Query { __typename }';
const invalidQuery = '# my note\nquery Mine { a: : b }';
const queryEditor = '.graphiql-query-editor .monaco-editor';

const button = (page: Page, name: string | RegExp) => page.getByRole('button', { name });
const readQuery = (page: Page): Promise<string> =>
  page.evaluate(
    `__MONACO.editor.getModels().find((model) => model.getLanguageId() === 'graphql').getValue()`,
  );

async function retype(page: Page, text: string): Promise<void> {
  await page.locator(queryEditor).click();
  await page.keyboard.press('Control+a');
  await page.keyboard.press('Delete');
  await page.keyboard.type(text);
  await page.keyboard.press('Escape');
}

async function openWithTyped(text: string, options?: VisitOptions) {
  const graphiql = await asGraphiql(await visit(`${gateway.url}/graphiql`, options));
  await retype(graphiql.page, text);
  expect(await readQuery(graphiql.page)).toBe(text);
  return graphiql;
}

test('the page has only controls that these tests try', async () => {
  const { page } = await openWithTyped(validQuery);
  const controls = await page.locator('.graphiql-container').ariaSnapshot();
  const names = Array.from(controls.matchAll(/(?:button|radio|checkbox) "([^"]+)"/g), ([, name]) => name);
  const tabNames = await page.locator('.graphiql-tab-button').allInnerTexts();
  expect([...new Set(names).difference(new Set(tabNames))]).toEqual([
    'Run operation',
    'Show Documentation Explorer',
    'Show History',
    'Keyboard shortcuts',
    'Settings',
    'Close Tab',
    'New tab',
    'Prettify editors',
    'Copy operation',
    'Show editor tools',
    'Variables',
    'Headers',
    'Copy response',
  ]);
});

test.each([validQuery, invalidQuery])(
  'the panels, dialogs and keys leave the text %j alone',
  async (text) => {
    const { page, run, seesResult } = await openWithTyped(text, { forgives: /\b400\b/ });
    await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
    const readClipboard = () => page.evaluate<string>('navigator.clipboard.readText()');

    for (const key of ['Control+Shift+M', 'Control+s', 'Control+Shift+R']) await page.keyboard.press(key);
    await button(page, 'Copy operation').click();
    await expect.poll(readClipboard).toBe(text);

    const result = text === validQuery ? /"__typename": "Query"/ : /Syntax Error/;
    await run();
    await seesResult(result);
    await button(page, 'Copy response').click();
    await expect.poll(readClipboard).toMatch(result);

    for (const name of [/Show Documentation/, /Show History/, /Show editor tools/])
      await button(page, name).click();
    await button(page, 'Keyboard shortcuts').click();
    expect(await page.getByRole('dialog').innerText()).toMatch(/^(?!.*Merge).*Search in editor/s);
    await page.keyboard.press('Escape');
    await button(page, 'Settings').click();
    for (const choice of ['Dark', 'Spacious', 'Large', 'On', 'Off'])
      await page.getByRole('dialog').getByText(choice, { exact: true }).click();
    await button(page, 'Clear data').click();
    await page.keyboard.press('Escape');
    expect(await readQuery(page)).toBe(text);

    await button(page, 'New tab').click();
    await page.locator('.graphiql-tab-button').first().click();
    expect(await readQuery(page)).toBe(text);
  },
);

test.each(['light', 'dark'] as const)(
  'a refused mutation shows its error, also after the view Table was chosen (%s)',
  async (colorScheme) => {
    const script = `localStorage.setItem('graphiql:responseView', 'table')`;
    const refused = 'mutation { removeEmployee(input: { id: 99 }) { bookmark } }';
    const { page, run } = await openWithTyped(refused, { script, colorScheme });
    await run();
    await page.locator('.graphiql-response').getByText('EMPLOYEE_NOT_FOUND').waitFor();
    expect(await page.getByText('Table', { exact: true }).isVisible()).toBe(false);
    await savePicture(page, `graphiql-refusal-${colorScheme}`);
  },
);

test('the menu of operations runs the chosen operation, and shows its error', async () => {
  const text = 'mutation Bad { removeEmployee(input: { id: 99 }) { bookmark } }\nquery Good { __typename }';
  const { page, run, seesResult } = await openWithTyped(text);
  await run();
  await seesResult(/"__typename": "Query"/);
  await button(page, 'Choose operation to run').click();
  await page.getByRole('menu').getByText('Bad').click();
  await run();
  await seesResult(/EMPLOYEE_NOT_FOUND/);
  expect(await readQuery(page)).toBe(text);
});

test('Prettify keeps comments, can be undone, and reports a syntax error', async () => {
  const { page } = await openWithTyped(validQuery);
  for (const prettify of [
    () => page.keyboard.press('Control+Shift+P'),
    () => button(page, 'Prettify').click(),
  ]) {
    await prettify();
    await waitFor('the query is formatted', async () => (await readQuery(page)) !== validQuery);
    expect(await readQuery(page)).toContain('# my note\nquery Mine {\n  ...Name\n}');
    await page.locator(queryEditor).click();
    await page.keyboard.press('Control+z');
    expect(await readQuery(page)).toBe(validQuery);
  }

  await retype(page, invalidQuery);
  await button(page, 'Prettify').click();
  await seeText(page, '#link', /Cannot prettify\. Syntax Error/);
  expect(await readQuery(page)).toBe(invalidQuery);
});

test('Prettify does not overwrite what is typed while its formatter loads', async () => {
  const { page } = await openWithTyped(validQuery, { intercepts: true });
  await button(page, 'Show editor tools').click();
  await page.locator('.graphiql-editor-tool .monaco-editor:visible').click();
  await page.keyboard.type('{"a":1}');

  const events = new EventEmitter();
  const released = once(events, 'release');
  await page.route('**/standalone-*.js', (route) => released.then(() => route.continue()));
  await Promise.all([page.waitForRequest('**/standalone-*.js'), button(page, 'Prettify').click()]);
  await page.locator('.graphiql-editor-tool .monaco-editor:visible').click();
  await page.keyboard.type(' // later');
  events.emit('release');
  await waitFor('the query is formatted', async () => (await readQuery(page)) !== validQuery);
  await seeText(page, '.graphiql-editor-tool', /\{"a":1\}\s\/\/\slater/);
});

test('an entry of the history opens beside the typed text, and closing its tab asks first', async () => {
  const { page, run, seesResult } = await openWithTyped('query First { first: __typename }');
  await run();
  await seesResult(/"first"/);
  await retype(page, 'query Second { second: __typename }');
  await run();
  await seesResult(/"second"/);
  await retype(page, invalidQuery);

  const tabs = page.locator('.graphiql-tab-button');
  const tabCount = await tabs.count();
  await button(page, 'Show History').click();
  for (const name of ['First', 'Second']) {
    await button(page, `Set active: ${name}`).click();
    expect(await readQuery(page)).toContain(`query ${name}`);
  }
  expect(await tabs.count()).toBe(tabCount + 1);
  await tabs.first().click();
  expect(await readQuery(page)).toBe(invalidQuery);

  const questions: string[] = [];
  page.on('dialog', (dialog) => {
    questions.push(dialog.message());
    void dialog.dismiss();
  });
  await page.locator('.graphiql-tab-active .graphiql-tab-close').click();
  expect(await readQuery(page)).toBe(invalidQuery);
  // The second tab is an example.
  await tabs.nth(1).click();
  await page.locator('.graphiql-tab-active .graphiql-tab-close').click();
  await expect.poll(() => tabs.count()).toBe(tabCount);
  expect(questions).toEqual(['Close this tab, and discard its text?']);
});
