import { mkdir } from 'node:fs/promises';
import type { ClusterConnection } from '../../admin/cluster-connection.js';
import { createFileJobFactory, type FileJobFactory } from '../../admin/command-file-job.js';
import { openFolder } from '../../import-export/folder/folder.js';
import { Importer } from '../../import-export/import/import.js';
import { assertNoLosses } from '../../import-export/import/lost-writes.js';
import type { ImportSummary } from '../../import-export/import/report.js';
import type { FileWriter } from '../../import-export/import/write-file.js';
import type { CommandArguments } from '../command-arguments.js';
import { exitCodes } from '../exit-codes.js';
import { runOnRows } from '../space-command.js';
import { chooseFileFormat } from './file-format.js';
import { FolderQuestions } from './folder-questions.js';
import { matchTables, type MatchedTable } from './folder-tables.js';
import {
  assertCanImport,
  closeJournals,
  createWarningPrinter,
  explainStop,
  readAttempt,
} from './import-attempt.js';
import { ImportDisplay } from './import-display.js';
import { prepareResumption } from './import-resumption.js';
import { renderFolderSummary, renderImportSummary, toPrintableLine } from './import-text.js';
import { toParameters } from './parameters.js';
import { refersTo, TableImport } from './table-import.js';

/**
 * `employee-gateway import FOLDER`: checks all files, and then writes them in the order of their references. Each file has its own
 * journal. All journals stay until the last file is done, so a repeated command knows which files are written.
 */
export function importFolder(folder: string, args: CommandArguments, signal: AbortSignal): Promise<number> {
  return runOnRows(args, async (connection) => {
    assertCanImport(connection);
    const display = new ImportDisplay(args);
    const createJob = await createFileJobFactory(connection, signal);
    const folderImport = new FolderImport({ folder, args, connection, display, createJob });

    await using resources = new AsyncDisposableStack();
    try {
      const summaries = await display.showProgress(folderImport.run(resources));
      return summaries.every(({ problemCount }) => problemCount === 0)
        ? exitCodes.success
        : exitCodes.failure;
    } catch (error) {
      display.printSums();
      throw explainStop(error, folderImport.progress, { signal, isRestart: args.has('--restart') });
    }
  });
}

/** Names the losses of all tables at once, because `--force-resume` accepts them all. Rejects with OperatorError. */
async function assertNoTableHasLosses(imports: readonly TableImport[]): Promise<void> {
  const losses: string[] = [];
  for (const { importer, check, journal, path } of imports) {
    const lossesOfTable = check === null ? [] : await importer.listLosses(check, journal);
    losses.push(...lossesOfTable.map((loss) => toPrintableLine(`${path}: ${loss}`)));
  }
  assertNoLosses(losses);
}

interface FolderContext {
  readonly folder: string;
  readonly args: CommandArguments;
  readonly connection: ClusterConnection;
  readonly display: ImportDisplay;
  readonly createJob: FileJobFactory;
}

class FolderImport {
  /** How far the writing has come, as a sentence. Null before the first write. */
  progress: string | null = null;
  readonly #context: FolderContext;
  readonly #questions = new FolderQuestions();

  constructor(context: FolderContext) {
    this.#context = context;
  }

  /** Resolves to the summary of each table. */
  async run(resources: AsyncDisposableStack): Promise<readonly ImportSummary[]> {
    const { folder, args, connection, display } = this.#context;
    const tables = await openFolder(folder, resources, (notice) => this.#say(notice));
    const { matched, unmatched } = matchTables(tables, connection.configuration.cluster.spaces, args);
    for (const { location } of unmatched)
      this.#say(
        `${location}: warning: The file is skipped, because no space has its name. To import it, name it after its space`,
      );

    const imports = await this.#prepareAll(matched);
    if (imports.length === 0) return [];

    await this.#checkAll(imports);
    display.printSums();
    for (const line of this.#questions.render()) this.#say(line);

    const summaries = await this.#finishAll(imports);
    const isResumed = imports.some(({ journal }) => journal.hasBegun);
    this.#say(renderFolderSummary(summaries, { questionCount: this.#questions.count, isResumed }));
    return summaries;
  }

  async #finishAll(imports: readonly TableImport[]): Promise<readonly ImportSummary[]> {
    if (this.#context.args.has('--dry-run')) return this.#summarizeDryRun(imports);
    if (imports.every(({ importer }) => importer.canWrite)) return this.#writeAll(imports);
    return imports.map(({ importer, check }) => importer.summarize('refused', check));
  }

  /** Reads the journals. Leaves out the tables that an earlier command has imported completely. */
  async #prepareAll(tables: readonly MatchedTable[]): Promise<readonly TableImport[]> {
    const imports: TableImport[] = [];
    for (const matched of tables) {
      const tableImport = await this.#prepare(matched, tables);
      if (tableImport !== null) imports.push(tableImport);
    }

    const isResumed = imports.some(({ journal }) => journal.hasBegun);
    if (isResumed && !this.#context.args.has('--dry-run'))
      this.#say('Continuing the import that the state files record');
    return imports;
  }

  async #prepare(matched: MatchedTable, tables: readonly MatchedTable[]): Promise<TableImport | null> {
    const { connection, display, createJob } = this.#context;
    const { table, space, args } = matched;
    const { terminal } = display;
    const position = tables.indexOf(matched);
    const path = table.location;

    const job = createJob(space.name, toParameters(args));
    const importer = new Importer(job, {
      format: chooseFileFormat(table.path, args),
      listener: display.createListener(path, {
        label: `${table.name} (${position + 1} of ${tables.length})`,
        onQuestion: (problem) => this.#questions.add(table, problem),
      }),
      operator: createWarningPrinter(job, { connection, path, terminal, prefix: `${path}: ` }),
    });

    // The ids of a later table decide which references are set last, so they must be the same when the import is continued.
    const laterTargets = tables.slice(position + 1).filter((later) => refersTo(matched, later));
    const laterSources = laterTargets.map((later) => later.table.source);
    const invocation = {
      job,
      cluster: connection.configuration.cluster,
      importer,
      path: table.path,
      folder: { laterSources },
    };
    const attempt = await readAttempt(table.source, invocation, terminal);
    if (attempt === null) return null;

    // Only one table can have a batch in doubt, and `--resume-at` is about that batch.
    const resumeAt = attempt.journal.batchInDoubt === null ? undefined : args.getValue('--resume-at');
    if (!importer.options.isDryRun) prepareResumption(attempt.journal, invocation, resumeAt);
    return new TableImport({ ...attempt, matched, path, job, importer });
  }

  async #checkAll(imports: readonly TableImport[]): Promise<void> {
    for (const current of imports) await current.open(imports);

    for (const [position, current] of imports.entries()) {
      const hasEarlierReferrer = imports.slice(0, position).some((earlier) => earlier.refersTo(current));
      if (hasEarlierReferrer && current.check !== null) await current.importer.indexIds(current.check);
    }

    for (const current of imports) {
      const { importer, check, journal, matched } = current;
      if (check !== null) await importer.runCheck(check, importer.options.isDryRun ? null : journal);
      await this.#questions.addHiddenQuestions(matched, (args) =>
        this.#context.createJob(matched.space.name, toParameters(args)),
      );
    }
  }

  async #summarizeDryRun(imports: readonly TableImport[]): Promise<readonly ImportSummary[]> {
    const summaries: ImportSummary[] = [];
    for (const { importer, check, path } of imports) {
      const summary = await importer.summarizeDryRun(check);
      this.#say(`${path}: ${renderImportSummary(summary)}`);
      summaries.push(summary);
    }
    return summaries;
  }

  async #writeAll(imports: readonly TableImport[]): Promise<readonly ImportSummary[]> {
    await assertNoTableHasLosses(imports);

    // The warnings about all tables are printed before the first write.
    const writers = new Map<TableImport, FileWriter>();
    for (const current of imports) {
      if (current.check !== null)
        writers.set(current, await current.importer.prepareWriting(current.check, current.journal));
    }

    const stateFolder = this.#context.args.getValue('--state');
    // If the folder cannot be created, the first journal reports that.
    if (stateFolder !== undefined) await mkdir(stateFolder, { recursive: true }).catch(() => {});
    // All journals begin now, so that no journal of an earlier import stays in force if this import is interrupted.
    for (const { journal } of imports) if (!journal.hasBegun) journal.begin();

    const summaries: ImportSummary[] = [];
    const unfinished = new Map<TableImport, FileWriter>();
    for (const [current, writer] of writers) {
      this.progress = `The import has reached ${current.path}`;
      current.areEarlierTablesWritten = true;
      await current.importer.writeRows(writer);
      unfinished.set(current, writer);

      // A table is finished as soon as the rows of all its targets are written. Outside a cycle, that is at once.
      const laterImports = imports.slice(imports.indexOf(current) + 1);
      for (const [waiting, waitingWriter] of unfinished) {
        if (laterImports.some((later) => waiting.refersTo(later))) continue;
        unfinished.delete(waiting);
        summaries.push(await this.#finishWriting(waiting, waitingWriter));
      }
    }

    await closeJournals(imports);
    return summaries;
  }

  async #finishWriting({ importer, repeats, path }: TableImport, writer: FileWriter): Promise<ImportSummary> {
    const summary = await importer.finishWriting(writer, repeats);
    this.#context.display.printSums();
    this.#say(`${path}: ${renderImportSummary(summary)}`);
    return summary;
  }

  #say(line: string): void {
    this.#context.display.terminal.say(toPrintableLine(line));
  }
}
