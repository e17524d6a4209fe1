import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { waitFor } from '../../testkit/wait-for.js';
import { type FieldChanges, secondRelease } from './orders.js';
import { type Site, configure, runCommand } from './site.js';

/* What an operator does, as the manual describes it. Each step rejects if a command fails. */

export const restoredNode = 'instance001';
const newNode = 'instance004';
const copyPollMs = 20;
/** Five minutes for each million rows. */
const joinTimeoutMsPerRow = 0.3;
const startTimeoutMs = 60_000;

const countCopiedRows = `local copy = box.space['records.rebuild']
  return copy ~= nil and copy:len() or 0`;

export async function planRelease(site: Site, changes: FieldChanges): Promise<void> {
  await site.cluster.reconfigure(configure(site.rows, changes));
  await runCommand(site, 'plan');
}

/** Resolves when the killed node replicates again. */
export async function killLeader(site: Site): Promise<void> {
  const leader = await site.cluster.waitForLeader();
  await site.cluster.kill(leader);
  await site.cluster.waitForLeader({ not: leader });
  await site.cluster.restart(leader);
  await runCommand(site, 'wait');
}

export async function killLeaderInRelease(site: Site): Promise<void> {
  await site.cluster.reconfigure(configure(site.rows, secondRelease));
  const released = new AbortController();
  const releasing = runCommand(site, 'release').finally(() => released.abort());
  const killing = waitForHalfOfCopy(site, released.signal).then(() => killLeader(site));
  for (const result of await Promise.allSettled([releasing, killing]))
    if (result.status === 'rejected') throw result.reason;
}

async function waitForHalfOfCopy({ cluster, rows }: Site, released: AbortSignal): Promise<void> {
  const leader = await cluster.waitForLeader();
  while (Number(await cluster.evaluate(leader, countCopiedRows)) < rows / 2) {
    if (released.aborted) throw new Error('The release has ended before the leader could be killed');
    await delay(copyPollMs);
  }
}

export async function joinNode(site: Site): Promise<void> {
  const { cluster, rows, signal } = site;
  await cluster.addNodes([newNode]);
  await cluster.restart(newNode);
  const node = cluster.process(newNode);
  const isOver = async () => signal.aborted || node.hasExited() || (await cluster.status(newNode));
  await waitFor(`${newNode} has joined`, isOver, { timeoutMs: startTimeoutMs + rows * joinTimeoutMsPerRow });
  if (node.hasExited()) throw new Error(`${newNode} has exited:\n${await node.lastLogLines()}`);
  await runCommand(site, 'release');
  await runCommand(site, 'wait');
}

const getBackupFolder = ({ cluster }: Site): string => join(cluster.directory, 'backup');

export const backUp = (site: Site): Promise<void> => runCommand(site, 'backup', getBackupFolder(site));

/** Restores one node, as each host does. */
export const restore = (site: Site): Promise<void> =>
  runCommand(site, 'restore', getBackupFolder(site), restoredNode);
