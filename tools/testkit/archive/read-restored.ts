import { execFile } from 'node:child_process';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { extractBackup } from '../../../src/admin/backup/archive/extract.js';
import type { Moment } from '../../../src/admin/backup/archive/moment.js';
import { readManifest } from '../../../src/admin/backup/manifest.js';
import { withScratch } from '../../../src/admin/backup/scratch-copy.js';
import { getMemoryLimit, loadTimeoutMs } from '../../../src/admin/backup/tarantool-script.js';
import { openTerminal } from '../../../src/base/terminal.js';
import type { TarantoolBinary } from '../../../src/node-setup/tarantool-binary.js';

/** Enough for a list with the transfers of the longest chaos run. */
const maxOutputBytes = 2 ** 28;

/** Opens the data files in a folder with a Tarantool process, and resolves to the value of a Lua expression there. */
export async function evaluateInFiles(
  tarantool: TarantoolBinary,
  folder: string,
  expression: string,
): Promise<unknown> {
  const script = `box.cfg({log_level = 'error', memtx_memory = ${getMemoryLimit()}})
    require('fiber').set_max_slice(math.huge)
    io.write(require('json').encode(${expression}))
    os.exit(0)`;
  const options = { cwd: folder, timeout: loadTimeoutMs, maxBuffer: maxOutputBytes };
  const { stdout } = await promisify(execFile)(resolve(tarantool.path), ['-e', script], options);
  return JSON.parse(stdout);
}

interface ArchiveMoment {
  readonly folder: string;
  readonly moment: Moment;
}

/** Resolves to the value of a Lua expression in each shard, by its name, at a moment of an archive. Rejects if `restore` would refuse it. */
export function evaluateInShards(
  { tarantool, directory }: { readonly tarantool: TarantoolBinary; readonly directory: string },
  { folder, moment }: ArchiveMoment,
  expression: string,
): Promise<Record<string, unknown>> {
  const terminal = openTerminal({ write: () => {} }, {});
  const { signal } = new AbortController();
  return withScratch(async (scratch) => {
    await extractBackup({ folder, moment, scratch, tarantool, project: directory, terminal, signal });
    const values: Record<string, unknown> = {};
    for (const { name } of (await readManifest(scratch)).shards)
      values[name] = await evaluateInFiles(tarantool, join(scratch, name), expression);
    return values;
  });
}

/** Like `evaluateInShards`, for an archive without shards. */
export async function evaluateInArchive(...args: Parameters<typeof evaluateInShards>): Promise<unknown> {
  const [value] = Object.values(await evaluateInShards(...args));
  return value;
}
