import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { savePicture, useBrowser } from '../../../support/browser/browser.js';
import { seeText } from '../../../support/browser/editor-scenario.js';
import { outputAfter, saveConfig } from '../../../support/processes/edited-project.js';
import { Place } from '../../../support/processes/place.js';

const open = useBrowser();

async function startProject(dotEnv: string) {
  const place = await Place.create();
  onTestFinished(() => place.leave());
  await writeFile(join(place.directory, '.env'), dotEnv);
  const started = place.start();
  await started.waitForOutput(/Ctrl-C stops everything/);

  const config = await readFile(place.configPath, 'utf8');
  /** Saves the original config.yaml with these lines below `spaces:`. Resolves to what `start` prints. */
  const paste = (lines: string) =>
    outputAfter(started, () =>
      saveConfig(
        place,
        config.replace(/^ +spaces:\n/m, (key) => key + lines),
      ),
    );
  return { url: place.url, started, paste };
}

const secondEmployees = '      employees:\n        fields: [{ name: id, type: unsigned }]\n';

test('the examples of "Add a space" work in a new project, and each page shows a refused file', async () => {
  const { url, paste } = await startProject('');
  const { page, openTab } = await open(url);
  const link = page.getByRole('link', { name: 'Add a space' });
  const [guide] = await Promise.all([page.context().waitForEvent('page'), link.click()]);
  await guide.waitForLoadState();
  const blocks = await guide.locator('pre').allTextContents();
  const examples = blocks.filter((block) => /^ +fields:$/m.test(block));
  await guide.close();

  expect(await paste(secondEmployees)).toContain('Not reloaded');
  const refusal = /A saved file was refused[^]*config\.yaml.*line \d+.*twice/;
  await seeText(page, '[role=alert]', refusal);
  await savePicture(page, 'console-refused-file');
  await page.emulateMedia({ colorScheme: 'dark' });
  await savePicture(page, 'console-refused-file-dark');
  for (const path of ['graphiql', 'playground']) {
    const editor = await openTab(`${url}/${path}`);
    await seeText(editor.page, '#link', refusal);
    await savePicture(editor.page, `${path}-refused-file`);
    await editor.page.close();
  }

  expect(await paste(examples.join(''))).toContain('Reloaded');
  await page.getByRole('link', { name: 'Members' }).click();
  await seeText(page, '[data-testid=members]', /Ann[^]*Research/);
  await page.getByText('A saved file was refused').waitFor({ state: 'detached' });
});

test('a visitor learns that a file was refused, but only the developer learns why', async () => {
  const { url, started, paste } = await startProject('ANONYMOUS_PERMISSIONS=employees:read\nWEB_UIS=on');
  await paste(secondEmployees);

  const visitor = await open(url, { forgives: /\b401\b/ });
  await seeText(visitor.page, '[role=alert]', /still served\.\nThe terminal of start shows the reason\.$/);

  const [privateLink] = await started.waitForOutput(/http\S+#view-as=\S+/);
  const developer = await open(privateLink);
  await seeText(developer.page, '[role=alert]', /config\.yaml/);
});
