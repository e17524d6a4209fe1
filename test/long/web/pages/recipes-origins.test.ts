import { expect, onTestFinished, test } from 'vitest';
import { type GatewayUnderTest, startGateway } from '../../../contract/http/gateway-under-test.js';
import { useBrowser, type Visit } from '../../../support/browser/browser.js';
import { freeOrigin, serveExamplePages } from '../../../support/browser/example-pages.js';

/* CORS and the development proxy of docs/clients.md, with the staff page. */

const open = useBrowser();

/** As in production: pages of this machine are not allowed by default. */
async function gatewayAllowing(...corsOrigins: string[]): Promise<GatewayUnderTest> {
  const settings = { hostNames: 'any', corsOrigins } as const;
  const gateway = await startGateway({ settings, rows: [[1, 'John Doe', 'Manager', 5000]] });
  onTestFinished(() => gateway.stop());
  return gateway;
}

const withoutProxy = ({ url }: GatewayUnderTest) => ({
  GATEWAY_URL: url,
  VITE_GRAPHQL_URL: `${url}/graphql`,
});

/** Runs a live query and a mutation. */
async function hire({ page, socketProtocols }: Visit): Promise<void> {
  await page.getByText('John Doe, Manager').waitFor();
  await page.getByLabel('name').fill('Ada');
  await page.getByLabel('position').fill('Engineer');
  await page.getByLabel('salary').fill('1');
  await page.keyboard.press('Enter');
  await page.getByText('Ada, Engineer').waitFor();
  expect(socketProtocols).toContain('graphql-transport-ws');
}

test('a page behind the development proxy needs no CORS', async () => {
  const origin = await freeOrigin();
  const gateway = await gatewayAllowing();
  onTestFinished(await serveExamplePages(origin, { GATEWAY_URL: gateway.url }));
  await hire(await open(origin));
});

test('a page of a listed origin uses the gateway directly', async () => {
  const origin = await freeOrigin();
  const gateway = await gatewayAllowing(origin);
  onTestFinished(await serveExamplePages(origin, withoutProxy(gateway)));
  await hire(await open(origin, { forgives: /^(?:request|WebSocket) to/ }));
});

test('a page of another origin gets no response and no WebSocket, and the log says why', async () => {
  const origin = await freeOrigin();
  const gateway = await gatewayAllowing('https://staff.example');
  onTestFinished(await serveExamplePages(origin, withoutProxy(gateway)));
  const { page } = await open(origin, { forgives: /\/graphql|ERR_FAILED/ });
  const failure = page.waitForEvent('requestfailed');
  await page.getByRole('button', { name: 'Add' }).click();
  await failure;
  // A page cannot tell a refused origin from a broken network, and retries until the key is too old.
  await page.clock.setFixedTime(Date.now() + 60_000);
  await page.getByText('Failed to fetch').waitFor();
  const firstEvent = await page.evaluate(`new Promise((resolve) => {
    const socket = new WebSocket('${gateway.socketUrl}', 'graphql-transport-ws');
    socket.onopen = socket.onerror = ({ type }) => resolve(type);
  })`);
  expect(firstEvent).toBe('error');
  expect(gateway.logged()).toContain(`Pages of ${origin} cannot use this gateway`);
});
