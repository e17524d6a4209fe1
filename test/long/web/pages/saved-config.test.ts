import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { useBrowser } from '../../../support/browser/browser.js';
import { seeText } from '../../../support/browser/editor-scenario.js';
import { declareBooks, optionalText } from '../../../support/processes/edited-project.js';
import { Place } from '../../../support/processes/place.js';

const name = '<b>Bücher</b> 100% 図書';
let place: Place;

beforeAll(async () => {
  place = await Place.create();
  await declareBooks(place);
  await writeFile(join(place.directory, 'package.json'), JSON.stringify({ name }));
  await place.start().waitForOutput(/Ctrl-C stops everything/);
});
afterAll(() => place?.leave());
const open = useBrowser();

test('the console has the name of the project, shows a saved field, and keeps what was typed', async () => {
  const { page } = await open(`${place.url}/#space=books&edit=1`);
  await page.locator('#field-title').fill('Unfinished');
  await declareBooks(place, { name: 'author', type: 'string', default: 'Anonymous' });
  await seeText(page, '[data-testid=books]', /Anonymous/);
  await page.locator('#field-author').waitFor();
  expect(await page.locator('#field-title').inputValue()).toBe('Unfinished');
  expect(await page.locator('h1').textContent()).toBe(name);
  expect(await page.title()).toContain(name);
  expect(await page.content()).not.toMatch(/employee/i);
});

test('GraphiQL shows a saved field, and keeps what was typed', async () => {
  const { page } = await open(`${place.url}/graphiql`);
  await page.locator('.graphiql-query-editor .monaco-editor').click();
  await page.keyboard.insertText('# unfinished');
  await page.getByRole('button', { name: 'Show Documentation Explorer' }).click();
  await page.getByRole('button', { name: 'TYPE Book', exact: true }).click();
  await declareBooks(place, optionalText('genre'));
  await seeText(page, '.graphiql-doc-explorer', /genre/);
  await seeText(page, '.graphiql-query-editor', /ListBooks[^]*# unfinished/);
  expect(await page.title()).toBe(`GraphiQL · ${name}`);
});

test('Playground shows a saved field, and keeps what was typed', async () => {
  const { page } = await open(`${place.url}/playground`);
  await page.locator('.CodeMirror').first().click();
  await page.keyboard.insertText('# unfinished');
  await page.getByText('Schema', { exact: true }).click();
  await seeText(page, '#root', /type Query|input Add|directive @/);
  await declareBooks(place, optionalText('isbn'));
  await seeText(page, '#root', /isbn/);
  await seeText(page, '#root', /# unfinished/);
  expect(await page.title()).toBe(`GraphQL Playground · ${name}`);
});
