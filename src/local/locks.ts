import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { realpath } from 'node:fs/promises';
import { connect, createServer, type Socket } from 'node:net';
import { dirname } from 'node:path';
import { text } from 'node:stream/consumers';
import { formatAddress } from '../base/address.js';
import type { ClusterDefinition } from '../config/cluster-config.js';
import { OperatorError } from '../base/errors.js';

/*
 * Locks of the data directories and addresses of local nodes. A lock is a unix socket in Linux's abstract namespace: the kernel
 * removes it with the process, so it is never stale. The socket sends "<pid> <project folder>" to each client that connects.
 * On other systems, Tarantool's own lock on its log directory must suffice.
 */

interface LockOptions {
  readonly cluster: ClusterDefinition;
  /** The cleanup steps, to which the release of the lock is added. */
  readonly releases: AsyncDisposableStack;
}

/** The process that holds a lock. */
interface LockHolder {
  readonly pid: string;
  /** The folder of its config.yaml. Undefined if the reply has only the id. */
  readonly projectFolder: string | undefined;
}

/** How long to wait for the reply of a lock's holder. A frozen holder accepts connections but sends nothing. */
const holderTimeoutMs = 1_000;

/** Locks a data directory, so that no other process starts nodes in it. Rejects with OperatorError if it is already locked. */
export async function lockDirectory(directory: string, options: LockOptions): Promise<void> {
  const key = await realpath(directory);
  const isAcquired = await tryLock(key, options);
  if (isAcquired) return;

  const holder = await readHolder(key);
  const ownFolder = await resolveProjectFolder(options.cluster);
  const stopAdvice =
    holder === null
      ? ': stop it'
      : ` (process ${holder.pid}): stop it with Ctrl-C in its terminal or with "kill ${holder.pid}"`;
  const isSameProject = holder?.projectFolder === ownFolder;
  const serveAdvice = isSameProject ? 'connect to them with employee-gateway serve, ' : '';
  throw new OperatorError(`The nodes in ${directory} are already running`, [
    `another employee-gateway start runs them${stopAdvice}, ${serveAdvice}or set DATA_DIR and other ports`,
  ]);
}

/** True if the process exists, and the data directory is locked. Needs no reply from the process, which can be busy. */
export async function holdsDirectoryLock(pid: number, directory: string): Promise<boolean> {
  try {
    process.kill(pid, 0);
    if (process.platform !== 'linux') return true;

    const socket = connectToLock(await realpath(directory));
    await once(socket, 'connect');
    socket.destroy();
    return true;
  } catch {
    // The process, the directory or the lock is gone.
    return false;
  }
}

/** Takes the lock of `key`: the real path of a data directory, or an address. Resolves to false if the lock is already held. */
export async function tryLock(key: string, { cluster, releases }: LockOptions): Promise<boolean> {
  if (process.platform !== 'linux') return true;

  const projectFolder = await resolveProjectFolder(cluster);
  const server = createServer((socket) => {
    // A client that disconnects early must not crash this process.
    socket.on('error', () => {});
    socket.end(`${process.pid} ${projectFolder}`);
  });
  releases.defer(() => void server.close());
  server.unref();
  server.listen(buildSocketPath(key));

  try {
    await once(server, 'listening');
    return true;
  } catch (error) {
    if (isAddressInUse(error)) return false;
    throw error;
  }
}

const isAddressInUse = (error: unknown): boolean =>
  error instanceof Error && 'code' in error && error.code === 'EADDRINUSE';

/**
 * Resolves to one warning if another project has locked the address of a node, else to an empty list. A copy of a project has the
 * same addresses and passwords, so a command would otherwise use the nodes of the other project unnoticed.
 */
export async function findOtherProjectWarnings(cluster: ClusterDefinition): Promise<readonly string[]> {
  const ownFolder = await resolveProjectFolder(cluster);
  for (const address of cluster.nodes.map(formatAddress)) {
    const holder = await readHolder(address);
    const holderFolder = holder?.projectFolder;
    if (holderFolder === undefined || holderFolder === ownFolder) continue;
    return [
      `${address} is a node of another project, ${holderFolder}, and has its data: stop it, or change the ports in ${cluster.path}`,
    ];
  }
  return [];
}

const resolveProjectFolder = ({ path }: ClusterDefinition): Promise<string> => realpath(dirname(path));

/** The key is hashed because socket names are short. The leading NUL selects the abstract namespace. */
function buildSocketPath(key: string): string {
  const hash = createHash('sha256').update(key).digest('hex');
  return `\0employee-gateway-${hash.slice(0, 32)}`;
}

const connectToLock = (key: string): Socket =>
  connect({ path: buildSocketPath(key), signal: AbortSignal.timeout(holderTimeoutMs) });

/** Asks the holder of a lock to identify itself. Resolves to null if the lock is free, or the holder does not reply. */
async function readHolder(key: string): Promise<LockHolder | null> {
  const socket = connectToLock(key);
  const reply = await text(socket).catch(() => '');

  // The reply is "<pid> <project folder>", or only "<pid>".
  const match = /^(?<pid>\d+)(?: (?<projectFolder>.+))?$/s.exec(reply);
  const { pid, projectFolder } = match?.groups ?? {};
  return pid === undefined ? null : { pid, projectFolder };
}
