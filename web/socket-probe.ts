import { toGatewayUrl } from './gateway-url.js';
import { isGatewayResponding } from './page-headers.js';
import { startResponseTimer } from './response-timer.js';
import { connectTimeoutMs } from './socket-client.js';

interface ProbeListener {
  /** The gateway responds over HTTP, but the WebSocket has failed or hangs. */
  readonly onBlocked: () => void;
  /** Can follow `onBlocked`, if the handshake was only slow. */
  readonly onOpen?: () => void;
}

/** Tests whether WebSockets connect. Reports nothing while the gateway itself is down or busy. */
export async function probeSockets({ onBlocked, onOpen }: ProbeListener): Promise<void> {
  const socket = new WebSocket(toGatewayUrl('graphql').href.replace(/^http/, 'ws'), 'graphql-transport-ws');
  let hasOpened = false;
  const settled = new Promise<void>((resolve) => {
    socket.addEventListener('error', () => resolve());
    socket.addEventListener('open', () => {
      hasOpened = true;
      socket.close();
      onOpen?.();
      resolve();
    });
  });
  const waitForHandshake = () =>
    Promise.race([settled, new Promise<void>((resolve) => startResponseTimer(connectTimeoutMs, resolve))]);

  await waitForHandshake();
  if (hasOpened || !(await isGatewayResponding())) return;
  // The gateway may have been busy until this response.
  await waitForHandshake();
  if (!hasOpened) onBlocked();
}
