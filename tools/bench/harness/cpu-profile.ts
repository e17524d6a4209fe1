import { on, once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { WebSocket } from 'ws';
import { z } from 'zod';
import { asObject } from '../../../src/base/json.js';

const timeoutMs = 60_000;
const targetsSchema = z.tuple([z.object({ webSocketDebuggerUrl: z.string() })]);

/** The value of NODE_OPTIONS that lets `recordCpuProfile` reach a process. */
export const formatInspectOption = (port: number): string => `--inspect=127.0.0.1:${port}`;

/** Writes a CPU profile of another Node process during `work`, as `node --cpu-prof` does for a whole run. */
export async function recordCpuProfile<T>(
  { port, path }: { readonly port: number; readonly path: string },
  work: () => Promise<T>,
): Promise<T> {
  const response = await fetch(`http://127.0.0.1:${port}/json`, { signal: AbortSignal.timeout(timeoutMs) });
  const [target] = targetsSchema.parse(await response.json());
  const socket = new WebSocket(target.webSocketDebuggerUrl, { maxPayload: 0 });
  try {
    await once(socket, 'open', { signal: AbortSignal.timeout(timeoutMs) });
    await call(socket, 'Profiler.enable');
    await call(socket, 'Profiler.start');
    const result = await work();
    const { profile } = await call(socket, 'Profiler.stop');
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, JSON.stringify(profile));
    return result;
  } finally {
    socket.terminate();
  }
}

/** Resolves to the result of a method of the inspector protocol. */
async function call(socket: WebSocket, method: string): Promise<Readonly<Record<string, unknown>>> {
  const messages = on(socket, 'message', { signal: AbortSignal.timeout(timeoutMs) });
  socket.send(JSON.stringify({ id: 1, method }));
  for await (const [data] of messages) {
    const { id, result } = asObject(JSON.parse(String(data)));
    // Events have no id.
    if (id !== undefined) return asObject(result);
  }
  throw new Error(`The inspector has not replied to ${method}`);
}
