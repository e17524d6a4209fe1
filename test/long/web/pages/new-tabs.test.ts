import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { savePicture, useBrowser } from '../../../support/browser/browser.js';
import { seeText } from '../../../support/browser/editor-scenario.js';
import { asGraphiql } from '../../../support/browser/graphiql.js';
import { ExampleProject } from '../../../support/processes/example-project.js';

/* New browser tabs under `start`, in a project whose visitors can read nothing. */

const open = useBrowser();
let project: ExampleProject;
let privateLink: string;
let viewUrl: string;
beforeAll(async () => {
  project = await ExampleProject.start('hr');
  privateLink = await project.waitForViewAsLink();
  viewUrl = `${project.url}/#space=employees&row=2`;
});
afterAll(() => project?.stop());

const button = (page: Page, name: string | RegExp) => page.getByRole('button', { name });
const seeNoAccess = (page: Page) => seeText(page, 'main', /no space that you can read/);

async function seeViewAs(page: Page, viewer: string): Promise<void> {
  await button(page, `View as: ${viewer}`).waitFor();
  await seeText(page, 'main', /Gross pay/i);
  expect(page.url()).toBe(viewUrl);
}

test('the URL of a view shows that view in a new tab, as the user of the tab that was used last', async () => {
  const first = await open(privateLink);
  await button(first.page, 'bob').click();
  await button(first.page, 'View as: bob').waitFor();

  const second = await first.openTab(viewUrl);
  await seeViewAs(second.page, 'bob');
  await savePicture(second.page, 'view-in-new-tab');
  await button(second.page, /^View as/).click();
  await button(second.page, 'Role hr').click();
  await seeViewAs(second.page, 'hr');

  const editor = await asGraphiql(await first.openTab(`${project.url}/graphiql`));
  await button(editor.page, 'View as: hr').waitFor();

  // Playground stores typed headers, so its tabs must end with the browser tab.
  const { page: playground } = await first.openTab(`${project.url}/playground`);
  await button(playground, 'View as: hr').waitFor();
  await waitFor('the tabs are stored', () => playground.evaluate('"graphql-playground" in sessionStorage'));
  expect(JSON.stringify(await playground.context().storageState())).not.toContain('graphql-playground');

  await button(second.page, /^View as/).click();
  await button(second.page, /^Visitor$/).click();
  await seeNoAccess(second.page);
  await second.page.reload();
  await seeNoAccess(second.page);
  await first.page.reload();
  await button(first.page, 'View as: bob').waitFor();
});

test('another browser profile gets no access, and none remains after the last tab is closed', async () => {
  const keeper = await open(`${project.url}/livez`, { forgives: /favicon|404/ });
  const { page } = await keeper.openTab(privateLink);
  await button(page, 'bob').click();
  await button(page, 'View as: bob').waitFor();

  await seeNoAccess((await open(viewUrl)).page);
  expect(JSON.stringify(await page.context().storageState({ indexedDB: true }))).not.toContain('eyJ');

  await page.close();
  await seeNoAccess((await keeper.openTab(viewUrl)).page);
});

test.each(['the same tab', 'another tab'])(
  'the private link, opened in %s, leads to the view that was locked',
  async (place) => {
    const locked = await open(viewUrl);
    await seeNoAccess(locked.page);

    if (place === 'the same tab') await locked.page.goto(privateLink);
    const { page } = place === 'the same tab' ? locked : await locked.openTab(privateLink);
    await button(page, 'bob').click();
    await seeViewAs(page, 'bob');
  },
);
