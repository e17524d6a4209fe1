import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { realpath } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { dirname } from 'node:path';
import { text } from 'node:stream/consumers';
import { formatAddress } from '../base/address.js';
import type { ClusterDefinition } from '../config/cluster-config.js';
import type { DisposeStack } from '../base/dispose-stack.js';
import { OperatorError } from '../base/errors.js';

/*
 * Locks of data directories and addresses. A lock is a unix socket in Linux's abstract namespace: the kernel removes it with the
 * process, so it is never stale. It tells clients the id of the process, and its project. On other systems, Tarantool's lock on
 * its log directory must suffice.
 */

interface LockOwner {
  readonly cluster: ClusterDefinition;
  readonly releases: DisposeStack;
}

/** Locks a data directory, so that no other process starts nodes in it. Rejects with OperatorError if it is locked. */
export async function lockDirectory(directory: string, owner: LockOwner): Promise<void> {
  const key = await realpath(directory);
  if (await tryLock(key, owner)) return;
  const holder = await readHolder(key);
  const stop =
    holder === null
      ? ': stop it'
      : ` (process ${holder.pid}): stop it with Ctrl-C in its terminal or with "kill ${holder.pid}"`;
  const isOwn = holder?.project === (await projectOf(owner.cluster));
  throw new OperatorError(`The nodes in ${directory} are already running`, [
    `another employee-gateway start runs them${stop}, ${isOwn ? 'connect to them with employee-gateway serve, ' : ''}or set DATA_DIR and other ports`,
  ]);
}

/** Locks a data directory by its real path, or an address. Resolves to false if it is locked. */
export async function tryLock(key: string, { cluster, releases }: LockOwner): Promise<boolean> {
  if (process.platform !== 'linux') return true;
  const holder = `${process.pid} ${await projectOf(cluster)}`;
  const server = createServer((socket) => socket.on('error', () => {}).end(holder));
  releases.push(() => void server.close());
  return once(server.unref().listen(socketOf(key)), 'listening').then(
    () => true,
    (error: NodeJS.ErrnoException) => (error.code === 'EADDRINUSE' ? false : Promise.reject(error)),
  );
}

/** All new projects have the same addresses and passwords, so the nodes of one accept the commands of another. */
export async function warnOfOtherProject(cluster: ClusterDefinition): Promise<readonly string[]> {
  const own = await projectOf(cluster);
  for (const address of cluster.nodes.map(formatAddress)) {
    const project = (await readHolder(address))?.project ?? own;
    if (project !== own)
      return [
        `${address} is a node of another project, ${project}, and has its data: stop it, or change the ports in ${cluster.path}`,
      ];
  }
  return [];
}

const projectOf = ({ path }: ClusterDefinition): Promise<string> => realpath(dirname(path));

const socketOf = (key: string): string =>
  `\0employee-gateway-${createHash('sha256').update(key).digest('hex').slice(0, 32)}`;

/** Null without a reply. Version 0.4 sends no project. */
async function readHolder(key: string): Promise<{ pid: string; project: string | undefined } | null> {
  // A frozen process accepts connections but sends nothing.
  const reply = await text(connect({ path: socketOf(key), signal: AbortSignal.timeout(1_000) })).catch(
    () => '',
  );
  const [, pid, project] = /^(\d+)(?: (.+))?$/s.exec(reply) ?? [];
  return pid === undefined ? null : { pid, project };
}
