import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { realpath } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { text } from 'node:stream/consumers';
import { OperatorError } from '../errors.js';

/**
 * Locks a data directory, so that no other process starts nodes in it. Returns a function that unlocks it. Rejects with
 * OperatorError if it is locked.
 *
 * The lock is a unix socket in Linux's abstract namespace: the kernel removes it with the process, so it is never stale. It sends
 * the id of the process to clients. On other systems, Tarantool's lock on its log directory must suffice.
 */
export async function lockDirectory(directory: string): Promise<() => void> {
  if (process.platform !== 'linux') return () => {};
  const digest = createHash('sha256')
    .update(await realpath(directory))
    .digest('hex')
    .slice(0, 32);
  const name = `\0employee-gateway-${digest}`;
  const server = createServer((socket) => socket.on('error', () => {}).end(String(process.pid)));
  server.listen(name);
  try {
    await once(server, 'listening');
  } catch (error) {
    const holder = await readHolder(name);
    const stop = /^\d+$/.test(holder)
      ? ` (process ${holder}): stop it with Ctrl-C in its terminal or with "kill ${holder}"`
      : '';
    throw new OperatorError(
      `The nodes in ${directory} are already running`,
      [
        `another employee-gateway start runs them${stop}, connect to them with employee-gateway serve, or set DATA_DIR and other ports`,
      ],
      { cause: error },
    );
  }
  server.unref();
  return () => void server.close();
}

async function readHolder(name: string): Promise<string> {
  const socket = connect(name);
  try {
    // A frozen process accepts connections but sends nothing.
    return await Promise.race([text(socket), once(AbortSignal.timeout(1_000), 'abort').then(() => '')]);
  } catch {
    return '';
  } finally {
    socket.destroy();
  }
}
