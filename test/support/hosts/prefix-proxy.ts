import { once } from 'node:events';
import { createServer, request as send, type IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';

/** A proxy that serves a gateway below `/staff`, and removes this path, as `proxy_pass` of nginx does. */
export interface PrefixProxy {
  /** Without a slash at its end. */
  readonly url: string;
  stop(): Promise<void>;
}

const prefix = '/staff';

/** `choose` returns the URL of a gateway for each request, or null to block it. */
export async function startPrefixProxy(
  choose: (request: IncomingMessage) => string | null,
): Promise<PrefixProxy> {
  function forward(request: IncomingMessage) {
    const { url = '', method, headers } = request;
    const target = choose(request);
    if (target === null || !url.startsWith(prefix)) return null;
    return send(`${target}/${url.slice(prefix.length).replace(/^\//, '')}`, {
      method,
      headers: { ...headers, host: new URL(target).host },
    });
  }

  const server = createServer((request, response) => {
    const forwarded = forward(request);
    if (forwarded === null) {
      response.writeHead(404).end();
      return;
    }
    response.on('close', () => forwarded.destroy());
    forwarded.on('response', (answer) => {
      response.writeHead(answer.statusCode ?? 502, answer.headers);
      answer.pipe(response);
    });
    forwarded.on('error', () => response.destroy());
    request.pipe(forwarded);
  });
  // `closeAllConnections` leaves these open.
  const upgradedSockets: Duplex[] = [];
  server.on('upgrade', (request, socket) => {
    upgradedSockets.push(socket);
    const forwarded = forward(request);
    if (forwarded === null) {
      socket.destroy();
      return;
    }
    forwarded.on('upgrade', ({ headers }, upstream) => {
      const lines = Object.entries(headers).map(([name, value]) => `${name}: ${String(value)}`);
      socket.write(`HTTP/1.1 101 Switching Protocols\r\n${lines.join('\r\n')}\r\n\r\n`);
      upstream.on('error', () => socket.destroy());
      socket.on('error', () => upstream.destroy());
      upstream.pipe(socket).pipe(upstream);
    });
    forwarded.on('error', () => socket.destroy());
    forwarded.end();
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('The proxy listens on no TCP port');
  return {
    url: `http://127.0.0.1:${address.port}${prefix}`,
    stop: async () => {
      server.closeAllConnections();
      for (const socket of upgradedSockets) socket.destroy();
      server.close();
      await once(server, 'close');
    },
  };
}
