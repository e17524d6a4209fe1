import { EventEmitter, once } from 'node:events';
import { connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { expect, onTestFinished, test } from 'vitest';
import { findFreePorts } from '../../../../tools/testkit/free-ports.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { startGateway } from '../../../contract/http/gateway-under-test.js';
import { useBrowser } from '../../../support/browser/browser.js';

/* What the editors say while the handshake of a WebSocket is pending. The test controls the clock of the page. */

const visit = useBrowser();

/** Opens an editor through a proxy, and resolves when the proxy holds a handshake back. */
async function openWithHeldSocket(path: string) {
  const gateway = await startGateway();
  onTestFinished(() => gateway.stop());
  const gate = new EventEmitter();
  let isReleased = false;
  const proxy = createServer((client) => {
    client.on('error', () => {});
    client.once('data', (head: Buffer) => {
      client.pause().unshift(head);
      const forward = () =>
        pipeline(client, connect(Number(new URL(gateway.url).port), '127.0.0.1'), client, () => {});
      if (isReleased || !/^upgrade: websocket/im.test(head.toString())) {
        forward();
        return;
      }
      gate.once('release', forward);
      gate.emit('held');
    });
  });
  const [port = 0] = await findFreePorts(1);
  await once(proxy.listen(port, '127.0.0.1'), 'listening');
  onTestFinished(() => void proxy.close());

  const origin = `http://127.0.0.1:${port}`;
  const { page, socketProtocols } = await visit(`${origin}/livez`, {
    forgives: /favicon|404|WebSocket connection/,
  });
  await page.clock.install();
  await Promise.all([once(gate, 'held'), page.goto(`${origin}/${path}`, { waitUntil: 'commit' })]);

  async function release(): Promise<void> {
    isReleased = true;
    gate.emit('release');
    await waitFor('a WebSocket opens', () => socketProtocols.length > 0);
  }
  return { page, release, readNotices: () => page.locator('#link').textContent() };
}

test.each(['playground', 'graphiql'])(
  '/%s does not blame WebSockets for the time in which the page was busy',
  async (path) => {
    const { page, release, readNotices } = await openWithHeldSocket(path);
    // As after a long task, each timer that is due fires once.
    await page.clock.fastForward(6_000);
    expect(await readNotices()).not.toContain('WebSockets');
    await release();
    expect(await readNotices()).not.toContain('WebSockets');
  },
);

test.each(['playground', 'graphiql'])(
  '/%s reports a handshake that hangs, until it succeeds',
  async (path) => {
    const { page, release, readNotices } = await openWithHeldSocket(path);
    await waitFor('the notice appears', async () => {
      await page.clock.runFor(1_000);
      return (await readNotices())?.includes('WebSockets do not connect') === true;
    });
    await release();
    await expect.poll(readNotices, { timeout: 10_000 }).not.toContain('WebSockets');
  },
);
