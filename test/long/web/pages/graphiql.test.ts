import { expect, onTestFinished, test } from 'vitest';
import { useBrowser } from '../../../support/browser/browser.js';
import {
  followLink,
  listAndAdd,
  replaceRunningQuery,
  seeLiveChange,
  seeText,
} from '../../../support/browser/editor-scenario.js';
import { asGraphiql } from '../../../support/browser/graphiql.js';
import { removeIndentation, typedQueries } from '../../../support/browser/typed-queries.js';
import { useCluster } from '../../../support/cluster.js';
import { startGateway } from '../../../support/gateway.js';

/* The bundled GraphiQL. useBrowser checks for script errors and requests to other origins. */

const cluster = useCluster({ names: ['instance001'] });
const visit = useBrowser();

test('GraphiQL runs its examples, the query of a link, and query @live', async () => {
  const gateway = await startGateway(cluster());
  onTestFinished(() => gateway.stop());
  const editor = await asGraphiql(await visit(`${gateway.url}/graphiql`));
  await listAndAdd(editor, 'graphiql');
  await editor.choose('Live employees');
  await seeLiveChange(editor, gateway);
  await followLink(editor);
  await editor.page.goto(`${gateway.url}/graphiql?query=query @live { employee(id: 1) { position } }`);
  await seeText(editor.page, '#root', /@live/);
  await seeLiveChange(editor, gateway);
  await editor.page.locator('.graphiql-query-editor .monaco-editor').click();
  await replaceRunningQuery(editor);
});

test('GraphiQL loses no line break and doubles no bracket of a typed query', async () => {
  const gateway = await startGateway(cluster());
  onTestFinished(() => gateway.stop());
  const { page } = await asGraphiql(await visit(`${gateway.url}/graphiql`));
  const readQuery = async () =>
    removeIndentation(
      await page.evaluate('__MONACO.editor.getEditors().find((editor) => editor.hasTextFocus()).getValue()'),
    );
  async function retype(text: string): Promise<void> {
    await page.keyboard.press('Control+a');
    await page.keyboard.press('Delete');
    await page.keyboard.type(text);
  }

  await page.locator('.graphiql-query-editor .monaco-editor').click();
  for (const query of typedQueries) {
    await retype(query);
    expect(await readQuery()).toBe(query);
  }

  await retype('{ employees { nodes { name');
  await seeText(page, '.suggest-widget.visible .focused', /^name/);
  await page.keyboard.type('\nsal');
  await seeText(page, '.suggest-widget.visible .focused', /^salary/);
  await page.keyboard.press('Enter');
  expect(await readQuery()).toContain('name\nsalary');
});
