import { readFile, readdir, readlink } from 'node:fs/promises';
import { basename } from 'node:path';
import type { Address } from '../../../src/base/address.js';

// Facts from proc(5) about a process that this command has not started and is about to kill.

/** Why a process must not be killed, and what to do instead; null if it is the one that listens at the address. */
export async function findKillObstacle(pid: number, { host, port }: Address): Promise<string | null> {
  if (!isLoopback(host))
    return `it listens on ${host}, which may be another machine: run the drill on the machine of the node`;
  const sockets = await listSockets(pid);
  if (sockets === null)
    return `its process ${pid} is not visible here, or belongs to another user: run the drill in the container of the node, and as its user`;
  const tables = await Promise.all(
    ['tcp', 'tcp6'].map((table) => readFile(`/proc/net/${table}`, 'utf8').catch(() => '')),
  );
  const isListening = tables.flatMap((table) => listeningSockets(table, port)).some((id) => sockets.has(id));
  return isListening
    ? null
    : `process ${pid} does not listen on port ${port}: if the node runs in a container, run the drill there`;
}

export function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || /^127(\.\d{1,3}){3}$/.test(host);
}

/** Ids of the sockets that listen on a port, from `/proc/net/tcp` or `tcp6`: the state 0A, the tenth field. */
export function listeningSockets(table: string, port: number): readonly string[] {
  const suffix = `:${port.toString(16).toUpperCase().padStart(4, '0')}`;
  return table
    .split('\n')
    .slice(1)
    .map((line) => line.trim().split(/\s+/))
    .flatMap(([, local = '', , state, , , , , , id = '']) =>
      state === '0A' && local.endsWith(suffix) ? [id] : [],
    );
}

/** The process of `npm start` or `npm run cluster` that runs a node; null if another program does. */
export async function findLauncher(pid: number): Promise<number | null> {
  const parent = Number(statusField(await readStatus(pid), 'PPid'));
  if (!(parent > 1)) return null;
  const command = await readFile(`/proc/${parent}/cmdline`, 'utf8').catch(() => '');
  return isLauncher(command.split('\0'), await readStatus(parent)) ? parent : null;
}

/** Whether a process starts its nodes on SIGUSR2. The signal ends a process that does not catch it. */
export function isLauncher(command: readonly string[], status: string): boolean {
  const [program = '', ...args] = command;
  const isOurs = /(?:\/employee-gateway(?:\.js)? start|\bdist\/src\/cli\/cluster\.js)(?: |$)/.test(
    args.join(' '),
  );
  return isOurs && basename(program).startsWith('node') && catchesUsr2(status);
}

/** SigCgt is a mask in hexadecimal digits: bit 0 is signal 1. */
function catchesUsr2(status: string): boolean {
  const mask = statusField(status, 'SigCgt');
  return /^[0-9a-f]+$/.test(mask) && ((BigInt(`0x${mask}`) >> 11n) & 1n) === 1n;
}

/** The state letter of a process, such as `T` for a stopped one and `Z` for a zombie; empty if there is no process. */
export const stateOf = async (pid: number): Promise<string> =>
  statusField(await readStatus(pid), 'State').charAt(0);

const readStatus = (pid: number): Promise<string> => readFile(`/proc/${pid}/status`, 'utf8').catch(() => '');

function statusField(status: string, name: string): string {
  return new RegExp(`^${name}:\\s*(.*)$`, 'm').exec(status)?.[1] ?? '';
}

/** Null if they cannot be read. */
async function listSockets(pid: number): Promise<ReadonlySet<string> | null> {
  const folder = `/proc/${pid}/fd`;
  const files = await readdir(folder).catch(() => null);
  if (files === null) return null;
  const targets = await Promise.all(files.map((file) => readlink(`${folder}/${file}`).catch(() => '')));
  return new Set(targets.flatMap((target) => /^socket:\[(\d+)\]$/.exec(target)?.[1] ?? []));
}
