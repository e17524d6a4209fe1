import { once } from 'node:events';
import { WebSocket, WebSocketServer } from 'ws';
import { asObject } from '../../../src/base/json.js';
import { employees } from '../harness/dataset.js';

export interface CompressionResult {
  readonly isCompressed: boolean;
  readonly bytes: number;
  /** Of both ends. */
  readonly cpuMicros: number;
}

const messages = 5_000;
export const compressedRows = 20;

/** Sends a page again and again over a WebSocket of this process, each time with one other value. Per message. */
export async function measureCompression(isCompressed: boolean): Promise<CompressionResult> {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0, perMessageDeflate: isCompressed });
  await once(server, 'listening');
  const client = new WebSocket(`ws://127.0.0.1:${String(asObject(server.address())['port'])}`);
  const [[socket, request]] = await Promise.all([once(server, 'connection'), once(client, 'open')]);
  const [nodes, before] = [[...employees(compressedRows)], process.cpuUsage()];
  for (let sent = 0; sent < messages; sent += 1) {
    const changed = nodes.map((node, at) =>
      at === sent % compressedRows ? { ...node, salary: sent } : node,
    );
    socket.send(
      JSON.stringify({ id: '1', type: 'next', payload: { data: { employees: { nodes: changed } } } }),
    );
    await once(client, 'message');
  }
  const { user, system } = process.cpuUsage(before);
  const bytes = request.socket.bytesWritten / messages;
  client.terminate();
  server.close();
  return { isCompressed, bytes, cpuMicros: (user + system) / messages };
}
