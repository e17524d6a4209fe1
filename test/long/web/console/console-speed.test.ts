import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { useBrowser } from '../../../support/browser/browser.js';
import { untilLedAndLoaded } from '../../../support/browser/console-page.js';
import { useCluster } from '../../../support/cluster.js';
import { type TestGateway, startGateway } from '../../../support/gateway.js';

const cluster = useCluster();
const open = useBrowser();
let gateway: TestGateway;
beforeAll(async () => {
  gateway = await startGateway(cluster());
});
afterAll(() => gateway.stop());

interface Paint {
  readonly firstPaintMs: number;
  readonly bytes: number;
}

const recordDrawnMs = `new MutationObserver((_changes, observer) => {
  if (document.querySelector('[data-testid=employees][aria-busy=false]') === null) return;
  window.drawnMs = performance.now();
  observer.disconnect();
}).observe(document, { childList: true, subtree: true, attributes: true })`;

// Prints the times. They depend on the machine, so only the size is checked.
test('the first view of the console loads less than 60 KiB', async () => {
  const { page } = await open(gateway.url, { script: recordDrawnMs });
  await untilLedAndLoaded(page);
  await waitFor('the first paint is reported', () =>
    page.evaluate<boolean>(`performance.getEntriesByName('first-contentful-paint').length > 0`),
  );
  const drawnMs = await page.evaluate<number>('window.drawnMs');
  const { firstPaintMs, bytes } = await page.evaluate<Paint>(`({
      firstPaintMs: performance.getEntriesByName('first-contentful-paint')[0].startTime,
      bytes: [...performance.getEntriesByType('navigation'), ...performance.getEntriesByType('resource')]
        .filter(({ name }) => new URL(name).pathname === '/' || name.includes('/pages/console/'))
        .reduce((sum, { encodedBodySize }) => sum + encodedBodySize, 0),
    })`);
  process.stderr.write(
    `console-speed: ${bytes} bytes, first contentful paint ${Math.round(firstPaintMs)} ms, rows drawn ${Math.round(drawnMs)} ms\n`,
  );
  // All files that the page has asked for, compressed.
  expect(bytes).toBeGreaterThan(0);
  expect(bytes).toBeLessThan(60 * 1024);
});
