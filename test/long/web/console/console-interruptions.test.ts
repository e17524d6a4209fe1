import { expect, onTestFinished, test } from 'vitest';
import { startGateway as startOnFakeNodes } from '../../../contract/http/gateway-under-test.js';
import { useBrowser } from '../../../support/browser/browser.js';
import { untilFeed, untilLeader } from '../../../support/browser/console-page.js';
import { useCluster, withSettings } from '../../../support/cluster.js';
import { startGateway } from '../../../support/gateway.js';

const cluster = useCluster({ names: ['instance001'], adjust: withSettings({ changes: false }) });
const open = useBrowser();

test('with "changes: false", the list says so, and is polled', async () => {
  const gateway = await startGateway(cluster());
  onTestFinished(() => gateway.stop());
  const { page } = await open(gateway.url, { height: 1150, colorScheme: 'dark' });
  await untilFeed(page, 'Not live: changes are not recorded');
  await gateway.ask('mutation { updateEmployee(input: {id: 1, name: "Polled"}) { bookmark } }');
  await page.getByRole('rowheader', { name: 'Polled' }).waitFor();
});

test('while its live query ends with an error, the list says so', async () => {
  const code = 'NODE_OUTDATED';
  const gateway = await startOnFakeNodes();
  onTestFinished(() => gateway.stop());
  const { page } = await open(gateway.url);
  let isFailing = true;
  await page.routeWebSocket('**/graphql', (socket) => {
    const server = socket.connectToServer();
    socket.onMessage((message) => {
      if (!isFailing || !message.includes('@live')) return server.send(message);
      const { id } = JSON.parse(String(message));
      socket.send(JSON.stringify({ id, type: 'error', payload: [{ message: code, extensions: { code } }] }));
    });
  });
  await page.reload();
  await untilFeed(page, 'Not live: a node is outdated');
  expect(await page.getByTestId('employees').getAttribute('aria-busy')).toBe('false');
  isFailing = false;
  await untilFeed(page, 'Live');
});

test('when an outage ends, the list reads again without its pause', async () => {
  const gateway = await startOnFakeNodes();
  onTestFinished(() => gateway.stop());
  // The long pause after a refused read never ends.
  const script = `{
    const original = window.setTimeout;
    window.setTimeout = (run, delayMs, ...args) => original(run, delayMs > 5_000 ? 3_600_000 : delayMs, ...args);
  }`;
  const { page } = await open(gateway.url, { intercepts: true, script });
  await untilFeed(page, 'Live');
  let isFailing = true;
  await page.route('**/write-status.json', (route) =>
    route.fulfill({ json: { writable: isFailing ? 'none' : 'all' } }),
  );
  await page.route('**/graphql', (route) => {
    if (!isFailing) return route.continue();
    return route.fulfill({
      json: { errors: [{ message: 'Refused', extensions: { code: 'NOT_AVAILABLE' } }] },
    });
  });
  await page.reload();
  await page.getByTestId('link').getByText('Writes blocked').waitFor();
  await page.getByRole('alert').getByText('Refused').waitFor();
  isFailing = false;
  await untilFeed(page, 'Live');
});

test('a slow poll claims no outage while the page sees the leader', async () => {
  const gateway = await startOnFakeNodes();
  onTestFinished(() => gateway.stop());
  const { page } = await open(gateway.url, { intercepts: true });
  await untilLeader(page);
  await page.route('**/write-status.json', (route) => route.fulfill({ json: { writable: 'none' } }));
  await page.getByTestId('link').getByText('Writes blocked').waitFor();

  // From now on, no poll gets a response.
  await page.route('**/write-status.json', () => undefined);
  await page.getByTestId('link').getByText('Online').waitFor();
  for (let polls = 0; polls < 2; polls++) await page.waitForRequest('**/write-status.json');
  expect(await page.getByTestId('write-outage').innerText()).toBe('');
});
