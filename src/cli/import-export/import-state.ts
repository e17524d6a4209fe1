import { createHash } from 'node:crypto';
import { accessSync, constants, readdirSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { ClusterDefinition } from '../../config/cluster-config.js';
import { BadInputError, OperatorError } from '../../base/errors.js';
import type { Import } from '../../import-export/import/import.js';
import { Journal } from '../../import-export/import/journal.js';
import type { PreviousImport } from '../../import-export/import/repeats/repeats.js';
import { readNewest } from '../../import-export/import/repeats/stored-twins.js';
import type { Batch } from '../../import-export/import/run.js';
import { StoredRows } from '../../import-export/import/stored-rows.js';
import type { Source } from '../../import-export/read/row-file.js';
import type { Transfer } from '../../import-export/file-job.js';
import { listSpaceNames } from '../../records/model/former-names.js';
import { Row } from '../../records/model/row.js';

/* What the command `import` knows about its earlier runs. */

export interface Command {
  readonly transfer: Transfer;
  readonly cluster: ClusterDefinition;
  readonly job: Import;
  readonly path: string;
}

export interface ImportState {
  readonly journal: Journal;
  /** The digest of the bytes of the file. */
  readonly content: string;
  /** The complete import whose rows the file can repeat. */
  readonly previous: PreviousImport | null;
}

/** Changes no file. Rejects with OperatorError. */
export async function readState(source: Source, command: Command): Promise<ImportState> {
  const { transfer, cluster, job, path } = command;
  const { parameters, space, context } = transfer;
  const name = `${path}.${space.name}.import`;
  const state = parameters.get('state') ?? (isWritable(dirname(path)) ? name : basename(name));
  const nodes = cluster.nodes.map(({ host, port }) => `${host}:${port}`).toSorted();
  const journal = Journal.read(state, [await job.digestOf(source), ...nodes].join(' '), context.clock);
  const content = await digestContent(source);
  const isEmpty = async () => new StoredRows(await transfer.nextBatch(), space).isEmpty();
  const hasAdded =
    journal.isComplete || (!journal.isForeign && journal.checkpoints.some(({ added }) => added > 0));
  if (parameters.has('restart') || (hasAdded && (await isEmpty()))) {
    journal.supersede();
    return { journal, content, previous: null };
  }
  const looksAround = !journal.hasBegun && !parameters.has('state');
  const last = looksAround ? findNeighbor(journal, command) : journal;
  // A cluster stays the same while its nodes are replaced one by one.
  const isOfCluster = last?.recordedDigest.split(' ').some((node) => nodes.includes(node));
  let previous: PreviousImport | null = null;
  if (last?.isComplete && isOfCluster && !(looksAround && (await isEmpty())))
    previous = { ...last.importedRows, path: last.path, relation: relate(last, journal) };
  if (journal.isComplete) journal.supersede();
  return { journal, content, previous };
}

function relate(last: Journal, own: Journal): PreviousImport['relation'] {
  if (last !== own) return 'otherFile';
  return own.isForeign ? 'sameFile' : 'sameCommand';
}

async function digestContent(source: Source): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of source()) hash.update(chunk);
  return hash.digest('hex');
}

/** The newest state of another file of this space, in the same folder: a corrected file is often saved under a new name. */
function findNeighbor(own: Journal, { transfer: { space, context } }: Command): Journal | null {
  const folder = dirname(own.path);
  try {
    const [newest] = readdirSync(folder)
      .filter((name) => listSpaceNames(space).some((each) => name.endsWith(`.${each}.import`)))
      .map((name) => join(folder, name))
      .map((path) => ({ path, stats: statSync(path) }))
      .filter(({ stats }) => stats.isFile())
      .toSorted((a, b) => b.stats.mtimeMs - a.stats.mtimeMs);
    return newest === undefined ? null : Journal.read(newest.path, own.digest, context.clock);
  } catch {
    // The files of other imports can be unreadable, or disappear. That must not stop this import.
    return null;
  }
}

/** Resolves to the parts of the highest id; to undefined if the space is empty, or its ids have no order. */
export async function readLastId(transfer: Transfer): Promise<PreviousImport['lastId']> {
  for await (const row of readNewest(transfer, 1)) {
    const parts = transfer.space.key.map((field) => Row.idPart(row, field));
    if (parts.every((part) => typeof part === 'string' || typeof part === 'number')) return parts;
  }
  return undefined;
}

/** Rejects with OperatorError if a restore or an undo can have taken back the previous import. */
export async function assertStillStored({ lastId, path }: PreviousImport, transfer: Transfer): Promise<void> {
  const { space } = transfer;
  if (lastId === undefined) return;
  const [row] = await new StoredRows(await transfer.nextBatch(), space).find(space.key, [lastId]);
  if (row !== null) return;
  throw new OperatorError(
    `This file was imported, as ${path} records, but the last row of that time is gone: ${space.name} ${lastId.join(', ')}`,
    [
      'if a restore or an undo has taken back the import, use --restart to add all rows again',
      'otherwise the other rows are still stored, and there is nothing to import',
    ],
  );
}

/** @throws OperatorError if to go on could double rows */
export function assertResumable(journal: Journal, command: Command): void {
  if (journal.isForeign)
    throw new OperatorError(
      `${journal.path} records an unfinished import with other contents, options or nodes. ${reachedBy(journal)}`,
      [
        'repeat that command with the file as it was; or remove the stored rows from the file, and use --restart',
      ],
    );
  settleDoubt(journal, command);
}

/** False if its rows have a key, so that the nodes would refuse or update them the second time. */
const canDouble = ({ pass }: Batch, { job, transfer }: Command): boolean =>
  pass === 'withoutIds' && [null, transfer.space.key].includes(job.options.by);

export function reachedBy({ checkpoints }: Journal): string {
  const last = checkpoints.at(-1);
  return last === undefined ? 'The import has begun' : `The import has reached line ${last.to}`;
}

/** The nodes keep the outcome of a batch for a limited time. After it, only the user can tell whether it was written. */
function settleDoubt(journal: Journal, command: Command): void {
  const { doubt } = journal;
  const { cluster, transfer } = command;
  const { parameters, space, context } = transfer;
  const line = parameters.get('resume-at');
  if (line !== undefined) {
    if (doubt === null)
      throw new BadInputError('--resume-at', 'needs an import with a batch in doubt: leave it out');
    if (!/^\d+$/.test(line) || Number(line) < doubt.from || Number(line) > doubt.to + 1)
      throw new BadInputError('--resume-at', `must be a line from ${doubt.from} to ${doubt.to + 1}`);
    journal.onWritten({
      pass: doubt.pass,
      from: doubt.from,
      to: Number(line) - 1,
      added: 0,
      updated: 0,
      refused: [],
    });
  } else if (
    doubt !== null &&
    canDouble(doubt, command) &&
    context.clock.date().getTime() - doubt.at > cluster.timing.idempotencyTtlMs
  ) {
    throw new OperatorError(
      `The nodes no longer know whether lines ${doubt.from} to ${doubt.to} were written`,
      [
        `if ${space.name} has their rows, repeat the command with --resume-at ${doubt.to + 1}`,
        `if not, with --resume-at ${doubt.from}`,
      ],
    );
  }
}

function isWritable(directory: string): boolean {
  try {
    accessSync(directory, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}
