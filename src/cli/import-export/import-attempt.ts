import type { ClusterConnection } from '../../admin/cluster-connection.js';
import { OperatorError } from '../../base/errors.js';
import { formatQuantity } from '../../base/quantities.js';
import type { Terminal } from '../../base/terminal.js';
import { findInternalCause } from '../../graphql/errors/format-error.js';
import { describeForOperator } from '../../import-export/failure.js';
import type { FileJob } from '../../import-export/file-job.js';
import type { ImportCommandHooks } from '../../import-export/import/import.js';
import type { ImportJournal } from '../../import-export/import/journal.js';
import { readLastId } from '../../import-export/import/lost-writes.js';
import { RepeatedRowGuard } from '../../import-export/import/repeats/repeats.js';
import type { ByteSource } from '../../import-export/read/row-file.js';
import { assertStillStored, type ImportInvocation, readImportState } from './import-state.js';
import { renderChangedColumns } from './import-text.js';
import { warnBeforeWriting } from './import-warnings.js';

/* What the command `import` does for each file, whether it imports one file or a folder. */

/** @throws OperatorError */
export function assertCanImport({ configuration }: ClusterConnection): void {
  if (configuration.cluster.isSelectOnly)
    throw new OperatorError('The nodes lack the role roles.records', [
      'imports do not work in select-only mode',
    ]);
}

interface HookOptions {
  readonly connection: ClusterConnection;
  readonly path: string;
  readonly terminal: Terminal;
  /** Stands before each line about changed values, to name the file. */
  readonly prefix?: string;
}

/** Returns the callbacks that print warnings, and, once the file is checked, which stored values will change. */
export function createWarningPrinter(
  job: FileJob,
  { connection, path, terminal, prefix = '' }: HookOptions,
): ImportCommandHooks {
  const destination = { cluster: connection.configuration.cluster, shards: connection.shards, job };
  const printWarning = (message: string) => terminal.say(`${path}: warning: ${message}`);
  return {
    onWarning: printWarning,
    async onChecked(check) {
      for (const line of renderChangedColumns(check.preview)) terminal.say(prefix + line);
      for (const message of await warnBeforeWriting(check, destination)) printWarning(message);
    },
  };
}

/** What earlier runs of the command mean for a file. */
export interface ImportAttempt {
  readonly journal: ImportJournal;
  /** Recognizes the rows without an id that the previous import has written. */
  readonly repeats: RepeatedRowGuard | undefined;
}

/** Resolves to null if there is nothing to do, because the whole file was imported before. */
export async function readAttempt(
  source: ByteSource,
  invocation: ImportInvocation,
  terminal: Terminal,
): Promise<ImportAttempt | null> {
  const { job, importer, path } = invocation;
  const { isDryRun, repeated } = importer.options;
  const { journal, contentDigest, previous } = await readImportState(source, invocation);

  // Only rows that were skipped because of a problem can be left to import.
  if (previous?.relation === 'sameCommand') {
    await assertStillStored(previous, job);
    if (previous.skipped.length === 0) {
      terminal.say(
        `${path} was imported already, as ${journal.path} records. To add its rows again, use --restart`,
      );
      if (!isDryRun) return null;
    }
  }

  if (isDryRun && journal.hasBegun)
    terminal.say(`${path}: warning: A dry run ignores the unfinished import that ${journal.path} records`);

  // A foreign journal says nothing about these rows.
  if (journal.isForeign) return { journal, repeats: undefined };

  const repeats = new RepeatedRowGuard(journal, {
    content: contentDigest,
    previous,
    answer: repeated,
    onOmitted: (count) =>
      terminal.say(`Leaving out ${formatQuantity(count, 'row')} that the previous import has written`),
  });
  return { journal, repeats };
}

/** Keeps the journal of a complete import only if a later import needs it to recognize repeated rows. */
export async function closeJournals(
  attempts: readonly (ImportAttempt & { readonly job: FileJob })[],
): Promise<void> {
  const needlessJournals: ImportJournal[] = [];
  for (const { journal, repeats, job } of attempts) {
    const importedRows = repeats?.listImported() ?? null;
    if (importedRows === null) needlessJournals.push(journal);
    else journal.complete({ ...importedRows, lastId: await readLastId(job) });
  }

  // Nothing can fail or wait from here on. Without its journal, a file would count as not yet imported.
  for (const journal of needlessJournals) journal.remove();
}

interface StoppedCommand {
  readonly signal: AbortSignal;
  /** True if the command has the option `--restart`. */
  readonly isRestart: boolean;
}

/** Returns an error that says how far the import has come. `progress` is null before the first write. */
export function explainStop(
  cause: unknown,
  progress: string | null,
  { signal, isRestart }: StoppedCommand,
): unknown {
  if (progress === null) {
    const isInterrupted = signal.aborted && !(cause instanceof OperatorError);
    return isInterrupted ? new OperatorError('Interrupted before a row was written', []) : cause;
  }

  const isInternalError = findInternalCause(cause) !== undefined && !signal.aborted;
  if (isInternalError) return cause;

  const reason = signal.aborted ? 'Interrupted' : describeForOperator(cause);
  const command = isRestart ? 'without --restart, the same command' : 'the same command';
  return new OperatorError(`${reason}. ${progress}`, [`${command} goes on from there`], { cause });
}
