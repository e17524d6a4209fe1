import type { Visit } from './browser.js';
import { type Editor, seeText } from './editor-scenario.js';

/** Resolves when the editor of a visit to Playground is there. */
export async function asPlayground(opened: Visit): Promise<Editor & Visit> {
  const { page } = opened;
  await page.locator('.CodeMirror').first().waitFor();
  return {
    ...opened,
    choose: (example) => page.getByText(example, { exact: true }).click(),
    run: () => page.locator('[title="Execute Query (Ctrl-Enter)"]').click(),
    seesResult: (text) => seeText(page, '#root', text),
  };
}
