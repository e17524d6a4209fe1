import { createHash } from 'node:crypto';
import { accessSync, constants, existsSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { OperatorError } from '../../base/errors.js';
import type { ClusterDefinition } from '../../config/cluster-config.js';
import type { FileJob } from '../../import-export/file-job.js';
import type { Importer } from '../../import-export/import/import.js';
import { ImportJournal } from '../../import-export/import/journal.js';
import { isIdStored } from '../../import-export/import/lost-writes.js';
import type { PreviousImport } from '../../import-export/import/repeats/repeats.js';
import { isSpaceEmpty } from '../../import-export/import/stored-rows.js';
import type { ByteSource } from '../../import-export/read/row-file.js';
import { listSpaceNames } from '../../records/model/former-names.js';

/* Finds the journals of earlier runs of the command `import`. import-export/import/repeats/repeats.ts explains their states. */

/** One run of the command `import`. */
export interface ImportInvocation {
  /** The space, the command's options, and access to the stored rows. */
  readonly job: FileJob;
  readonly cluster: ClusterDefinition;
  readonly importer: Importer;
  /** The file to import. */
  readonly path: string;
  /** Present if the file is imported with its folder. `laterSources` are the files that it refers to, but that are written after it. */
  readonly folder?: { readonly laterSources: readonly ByteSource[] };
}

interface ImportState {
  readonly journal: ImportJournal;
  /** The SHA-256 of the file to import. */
  readonly contentDigest: string;
  /** The last complete import, whose rows the file can repeat. Null if there was no such import. */
  readonly previous: PreviousImport | null;
}

/** Reads the journal of this run, and finds the previous import. Changes no file. Rejects with OperatorError. */
export async function readImportState(
  source: ByteSource,
  invocation: ImportInvocation,
): Promise<ImportState> {
  const { job, cluster, importer, folder } = invocation;
  const journalPath = chooseJournalPath(invocation);
  const fileAndOptionsDigest = await importer.computeDigest(source);
  const laterDigests = await Promise.all((folder?.laterSources ?? []).map(digestContent));
  const runDigest = [fileAndOptionsDigest, ...laterDigests, ...listNodeAddresses(cluster)].join(' ');
  const journal = ImportJournal.read(journalPath, runDigest, job.context.clock);
  const contentDigest = await digestContent(source);

  if (await shouldStartOver(journal, job)) {
    journal.supersede();
    return { journal, contentDigest, previous: null };
  }

  const previous = await findPreviousImport(journal, invocation);
  // A complete run leaves nothing to continue, so this run begins a new journal.
  if (journal.isComplete) journal.supersede();
  return { journal, contentDigest, previous };
}

/** Without `--state`, the journal is beside the file, or in the working directory if the file's folder is read-only. */
function chooseJournalPath({ job, path, folder }: ImportInvocation): string {
  const state = job.parameters.get('state');
  if (state !== undefined && folder === undefined) return state;

  const defaultFolder = isWritable(dirname(path)) ? dirname(path) : '.';
  const toPath = (spaceName: string) => join(state ?? defaultFolder, `${basename(path)}.${spaceName}.import`);
  if (folder === undefined) return toPath(job.space.name);

  // The command for a folder stays the same when a space is renamed. It must not overlook the journal that it has begun before.
  return listSpaceNames(job.space).map(toPath).find(existsSync) ?? toPath(job.space.name);
}

/** True if the journal is to be ignored: with `--restart`, or if the recorded run has added rows but the space is empty now. */
async function shouldStartOver(journal: ImportJournal, job: FileJob): Promise<boolean> {
  if (job.parameters.has('restart')) return true;

  const hasAddedSomeRows = !journal.isForeign && journal.checkpoints.some(({ added }) => added > 0);
  const expectsRows = journal.isComplete || hasAddedSomeRows;
  return expectsRows && (await isSpaceEmpty(job));
}

async function findPreviousImport(
  journal: ImportJournal,
  { job, cluster }: ImportInvocation,
): Promise<PreviousImport | null> {
  // If this file has a journal, or `--state` names a journal, no other journal counts.
  if (journal.hasBegun || job.parameters.has('state')) {
    if (!isCompleteOnCluster(journal, cluster)) return null;
    const relation = journal.isForeign ? 'sameFile' : 'sameCommand';
    return { ...journal.importedRows, path: journal.path, relation };
  }

  // This file has no journal, but a corrected file is often saved under a new name.
  const neighbor = findNewestNeighbor(journal, job);
  if (neighbor === null || !isCompleteOnCluster(neighbor, cluster)) return null;
  if (await isSpaceEmpty(job)) return null;
  return { ...neighbor.importedRows, path: neighbor.path, relation: 'otherFile' };
}

/**
 * True if the journal records a complete import into this cluster. One node in common is enough to recognize the cluster, because its
 * nodes can have been replaced one by one.
 */
function isCompleteOnCluster(journal: ImportJournal, cluster: ClusterDefinition): boolean {
  // The recorded digest has the form of `runDigest`: one or more hashes, and then `host1:3301 host2:3301`.
  const recordedParts = journal.recordedDigest.split(' ');
  const hasCommonNode = listNodeAddresses(cluster).some((address) => recordedParts.includes(address));
  return journal.isComplete && hasCommonNode;
}

/** Returns the newest journal for the same space in the folder of `journal`, or null. */
function findNewestNeighbor(journal: ImportJournal, { space, context }: FileJob): ImportJournal | null {
  const folder = dirname(journal.path);
  const suffixes = listSpaceNames(space).map((spaceName) => `.${spaceName}.import`);
  try {
    const names = readdirSync(folder).filter((name) => suffixes.some((suffix) => name.endsWith(suffix)));
    const entries = names.map((name) => ({ name, stats: statSync(join(folder, name)) }));
    const files = entries.filter(({ stats }) => stats.isFile());
    const [newest] = files.toSorted((a, b) => b.stats.mtimeMs - a.stats.mtimeMs);
    if (newest === undefined) return null;
    return ImportJournal.read(join(folder, newest.name), journal.digest, context.clock);
  } catch {
    // The files of other imports can be unreadable, or disappear. That must not stop this import.
    return null;
  }
}

/** Rejects with OperatorError if the last row of the previous import is gone: a restore or an undo can have taken the import back. */
export async function assertStillStored({ lastId, path }: PreviousImport, job: FileJob): Promise<void> {
  if (lastId === undefined || (await isIdStored(lastId, job))) return;

  throw new OperatorError(
    `This file was imported, as ${path} records, but the last row of that time is gone: ${job.space.name} ${lastId.join(', ')}`,
    [
      'if a restore or an undo has taken back the import, use --restart to add all rows again',
      'otherwise the other rows are still stored, and there is nothing to import',
    ],
  );
}

function listNodeAddresses({ nodes }: ClusterDefinition): readonly string[] {
  return nodes.map(({ host, port }) => `${host}:${port}`).toSorted();
}

async function digestContent(source: ByteSource): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of source()) hash.update(chunk);
  return hash.digest('hex');
}

function isWritable(directory: string): boolean {
  try {
    accessSync(directory, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}
