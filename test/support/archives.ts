import { onTestFinished } from 'vitest';
import * as archiveCommand from '../../tools/testkit/archive/commands.js';
import { commandFor, expectExit } from './backups.js';
import type { TestCluster } from './cluster.js';
import type { Launched } from './processes/launched.js';

/** Runs `employee-gateway archive` until the test ends. */
export function startArchive(cluster: TestCluster, ...args: readonly string[]): Launched {
  const command = commandFor(cluster, ['archive', ...args]);
  onTestFinished(async () => {
    command.signal('SIGKILL');
    await command.exit();
  });
  return command;
}

export function stopArchive(command: Launched): Promise<string> {
  command.signal('SIGTERM');
  return expectExit(command, 0);
}

/** Waits until the nodes know that the archive has all that has happened so far. With shards, `node` must name one to ask. */
export const waitUntilArchived = (cluster: TestCluster, node?: string): Promise<void> =>
  archiveCommand.waitUntilArchived(async (chunk, ...args) =>
    cluster.evaluate(node ?? (await cluster.waitForLeader()), chunk, ...args),
  );
