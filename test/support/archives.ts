import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { onTestFinished } from 'vitest';
import { extractBackup } from '../../src/admin/backup/archive/extract.js';
import type { Moment } from '../../src/admin/backup/archive/moment.js';
import { readManifest } from '../../src/admin/backup/manifest.js';
import { withScratch } from '../../src/admin/backup/scratch-copy.js';
import { openTerminal } from '../../src/base/terminal.js';
import { waitFor } from '../../tools/testkit/wait-for.js';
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
export async function waitUntilArchived(cluster: TestCluster, node?: string): Promise<void> {
  const now = 1000 * (Date.now() + 1);
  const isArchived = async () =>
    cluster.evaluate(
      node ?? (await cluster.waitForLeader()),
      `return require('records.storage.archive_mark').read().archived_until > ...`,
      now,
    );
  await waitFor('the archive has caught up', isArchived, { timeoutMs: 60_000 });
}

interface ArchiveMoment {
  readonly folder: string;
  readonly moment: Moment;
}

/** Opens a moment of an archive without shards in a Tarantool process, and resolves to the value of a Lua expression there. */
export async function evaluateInArchive(
  cluster: TestCluster,
  archiveMoment: ArchiveMoment,
  expression: string,
): Promise<unknown> {
  const [value] = Object.values(await evaluateInShards(cluster, archiveMoment, expression));
  return value;
}

/** Like `evaluateInArchive`, with a value for the name of each shard. */
export function evaluateInShards(
  { tarantool }: TestCluster,
  { folder, moment }: ArchiveMoment,
  expression: string,
): Promise<Record<string, unknown>> {
  const terminal = openTerminal({ write: () => {} }, {});
  const { signal } = new AbortController();
  const script = `box.cfg({log_level = 'error'}) io.write(require('json').encode(${expression})) os.exit(0)`;
  return withScratch(async (scratch) => {
    await extractBackup({ folder, moment, scratch, tarantool, terminal, signal });
    const values: Record<string, unknown> = {};
    for (const { name } of (await readManifest(scratch)).shards) {
      const { stdout } = await promisify(execFile)(tarantool.path, ['-e', script], {
        cwd: join(scratch, name),
      });
      values[name] = JSON.parse(stdout);
    }
    return values;
  });
}
