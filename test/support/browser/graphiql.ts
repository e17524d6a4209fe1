import type { Page } from 'playwright-core';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import type { Visit } from './browser.js';
import { type Editor, seeText } from './editor-scenario.js';

const operationNames: Readonly<Record<string, string>> = {
  'List employees': 'ListEmployees',
  'Add an employee': 'AddEmployee',
  'Live employees': 'LiveEmployees',
  'Watch the leader': 'WatchLeader',
};

/** Resolves when the editor of a visit to GraphiQL is there. */
export async function asGraphiql(opened: Visit): Promise<Editor & Visit> {
  const { page } = opened;
  await page.locator('.graphiql-query-editor .monaco-editor').waitFor();
  return {
    ...opened,
    // GraphiQL names its tabs after their operations.
    choose: (example) =>
      page.locator('.graphiql-tab-button', { hasText: operationNames[example] ?? example }).click(),
    run: () => page.locator('.graphiql-execute-button-primary').click(),
    seesResult: (text) => seeText(page, '.graphiql-response', text),
  };
}

/** GraphiQL loads its parts one after another, and logs an error if the gateway is already stopped. Last, it replaces its JSON worker. */
export async function waitForWorkers(page: Page): Promise<void> {
  const isLoaded = () => {
    const urls = page.workers().map((worker) => worker.url());
    const placeOf = (name: string) => urls.findIndex((url) => url.includes(name));
    return placeOf('graphql.worker') >= 0 && placeOf('json.worker') > placeOf('graphql.worker');
  };
  await waitFor('the editor has loaded all its parts', isLoaded, { timeoutMs: 10_000 });
}
