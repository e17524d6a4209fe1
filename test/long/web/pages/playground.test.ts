import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { useBrowser, type Visit } from '../../../support/browser/browser.js';
import {
  followLink,
  listAndAdd,
  seeLiveChange,
  seeText,
  watchLeaderDie,
  type Editor,
} from '../../../support/browser/editor-scenario.js';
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

async function openPlayground(): Promise<Editor & Visit> {
  const opened = await visit(`${gateway.url}/playground`);
  const { page } = opened;
  await page.locator('.CodeMirror').first().waitFor();
  return {
    ...opened,
    choose: (example) => page.getByText(example, { exact: true }).click(),
    run: () => page.locator('[title="Execute Query (Ctrl-Enter)"]').click(),
    seesResult: (text) => seeText(page, '#root', text),
  };
}

test('Playground runs its examples, and the query of a link', async () => {
  const editor = await openPlayground();
  await listAndAdd(editor, 'playground');
  await editor.choose('Live employees');
  await seeLiveChange(editor, gateway);
  await followLink(editor);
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

test('a Playground subscription receives a failover over subscriptions-transport-ws', async () => {
  const playground = await openPlayground();
  await watchLeaderDie(playground, { cluster: cluster(), name: 'playground' });
  expect(new Set(playground.socketProtocols)).toEqual(new Set(['graphql-ws']));
  expect(await playground.page.locator('#link').textContent()).toBe('');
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
