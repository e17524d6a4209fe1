import { setFlagsFromString } from 'node:v8';
import { assertIsNoSqlDump, hasTableEnding, isFolder } from '../../import-export/folder/folder.js';
import { Importer } from '../../import-export/import/import.js';
import type { ImportSummary } from '../../import-export/import/report.js';
import { openUnchangedFile } from '../../import-export/import/source.js';
import type { ByteSource } from '../../import-export/read/row-file.js';
import type { CommandArguments } from '../command-arguments.js';
import { exitCodes } from '../exit-codes.js';
import type { Shutdown } from '../run-command.js';
import { runOnSpace } from '../space-command.js';
import { chooseFileFormat } from './file-format.js';
import {
  assertCanImport,
  closeJournals,
  createWarningPrinter,
  explainStop,
  readAttempt,
} from './import-attempt.js';
import { ImportDisplay } from './import-display.js';
import { importFolder } from './import-folder.js';
import { describeImportProgress, prepareResumption } from './import-resumption.js';
import type { ImportInvocation } from './import-state.js';
import { renderImportSummary } from './import-text.js';

/**
 * `employee-gateway import`: checks all rows of a file or a folder, then writes them in batches. A journal file records the progress, so
 * that the same command continues after an interruption, and adds no row twice.
 */
export async function runImportCommand(args: CommandArguments, { signal }: Shutdown): Promise<number> {
  // If the first rows happen to survive a garbage collection, V8 allocates all later rows as long-lived. That costs 70 MB, and time.
  setFlagsFromString('--no-allocation-site-pretenuring');

  const [spaceOrFolder = '', path] = args.operands;
  if (path !== undefined) return importFile(path, args, signal);
  const hasTables = hasTableEnding(spaceOrFolder) || (await isFolder(spaceOrFolder));
  if (hasTables) return importFolder(spaceOrFolder, args, signal);

  await assertIsNoSqlDump(spaceOrFolder);
  const usage = 'use import SPACE FILE for one file, or import FOLDER for all files of a folder';
  process.stderr.write(`error: ${JSON.stringify(spaceOrFolder)} is not a folder: ${usage}\n`);
  return exitCodes.invalidUsage;
}

function importFile(path: string, args: CommandArguments, signal: AbortSignal): Promise<number> {
  return runOnSpace(args, signal, async (job, connection) => {
    assertCanImport(connection);
    const display = new ImportDisplay(args);
    const { terminal } = display;
    const importer = new Importer(job, {
      format: chooseFileFormat(path, args),
      listener: display.createListener(path),
      operator: createWarningPrinter(job, { connection, path, terminal }),
    });
    const invocation = { job, cluster: connection.configuration.cluster, importer, path };

    await using resources = new AsyncDisposableStack();
    try {
      const source = await openUnchangedFile(path, resources);
      const summary = await display.showProgress(importOrResume(source, invocation, display));
      if (summary === null) return exitCodes.success;

      display.printSums();
      terminal.say(renderImportSummary(summary));
      return summary.problemCount === 0 ? exitCodes.success : exitCodes.failure;
    } catch (error) {
      display.printSums();
      throw explainStop(error, null, { signal, isRestart: args.has('--restart') });
    }
  });
}

/** Resolves to null if there is nothing to do, because the whole file was imported before. */
async function importOrResume(
  source: ByteSource,
  invocation: ImportInvocation,
  { terminal }: ImportDisplay,
): Promise<ImportSummary | null> {
  const { job, importer } = invocation;
  const attempt = await readAttempt(source, invocation, terminal);
  if (attempt === null) return null;

  const { journal, repeats } = attempt;
  if (importer.options.isDryRun) return importer.dryRun(source, repeats);

  prepareResumption(journal, invocation, job.parameters.get('resume-at'));
  if (journal.hasBegun) terminal.say(`Continuing the import that ${journal.path} records`);
  try {
    const summary = await importer.write(source, journal, repeats);
    if (summary.outcome === 'imported') await closeJournals([{ ...attempt, job }]);
    return summary;
  } catch (cause) {
    const progress = journal.hasBegun ? describeImportProgress(journal) : null;
    throw explainStop(cause, progress, { signal: job.signal, isRestart: job.parameters.has('restart') });
  }
}
