import { createConnection, createServer } from 'node:net';
import { once } from 'node:events';
import type { Address } from '../base/address.js';
import { explainOpenFileLimit } from '../base/open-files.js';

/**
 * Whether this process could listen on an address.
 *
 * - `taken`: another process listens there.
 * - `impossible`: the address is not one of this machine, or a privilege is missing. `reason` is a system error code.
 */
type PortState =
  | { readonly kind: 'free' }
  | { readonly kind: 'taken'; readonly byTarantool: boolean }
  | { readonly kind: 'impossible'; readonly reason: string };

/** Tarantool sends its greeting as soon as a client connects. Most other servers send nothing. */
const greetingTimeoutMs = 500;

/**
 * Tests an address by listening on it for a moment. The host `*` means all interfaces. Rejects only if this process has reached
 * its limit of open files.
 */
export async function probePort({ host, port }: Address): Promise<PortState> {
  try {
    await listenBriefly({ host, port });
    return { kind: 'free' };
  } catch (error) {
    const hasTooManyOpenFiles = explainOpenFileLimit(error) !== null;
    if (hasTooManyOpenFiles) throw error;

    const code = error instanceof Error && 'code' in error ? String(error.code) : String(error);
    if (code !== 'EADDRINUSE') return { kind: 'impossible', reason: code };

    const byTarantool = await hasTarantoolGreeting({ host, port });
    return { kind: 'taken', byTarantool };
  }
}

/** True if this process could listen on the address. Unlike `probePort`, never connects to the program that has the port. */
export const isPortFree = (address: Address): Promise<boolean> =>
  listenBriefly(address).then(
    () => true,
    () => false,
  );

async function listenBriefly({ host, port }: Address): Promise<void> {
  const server = createServer();
  server.listen({ host: host === '*' ? '0.0.0.0' : host, port });
  await once(server, 'listening');
  server.close();
  await once(server, 'close');
}

/** Connects to the address, and resolves to true if the server identifies itself as Tarantool. */
async function hasTarantoolGreeting({ host, port }: Address): Promise<boolean> {
  const socket = createConnection({ host: host === '*' ? '127.0.0.1' : host, port });
  try {
    const signal = AbortSignal.timeout(greetingTimeoutMs);
    const [greeting]: unknown[] = await once(socket, 'data', { signal });
    return Buffer.isBuffer(greeting) && greeting.toString('latin1').startsWith('Tarantool');
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}
