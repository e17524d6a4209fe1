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
    choose: (example) => page.getByRole('tab', { name: operationNames[example] ?? example }).click(),
    run: () => page.locator('.graphiql-execute-button').click(),
    seesResult: (text) => seeText(page, '.graphiql-response', text),
  };
}
