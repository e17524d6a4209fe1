import { expect, onTestFinished, test } from 'vitest';
import { startGateway } from '../../../contract/http/gateway-under-test.js';
import { useBrowser } from '../../../support/browser/browser.js';

const open = useBrowser();

test('the console is not live while its WebSocket is silent, and continues over an event stream', async () => {
  const gateway = await startGateway();
  onTestFinished(() => gateway.stop());
  const { page } = await open(gateway.url);
  let isSilent = false;
  await page.routeWebSocket('**/graphql', (socket) =>
    socket.connectToServer().onMessage((message) => isSilent || socket.send(message)),
  );
  await page.reload();
  const linkAt = async (headline: string) => {
    await page.getByText(headline, { exact: true }).waitFor();
    return page.getByTestId('link').textContent();
  };
  expect(await linkAt('Leader: instance001')).toBe('Online');
  isSilent = true;
  gateway.replicaSet.elect('instance002');
  expect(await linkAt('Last known leader: instance001')).toBe('Connecting');
  expect(await linkAt('Leader: instance002')).toBe('Online');
});
