import type { Page } from 'playwright-core';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import type { TestCluster } from '../cluster.js';
import type { TestGateway } from '../gateway.js';
import { savePicture } from './browser.js';

/** What the tests do in an editor of operations, whichever it is. */
export interface Editor {
  readonly page: Page;
  /** Goes to the tab of an example. */
  readonly choose: (example: string) => Promise<void>;
  readonly run: () => Promise<void>;
  /** Resolves when the results, as JSON, hold such a text. */
  readonly seesResult: (text: RegExp) => Promise<void>;
}

/** Lists the employees, then adds one: the examples, as they come. */
export async function listAndAdd({ page, choose, run, seesResult }: Editor, name: string): Promise<void> {
  await choose('List employees');
  await run();
  await seesResult(/"totalCount": \d/);
  await seesResult(/"name": "John Doe"/);
  await savePicture(page, `${name}-query`);
  await choose('Add an employee');
  await run();
  await seesResult(/"bookmark":\s+"/);
  await savePicture(page, `${name}-mutation`);
}

/** Runs the live query that the editor shows, and sees a change of another client. */
export async function seeLiveChange({ run, seesResult }: Editor, gateway: TestGateway): Promise<void> {
  const rename = (position: string) =>
    gateway.ask(`mutation { updateEmployee(input: { id: 1, position: "${position}" }) { bookmark } }`);
  await rename('Before');
  await run();
  await seesResult(/"position": "Before"/);
  await rename('After');
  await seesResult(/"position": "After"/);
}

/** Replaces the text of a running operation in the focused editor, and runs the new text with one Ctrl+Enter. */
export async function replaceRunningQuery({ page, seesResult }: Editor): Promise<void> {
  await page.keyboard.press('Control+a');
  await page.keyboard.press('Delete');
  await page.keyboard.type('{ replaced: __typename }');
  await page.keyboard.press('Control+Enter');
  await seesResult(/"replaced": "Query"/);
}

/** Follows a link to an operation with variables, in an editor that has stored its tabs already. */
export async function followLink({ page, run, seesResult }: Editor): Promise<void> {
  const query = 'query ($id: ID!) { linked: employee(id: $id) { name } }';
  await page.goto(`${page.url()}?${new URLSearchParams({ query, variables: '{"id": 2}' }).toString()}`);
  await seeText(page, '#root', /linked: employee/);
  await run();
  await seesResult(/"linked":[^}]*"Jane Smith"/);
}

/** Watches the leader, kills its process, and sees that another leads. */
export async function watchLeaderDie(
  { page, choose, run, seesResult }: Editor,
  { cluster, name }: { readonly cluster: TestCluster; readonly name: string },
): Promise<void> {
  const leader = await cluster.waitForLeader();
  await choose('Watch the leader');
  await run();
  await seesResult(/"kind": "CURRENT"/);
  await seesResult(new RegExp(`"name": "${leader}"`));
  await cluster.kill(leader);
  const successor = await cluster.waitForLeader({ not: leader });
  await seesResult(/"kind": "ELECTED"/);
  await seesResult(new RegExp(`"name": "${successor}"`));
  await savePicture(page, `${name}-failover`);
  await cluster.restart(leader);
}

/** Waits until a part of the page shows such a text. Editors put spaces that do not break where a text has plain ones. */
export async function seeText(page: Page, selector: string, text: RegExp): Promise<void> {
  await waitFor(`${selector} shows ${text}`, async () => {
    const shown = await page.locator(selector).allInnerTexts();
    if (shown.some((part) => text.test(part.replaceAll('\u00A0', ' ')))) return true;
    throw new Error(`It shows ${JSON.stringify(shown)}`);
  });
}
