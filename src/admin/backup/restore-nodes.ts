import { readdir, rename } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { ClusterDefinition } from '../../config/cluster-config.js';
import { OperatorError } from '../../base/errors.js';
import { describeBackup } from './backup-text.js';
import { type Comparison, type Consent, findRefusedLosses, mergeComparisons } from './comparison.js';
import { type Manifest, measureFile, readManifest } from './manifest.js';
import { describeComparison, describeNextIds, explainLoss, type NextId } from './restore-text.js';
import { parseDeclaration } from '../../records/declaration/declaration.js';
import { matchSpaces } from '../release/access/matches.js';
import { findWidenings } from '../release/access/widenings.js';
import type { Terminal } from '../../base/terminal.js';
import { readWriter } from '../../node-setup/data-directory.js';
import { nodeDirectory } from '../../node-setup/node-command.js';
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

/** What the options of `restore` and `start --from` say. */
export interface RestoreChoices {
  readonly consent: Consent;
  /** The number of generated ids to skip. */
  readonly idGap: number;
}

interface Restoration extends Opening, RestoreChoices {
  readonly cluster: ClusterDefinition;
  readonly dataDir: string;
  readonly terminal: Terminal;
}

/** A shard in the scratch directory, as the nodes of its target need it. */
interface PreparedShard {
  readonly copies: readonly { readonly from: string; readonly to: string; readonly uuid: string }[];
  readonly comparison: Comparison | undefined;
  readonly nextIds: readonly NextId[];
  /** `spaces` of the backup, as JSON. */
  readonly declaration: string | undefined;
  readonly layouts: Parameters<typeof matchSpaces>[2] | undefined;
}

/** Reads the manifest of a backup, or makes one for a bare snapshot. Rejects with OperatorError. */
export const readBackup = (path: string): Promise<Manifest> =>
  isBareSnapshot(path) ? manifestOf(path).catch(explainFileError) : readManifest(path);

/**
 * Checks that these nodes can be restored, and changes nothing. Resolves to a function that writes their data, for which the
 * caller locks `dataDir`, and that resolves to the names without those of anonymous replicas.
 * That function first prints the plan from the backup to config.yaml, and writes nothing if the plan needs
 * a consent that is missing. Both reject with OperatorError.
 */
export async function planRestoration(
  wanted: readonly string[],
  restoration: Restoration,
): Promise<() => Promise<readonly string[]>> {
  const { folder, cluster, dataDir, tarantool, terminal, idGap } = restoration;
  const manifest = await readBackup(folder);
  checkEngine(tarantool, manifest.tarantool);
  const targets = await findTargets(manifest, restoration);
  const members = new Set(targets.flatMap(({ target }) => target.members.map(({ name }) => name)));
  const names = wanted.filter((name) => members.has(name));
  // An anonymous replica with the data of the former cluster could not follow the restored one.
  for (const name of wanted) await checkEmpty(nodeDirectory(dataDir, name));

  const prepare = async (scratch: string): Promise<readonly PreparedShard[]> => {
    const prepared = [];
    for (const { shard, target } of targets) {
      const restored = target.members.filter(({ name }) => names.includes(name));
      if (restored.length === 0) continue;
      const { files, buckets, comparison, nextIds, declaration, layouts } = await openShard(shard, {
        ...restoration,
        scratch,
        target,
      });
      if (buckets.length > 0 && manifest.bucketCount === null)
        throw new OperatorError(`${folder} has only one shard of a cluster`, [
          'see "By hand" in docs/backup.md',
        ]);
      const copies = restored.flatMap(({ name, uuid }) =>
        files.map((file) => ({
          from: join(scratch, shard.name, file),
          to: join(nodeDirectory(dataDir, name), file),
          uuid,
        })),
      );
      prepared.push({ copies, comparison, nextIds, declaration, layouts });
    }
    return prepared;
  };
  const write = async (copies: PreparedShard['copies']): Promise<void> => {
    // Again, because loading takes time.
    for (const name of names) await checkEmpty(nodeDirectory(dataDir, name));
    // No node must start with a part of its files. Tarantool lists the snapshot first.
    for (const { from, to, uuid } of copies) await copyDataFile(from, { to: `${to}.inprogress`, uuid });
    for (const { to } of copies.toReversed()) await rename(`${to}.inprogress`, to);
  };
  return () =>
    withScratch(async (scratch) => {
      for (const name of wanted.filter((each) => !members.has(each)))
        terminal.say(`Skipped ${name}: it has replication.anon, and copies the data when it starts`);
      if (names.length === 0) return names;
      if (!isBareSnapshot(folder)) terminal.say(describeBackup(manifest));
      const prepared = await terminal.during('Loading the backup', prepare(scratch));
      const comparison = mergeComparisons(prepared.flatMap((shard) => shard.comparison ?? []));
      terminal.say(
        describeComparison({ ...comparison, widenings: listWidenings(prepared, cluster) }, cluster.path),
      );
      checkConsent(comparison, restoration);
      await terminal.during('Restoring', write(prepared.flatMap(({ copies }) => copies)));
      terminal.say(
        describeNextIds(
          prepared.flatMap(({ nextIds }) => nextIds),
          idGap,
        ),
      );
      return names;
    });
}

/** What more users can read or write than under the declaration of the backup. Backups from before version 0.5.0 have none. */
function listWidenings(prepared: readonly PreparedShard[], { spaces }: ClusterDefinition): readonly string[] {
  const declaration = prepared[0]?.declaration;
  if (declaration === undefined || prepared.some((shard) => shard.layouts === undefined)) return [];
  const layouts = prepared.flatMap((shard) => shard.layouts ?? []);
  return findWidenings(matchSpaces(parseDeclaration(JSON.parse(declaration)).spaces, spaces, layouts));
}

/** @throws OperatorError if the nodes would hide, erase or refuse data without an option that allows it */
function checkConsent({ losses, obstacles }: Comparison, { consent, folder }: Restoration): void {
  const problems = findRefusedLosses(losses, consent).map(explainLoss);
  if (obstacles.length > 0 && !consent.ignoresObstacles)
    problems.push(
      'The backup does not fit config.yaml: see "In the way". Change the file. To restore all the same, give --ignore-obstacles',
    );
  if (problems.length === 0) return;
  throw new OperatorError('Nothing was restored', [
    ...problems,
    `Or restore with the spaces that \`employee-gateway backup --declaration ${folder}\` prints, and release from there`,
  ]);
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
