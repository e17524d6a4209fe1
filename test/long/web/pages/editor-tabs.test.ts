import type { Page } from 'playwright-core';
import { expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { startGateway } from '../../../contract/http/gateway-under-test.js';
import { useBrowser } from '../../../support/browser/browser.js';
import { seeText } from '../../../support/browser/editor-scenario.js';
import { asGraphiql } from '../../../support/browser/graphiql.js';
import { asPlayground } from '../../../support/browser/playground.js';

const visit = useBrowser();

test.each([
  {
    path: 'graphiql',
    asEditor: asGraphiql,
    queryEditor: '.graphiql-query-editor .monaco-editor',
    tab: '.graphiql-tab-button',
    storageKey: 'graphiql:tabState',
  },
  {
    path: 'playground',
    asEditor: asPlayground,
    queryEditor: '.CodeMirror',
    tab: '.playground :has(> .close)',
    storageKey: 'graphql-playground',
  },
])(
  '/$path in two browser tabs loses no typed query',
  async ({ path, asEditor, queryEditor, tab, storageKey }) => {
    const gateway = await startGateway();
    onTestFinished(() => gateway.stop());
    const url = `${gateway.url}/${path}`;

    async function typeQuery(page: Page, name: string): Promise<void> {
      await page.locator(queryEditor).first().click();
      await page.keyboard.press('Control+a');
      await page.keyboard.insertText(`query ${name} { __typename }`);
      const isStored = `localStorage.getItem('${storageKey}')?.includes('query ${name} ') === true`;
      await waitFor(`${name} is stored`, () => page.evaluate<boolean>(isStored));
    }

    const first = await asEditor(await visit(url, { width: 1800 }));
    await typeQuery(first.page, 'Shared');
    const tabCount = await first.page.locator(tab).count();
    const second = await asEditor(await first.openTab(url));
    await seeText(second.page, queryEditor, /query Shared/);

    // Both change the same tab of the editor, in turns. Then each changes a tab of its own.
    for (const round of [1, 2]) {
      await typeQuery(first.page, `Left${round}`);
      await first.run();
      await typeQuery(second.page, `Right${round}`);
      await second.run();
    }
    await first.page.locator(tab).nth(1).click();
    await typeQuery(first.page, 'OnlyLeft');
    await second.page.locator(tab).nth(2).click();
    await typeQuery(second.page, 'OnlyRight');

    // These queries are now only in the history.
    const stored = await first.page.evaluate('Object.values(localStorage).join()');
    for (const name of ['Left1', 'Right1']) expect(stored).toContain(name);

    const third = await asEditor(await first.openTab(url));
    await seeText(third.page, queryEditor, /query OnlyRight/);
    expect(await third.page.locator(tab).count()).toBe(tabCount + 1);
    for (const [index, name] of ['Left2', 'OnlyLeft', 'OnlyRight'].entries()) {
      await third.page
        .locator(tab)
        .nth(index === 0 ? tabCount : index)
        .click();
      await seeText(third.page, queryEditor, new RegExp(`query ${name} `));
    }
    await third.page.locator(tab).first().click();
    await seeText(third.page, queryEditor, /query Right2 /);
  },
);
