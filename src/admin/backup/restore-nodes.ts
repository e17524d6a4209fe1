import { readdir, rename } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { ClusterDefinition } from '../../config/cluster-config.js';
import { OperatorError } from '../../base/errors.js';
import { describeState } from './archive/archive-text.js';
import { assertNoMoment, extractBackup } from './archive/extract.js';
import { isArchive } from './archive/layout.js';
import type { Moment } from './archive/moment.js';
import { describeBackup } from './backup-text.js';
import {
  type BackupComparison,
  type RestoreConsent,
  findRefusedLosses,
  mergeComparisons,
} from './comparison.js';
import { type BackupManifest, measureFile, readManifest } from './manifest.js';
import { describeComparison, describeNextIds, explainLoss } from './restore-text.js';
import { parseDeclaration } from '../../records/declaration/declaration.js';
import { parseAccess } from '../../auth/declared-access.js';
import { describeGrantChanges } from '../release/access/grant-changes.js';
import { matchSpaces } from '../release/access/matches.js';
import { findWidenings } from '../release/access/widenings.js';
import { restoreEmptyMaps } from '../release/empty-maps.js';
import type { ReleasePlan } from '../release/plan.js';
import { showReportedProgress, type Terminal } from '../../base/terminal.js';
import { readSnapshotVersion } from '../../node-setup/data-directory.js';
import { getNodeDirectory } from '../../node-setup/node-command.js';
import {
  assertSameMajorVersion,
  copyDataFile,
  explainFileError,
  isBareSnapshot,
  type OpenedShard,
  type OpenBackupOptions,
  convertShard,
  withScratch,
} from './scratch-copy.js';
import { findRestoreTargets, type ShardWithTarget } from './targets.js';

/*
 * Restores a backup into the data directories of stopped nodes. Each shard is first loaded in a temporary (scratch) directory, and
 * rewritten there for its target, a replica set of config.yaml. Each node then gets a copy of the resulting files.
 */

/** The options of `restore` and `start --from`. */
export interface RestoreChoices {
  /** What the operator allows config.yaml to do to the data of the backup, such as erasing a field. */
  readonly consent: RestoreConsent;
  /** The number of generated ids to skip, so that the ids that were given out after the backup are not used again. */
  readonly idGap: number;
  /** The state to restore from an archive. A backup has only one, which counts as its newest. */
  readonly moment: Moment;
}

interface RestoreOptions extends OpenBackupOptions, RestoreChoices {
  readonly cluster: ClusterDefinition;
  readonly dataDir: string;
  readonly terminal: Terminal;
}

/** One restore: its options, and what `planRestoration` has found out. */
interface RestoreJob extends RestoreOptions {
  /** The words that name this data in a command of the operator. */
  readonly source: string;
  readonly manifest: BackupManifest;
  readonly targets: readonly ShardWithTarget[];
  /** The requested nodes that get data. */
  readonly restoredNodes: readonly string[];
  /** The requested nodes that get no data, because they are anonymous replicas, or belong to a further shard. */
  readonly skippedNodes: readonly string[];
}

/** A file to copy from the scratch directory to a node. `uuid` is the UUID of that node, and goes into the header of the copy. */
interface FileCopy {
  readonly from: string;
  readonly to: string;
  readonly uuid: string;
}

/** A shard that has been rewritten in the scratch directory. */
interface PreparedShard extends OpenedShard {
  readonly copies: readonly FileCopy[];
}

/** Reads the manifest of a backup, or builds one if the path is a single snapshot file. Rejects with OperatorError. */
export function readBackup(path: string): Promise<BackupManifest> {
  if (isBareSnapshot(path)) return buildSnapshotManifest(path).catch(explainFileError);
  return readManifest(path);
}

/**
 * Checks that the nodes can be restored, and changes nothing. Resolves to a function that runs `restoreNodes`; the caller must lock
 * `dataDir` before calling that function. Rejects with OperatorError.
 */
export async function planRestoration(
  nodeNames: readonly string[],
  options: RestoreOptions,
): Promise<() => Promise<readonly string[]>> {
  if (!isArchive(options.folder)) {
    assertNoMoment(options);
    const job = await planJob(nodeNames, { ...options, source: options.folder });
    return () => withScratch((scratch) => restoreNodes(job, scratch));
  }

  for (const name of nodeNames) await assertNoData(getNodeDirectory(options.dataDir, name));
  return () => withScratch((scratch) => restoreFromArchive(nodeNames, options, scratch));
}

async function restoreFromArchive(
  nodeNames: readonly string[],
  options: RestoreOptions,
  backupFolder: string,
): Promise<readonly string[]> {
  const state = await extractBackup({ ...options, scratch: backupFolder });
  options.terminal.say(describeState(state));

  const source = `${options.folder} --position ${state.position}`;
  const job = await planJob(nodeNames, { ...options, folder: backupFolder, source });
  return withScratch((scratch) => restoreNodes(job, scratch));
}

async function planJob(
  nodeNames: readonly string[],
  options: RestoreOptions & Pick<RestoreJob, 'source'>,
): Promise<RestoreJob> {
  const manifest = await readBackup(options.folder);
  assertSameMajorVersion(options.tarantool, manifest.tarantool);

  const targets = await findRestoreTargets(manifest, options);
  const members = new Set(targets.flatMap(({ target }) => target.members.map(({ name }) => name)));
  const restoredNodes = nodeNames.filter((name) => members.has(name));
  const skippedNodes = nodeNames.filter((name) => !members.has(name));

  // Skipped nodes must be empty, too: with the data of the former cluster, they could not follow the restored cluster.
  for (const name of nodeNames) await assertNoData(getNodeDirectory(options.dataDir, name));

  return { ...options, manifest, targets, restoredNodes, skippedNodes };
}

/**
 * Prints what config.yaml does to the data of the backup, and writes the files of the nodes. Resolves to the names of the restored
 * nodes. Rejects with OperatorError, before writing anything, if data would be lost without the consent of the operator.
 */
async function restoreNodes(job: RestoreJob, scratch: string): Promise<readonly string[]> {
  const { cluster, terminal, restoredNodes } = job;
  for (const name of job.skippedNodes) terminal.say(`Skipped ${name}: ${explainSkip(name, cluster)}`);
  if (restoredNodes.length === 0) return restoredNodes;

  // Only the command `backup` counts the rows.
  const hasRowCounts = job.manifest.shards.some(({ rows }) => Object.keys(rows).length > 0);
  if (hasRowCounts) terminal.say(describeBackup(job.manifest));
  const shards = await showReportedProgress(terminal, 'Loading the backup', (onProgress) =>
    prepareShards({ ...job, onProgress }, scratch),
  );

  const comparison = mergeComparisons(shards.flatMap((shard) => shard.comparison ?? []));
  terminal.say(describeComparison({ ...comparison, ...compareAccess(shards, cluster) }, cluster.path));
  checkConsent(comparison, job);

  const copies = shards.flatMap((shard) => shard.copies);
  await terminal.showProgress('Restoring', writeNodeFiles(job, copies));

  const nextIds = shards.flatMap((shard) => shard.nextIds);
  terminal.say(describeNextIds(nextIds, job.idGap));
  return restoredNodes;
}

function explainSkip(nodeName: string, { nodes }: ClusterDefinition): string {
  const isAnonymous = nodes.some((node) => node.name === nodeName && node.isAnonymous);
  if (isAnonymous) return 'it has replication.anon, and copies the data when it starts';
  return 'the backup has no shard for it. It starts empty, as a node of a new shard';
}

/** Rewrites each shard that has a node to restore, and lists the files to copy. */
async function prepareShards(job: RestoreJob, scratch: string): Promise<readonly PreparedShard[]> {
  const prepared: PreparedShard[] = [];
  for (const { shard, target } of job.targets) {
    const members = target.members.filter(({ name }) => job.restoredNodes.includes(name));
    if (members.length === 0) continue;

    const opened = await convertShard(shard, { ...job, scratch, target });
    // A single snapshot file has no bucket count, so only its loaded data reveals that it comes from a sharded cluster.
    const isUnexpectedlySharded = opened.buckets.length > 0 && job.manifest.bucketCount === null;
    if (isUnexpectedlySharded)
      throw new OperatorError(`${job.folder} has only one shard of a cluster`, [
        'see "Backups by hand" in docs/sharding.md',
      ]);

    const copies = members.flatMap(({ name, uuid }) =>
      opened.files.map((file) => ({
        from: join(scratch, shard.name, file),
        to: join(getNodeDirectory(job.dataDir, name), file),
        uuid,
      })),
    );
    prepared.push({ ...opened, copies });
  }
  return prepared;
}

async function writeNodeFiles(
  { restoredNodes, dataDir }: RestoreJob,
  copies: readonly FileCopy[],
): Promise<void> {
  // A node can have been started while the backup was loading.
  for (const name of restoredNodes) await assertNoData(getNodeDirectory(dataDir, name));

  // A node must not find a snapshot while its other files are still missing. So all files are copied under temporary names, and
  // then renamed in reverse order: the snapshot, which is the first file of each node, gets its final name last.
  for (const { from, to, uuid } of copies) await copyDataFile(from, { to: `${to}.inprogress`, uuid });
  for (const { to } of copies.toReversed()) await rename(`${to}.inprogress`, to);
}

/**
 * Lists the spaces and fields that config.yaml opens to more users than when the backup was made, and the changed permissions. Both
 * lists are empty if the former access is unknown, because the backup stores no declaration.
 */
function compareAccess(
  shards: readonly PreparedShard[],
  cluster: ClusterDefinition,
): Pick<ReleasePlan, 'widenings' | 'grantChanges'> {
  const declaration = shards[0]?.declaration;
  if (declaration === undefined || shards.some((shard) => shard.layouts === undefined))
    return { widenings: [], grantChanges: [] };

  const layouts = shards.flatMap((shard) => shard.layouts ?? []);
  const { spaces } = parseDeclaration(restoreEmptyMaps(JSON.parse(declaration)));
  const { access } = parseAccess(shards[0]?.access);
  const matches = matchSpaces(spaces, cluster.spaces, layouts);
  return {
    widenings: findWidenings(matches),
    grantChanges: describeGrantChanges({ before: { spaces, access }, after: cluster }, matches),
  };
}

/**
 * Requires the operator's consent to each loss (a space or field that config.yaml would hide or erase), and to the obstacles (data
 * that does not fit config.yaml).
 * @throws OperatorError
 */
function checkConsent({ losses, obstacles }: BackupComparison, { consent, source }: RestoreJob): void {
  const problems = findRefusedLosses(losses, consent).map(explainLoss);
  if (obstacles.length > 0 && !consent.ignoresObstacles)
    problems.push(
      'The backup does not fit config.yaml: see "In the way". Change the file. To restore all the same, give --ignore-obstacles',
    );
  if (problems.length === 0) return;
  throw new OperatorError('Nothing was restored', [
    ...problems,
    `Or restore with the spaces that \`employee-gateway backup --declaration ${source}\` prints, and release from there`,
  ]);
}

/** Describes a single snapshot file as a backup with one shard. The node, time, buckets and row counts are unknown, and stay empty. */
async function buildSnapshotManifest(snapshot: string): Promise<BackupManifest> {
  const tarantool = await readSnapshotVersion(snapshot);
  if (tarantool === null) throw new OperatorError(`${snapshot} is not a snapshot`, ['use another copy']);

  const { bytes, sha256 } = await measureFile(snapshot);
  const file = { name: basename(snapshot), bytes, sha256 };
  const shard = { name: file.name, node: '', time: '', buckets: '', rows: {}, files: [file] };
  return { format: 1, id: file.sha256, tarantool, bucketCount: null, shards: [shard] };
}

/** Matches the files in which a node keeps its state: snapshots, logs, and the election state of Tarantool 2.6. */
const nodeStateFile = /\.(snap|xlog|vylog)$|^election\.json$/;

async function assertNoData(directory: string): Promise<void> {
  const files = await readdir(directory).catch(() => []);
  if (files.some((name) => nodeStateFile.test(name)))
    throw new OperatorError(`${directory} has data, which a backup never replaces`, [
      'set DATA_DIR to another directory, or stop the nodes and move theirs away',
    ]);
}
