import { expect, onTestFinished, test } from 'vitest';
import { savePicture, useBrowser } from '../../../support/browser/browser.js';
import { freeOrigin, serveExamplePages } from '../../../support/browser/example-pages.js';
import { useCluster } from '../../../support/cluster.js';
import { startGateway } from '../../../support/gateway.js';

/* The staff page of examples/react, in front of three nodes. */

const cluster = useCluster();
const open = useBrowser();

test('the staff page names each leader, and shows no error when the leader is killed', async () => {
  const gateway = await startGateway(cluster());
  onTestFinished(() => gateway.stop());
  const origin = await freeOrigin();
  onTestFinished(await serveExamplePages(origin, { GATEWAY_URL: gateway.url }));
  const { page } = await open(origin);
  const leader = await cluster().waitForLeader();
  await page.getByText(`${leader} leads`).waitFor();
  await page.evaluate(`
    window.shownErrors = [];
    new MutationObserver(() => {
      for (const { textContent } of document.querySelectorAll('[role=alert]')) if (textContent) shownErrors.push(textContent);
    }).observe(document.body, { subtree: true, childList: true, characterData: true })`);

  for (const [label, text] of Object.entries({ name: 'Ada', position: 'Engineer', salary: '4500' }))
    await page.getByLabel(label).pressSequentially(text);
  await cluster().kill(leader);
  await page.keyboard.press('Enter');

  await page.getByText('Ada, Engineer').waitFor();
  await page.getByText(`${await cluster().waitForLeader()} leads`).waitFor();
  expect(await page.getByText('Ada, Engineer').count()).toBe(1);
  expect(await page.evaluate('shownErrors')).toEqual([]);
  for (const colorScheme of ['light', 'dark'] as const) {
    await page.emulateMedia({ colorScheme });
    await savePicture(page, `staff-${colorScheme}`);
  }
});
