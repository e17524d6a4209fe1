import { EventEmitter, once } from 'node:events';
import { text as readText } from 'node:stream/consumers';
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
  const introspection = page.waitForResponse(
    (response) => response.request().postData()?.includes('IntrospectionQuery') === true,
  );
  await page.goto(`${gateway.url}/playground`);
  await (await introspection).finished();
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

const editors = [
  { path: 'playground', editor: '.CodeMirror', hint: '.CodeMirror-hint' },
  { path: 'graphiql', editor: '.graphiql-query-editor .monaco-editor', hint: '.suggest-widget .label-name' },
];

test.for(editors)(
  '$path completes with the last schema of `start` until it has the current one',
  async ({ path, editor, hint }) => {
    const { page } = await open('about:blank', { forgives: /request to|WebSocket to/, intercepts: true });
    // Only the gateway of `start` sends this header.
    await page.route(`**/${path}`, async (route) => {
      if (route.request().method() !== 'HEAD') return route.continue();
      return route.fulfill({ headers: { 'x-schema-id': '1', 'x-project': 'Many' } });
    });
    const completes = (name: string) =>
      waitFor(`${name} is completed`, async () => {
        await page.keyboard.press('Escape');
        await page.keyboard.press('Control+Space');
        const shown = page.locator(hint).getByText(name, { exact: true }).waitFor({ timeout: 1000 });
        return shown.then(() => true).catch(() => false);
      });

    await page.goto(`${gateway.url}/${path}`);
    const isKept = `caches.match('graphql?project=Many').then((response) => response !== undefined)`;
    await waitFor('the schema is kept', () => page.evaluate<boolean>(isKept));

    const events = new EventEmitter();
    const building = once(events, 'built');
    await page.route('**/graphql', async (route) => {
      if (route.request().postData()?.includes('IntrospectionQuery') !== true) return route.continue();
      await building;
      const text = await (await route.fetch()).text();
      return route.fulfill({ body: text.replaceAll('"amount"', '"amountDue"') });
    });
    await page.reload();
    await page.locator(editor).first().click();
    await page.keyboard.press('Control+a');
    await page.keyboard.type('{ abRecords { nodes { a');
    await completes('amount');
    await page.getByText('Loading the schema').waitFor();

    events.emit('built');
    await completes('amountDue');
    await page.getByText('Loading the schema').waitFor({ state: 'detached' });
  },
);

test('the tab Schema of Playground shows and downloads the text of the gateway', async () => {
  const { page } = await open(`${gateway.url}/playground`);
  await page.getByText('Schema', { exact: true }).click();
  await page.getByText('type AbRecord implements Node').waitFor();
  expect(await page.locator('.CodeMirror-line', { hasText: '"""' }).count()).toBe(0);

  await page.getByRole('button', { name: 'Download' }).click();
  const download = page.waitForEvent('download');
  await page.getByRole('button', { name: 'SDL' }).click();
  const file = await (await download).createReadStream();
  const served = await fetch(`${gateway.url}/schema.graphql`);
  expect((await readText(file)) === (await served.text())).toBe(true);
  expect(await page.evaluate('caches.keys()')).toEqual([]);
});

test('the page of a row with many lists begins with those that have rows, and follows other users', async () => {
  await gateway.ask('mutation { addBkRecord(input: { title: "Late", organizationId: 1 }) { bookmark } }');
  const { page } = await open(`${gateway.url}/#space=organizations&row=1`);
  await page.getByRole('region', { name: 'Bk records' }).getByText('Late').waitFor();
  expect(await page.getByRole('region', { name: / records/ }).count()).toBe(1);

  await page.getByText('Empty lists (44)').click();
  await page.getByRole('link', { name: 'Add ac record' }).waitFor();

  const { addAcRecord } = Object(
    await gateway.ask(
      'mutation { addAcRecord(input: { title: "Foreign", organizationId: 1 }) { acRecord { id } } }',
    ),
  );
  await page.getByText('Empty lists (43)').waitFor();
  await page.getByRole('region', { name: 'Ac records' }).getByText('Foreign').waitFor();
  await gateway.ask(`mutation { removeAcRecord(input: { id: ${addAcRecord.acRecord.id} }) { bookmark } }`);
  await page.getByText('Empty lists (44)').waitFor();
  // A page that only polls would say so.
  await page.getByText('Not live').waitFor({ state: 'detached' });

  await page.getByRole('searchbox', { name: 'Find a list' }).fill('ad rec');
  await page.getByText('Empty lists').waitFor({ state: 'detached' });
  await page.getByRole('link', { name: 'Add ad record' }).waitFor();
});
