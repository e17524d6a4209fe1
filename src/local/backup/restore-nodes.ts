import { readdir, rename } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { ClusterDefinition } from '../../config/cluster-config.js';
import { OperatorError } from '../../errors.js';
import { describeBackup } from '../../operator/backup/backup-text.js';
import { type Manifest, measureFile, readManifest } from '../../operator/backup/manifest.js';
import type { Terminal } from '../../terminal.js';
import { readWriter } from '../data-directory.js';
import { nodeDirectory } from '../node-command.js';
import {
  checkEngine,
  copyDataFile,
  explainFileError,
  isBareSnapshot,
  type Opening,
  openShard,
  withScratch,
} from './scratch-copy.js';
import { findTargets } from './targets.js';

interface Restoration extends Opening {
  readonly cluster: ClusterDefinition;
  readonly dataDir: string;
  readonly terminal: Terminal;
}

/**
 * Checks that these nodes can be restored, and changes nothing. Resolves to a function that writes their data, for which the
 * caller locks `dataDir`. Both reject with OperatorError.
 */
export async function planRestoration(
  names: readonly string[],
  restoration: Restoration,
): Promise<() => Promise<void>> {
  const { folder, cluster, dataDir, tarantool, terminal } = restoration;
  const manifest = await (isBareSnapshot(folder)
    ? manifestOf(folder).catch(explainFileError)
    : readManifest(folder));
  checkEngine(tarantool, manifest.tarantool);
  const targets = await findTargets(manifest, cluster);
  for (const name of names) await checkEmpty(nodeDirectory(dataDir, name));

  const write = async (scratch: string): Promise<void> => {
    const copies = [];
    for (const { shard, target } of targets) {
      const members = target.members.filter(({ name }) => names.includes(name));
      if (members.length === 0) continue;
      const { files, buckets } = await openShard(shard, { ...restoration, scratch, target });
      if (buckets.length > 0 && manifest.bucketCount === null)
        throw new OperatorError(`${folder} has only one shard of a cluster`, [
          'see "By hand" in docs/backup.md',
        ]);
      for (const { name, uuid } of members)
        for (const file of files)
          copies.push({
            from: join(scratch, shard.name, file),
            to: join(nodeDirectory(dataDir, name), file),
            uuid,
          });
    }
    // Again, because loading takes time.
    for (const name of names) await checkEmpty(nodeDirectory(dataDir, name));
    // No node must start with a part of its files. Tarantool lists the snapshot first.
    for (const { from, to, uuid } of copies) await copyDataFile(from, { to: `${to}.inprogress`, uuid });
    for (const { to } of copies.toReversed()) await rename(`${to}.inprogress`, to);
  };
  return async () => {
    if (!isBareSnapshot(folder)) terminal.say(describeBackup(manifest));
    await terminal.during('Restoring', withScratch(write));
  };
}

async function manifestOf(snapshot: string): Promise<Manifest> {
  const tarantool = await readWriter(snapshot);
  if (tarantool === null) throw new OperatorError(`${snapshot} is not a snapshot`, ['use another copy']);
  const file = { name: basename(snapshot), ...(await measureFile(snapshot)) };
  const shard = { name: file.name, node: '', time: '', buckets: '', rows: {}, files: [file] };
  return { format: 1, id: file.sha256, tarantool, bucketCount: null, shards: [shard] };
}

async function checkEmpty(directory: string): Promise<void> {
  const files = await readdir(directory).catch(() => []);
  if (files.some((name) => /\.(snap|xlog|vylog)$|^election\.json$/.test(name)))
    throw new OperatorError(`${directory} has data, which a backup never replaces`, [
      'set DATA_DIR to another directory, or stop the nodes and move theirs away',
    ]);
}
