import { createHash } from 'node:crypto';
import type { FileFormat, FileJob } from '../file-job.js';
import { UnreadableFileError, type ByteSource } from '../read/row-file.js';
import { ImportCheck, type CheckDepth } from './check.js';
import { Findings, type ImportListener } from './findings.js';
import { preserveStoredValues } from './kept-values.js';
import { openFileWithLabels } from './labels/labels.js';
import type { LabelFallback } from './labels/stored-labels.js';
import { UnresolvedLines } from './labels/unresolved-lines.js';
import { assertNoLosses, describeLostWrites } from './lost-writes.js';
import { maxFileRows, parseImportOptions, type ImportOptions } from './options.js';
import { authorizeImport, type ForbiddenFields } from './permissions.js';
import { ImportPlan } from './plan.js';
import type { RepeatedRowGuard } from './repeats/repeats.js';
import type { ImportSummary } from './report.js';
import type { ImportRun } from './run.js';
import type { Siblings } from './siblings.js';
import { FileWriter } from './write-file.js';

/** The callbacks of an import from the command line. An import over HTTP does not have them. */
export interface ImportCommandHooks {
  /** Called after a check without an open question, and before the first write. */
  readonly onChecked: (check: ImportCheck) => Promise<void>;
  readonly onWarning: (message: string) => void;
}

interface ImporterOptions {
  readonly format: FileFormat;
  /** The encoding that the content type of an upload names. */
  readonly charset?: string | undefined;
  readonly listener: ImportListener;
  readonly operator?: ImportCommandHooks;
}

interface OpenOptions {
  /** Leaves out the rows that a previous import has written. */
  readonly repeats?: RepeatedRowGuard | undefined;
  readonly siblings?: Siblings;
  /** Finds the row for a label among the rows of the siblings, if no stored row has that label. */
  readonly labelFallback?: LabelFallback;
  /** Undefined for a dry run. */
  readonly run?: ImportRun | undefined;
}

/**
 * One attempt at importing a file: it checks the whole file, and then writes it in batches. A "question" is a problem that the user
 * must settle with an option, such as an ambiguous date. Any question prevents the writing, even with `--skip-invalid`.
 *
 * `dryRun` and `write` do all steps for one file. The import of a folder calls the steps itself, each for all of its files.
 */
export class Importer {
  readonly options: ImportOptions;
  readonly #job: FileJob;
  readonly #format: FileFormat;
  readonly #commandHooks: ImportCommandHooks | undefined;
  readonly #forbidden: ForbiddenFields;
  readonly #findings: Findings;
  #isUnreadable = false;
  #unresolvedLines = new UnresolvedLines();

  /** @throws BadInputError for an invalid option, GraphQLHttpError if the caller may not import */
  constructor(job: FileJob, { format, charset, listener, operator }: ImporterOptions) {
    this.#job = job;
    this.#format = format;
    this.#findings = new Findings({ listener, onWarning: operator?.onWarning, clock: job.context.clock });
    this.#commandHooks = operator;
    this.options = parseImportOptions(job, charset);
    this.#forbidden = authorizeImport(job, this.options, { isByOperator: operator !== undefined });
  }

  /** Hashes the file and the options that affect the written rows. An attempt can resume an earlier one only with an equal digest. */
  async computeDigest(source: ByteSource): Promise<string> {
    const { upsertKey, read, reformatted } = this.options;
    const upsertKeyNames = upsertKey?.map(({ name }) => name);
    // JSON.stringify leaves out options that are not set. So a new option does not change the digests in stored journals.
    const settings = [this.#job.space.name, this.#format, upsertKeyNames, { ...read, reformatted }];

    const hash = createHash('sha256').update(JSON.stringify(settings));
    for await (const chunk of source()) hash.update(chunk);
    return hash.digest('hex');
  }

  /** False if the file could not be read to its end, or a question is open. */
  get isUnderstood(): boolean {
    return !this.#isUnreadable && !this.#findings.hasQuestions;
  }

  /** After the check, true if nothing prevents the writing. */
  get canWrite(): boolean {
    return this.isUnderstood && (this.#findings.problemCount === 0 || this.options.skipsInvalid);
  }

  /** Checks the file, and reports what an import would do. `repeats` leaves out the rows that a previous import has written. */
  async dryRun(source: ByteSource, repeats?: RepeatedRowGuard): Promise<ImportSummary> {
    const check = await this.open(source, { repeats });
    if (check !== null) await this.runCheck(check, null);
    return this.summarizeDryRun(check);
  }

  /** Checks the file and writes its rows. `run` tells how far earlier attempts have come. Rejects if the database fails. */
  async write(source: ByteSource, run: ImportRun, repeats?: RepeatedRowGuard): Promise<ImportSummary> {
    const check = await this.open(source, { repeats, run });
    if (check !== null) await this.runCheck(check, run);
    if (check === null || !this.canWrite) return this.summarize('refused', check);

    assertNoLosses(await this.listLosses(check, run));
    const writer = await this.prepareWriting(check, run);
    await this.writeRows(writer);
    return this.finishWriting(writer, repeats);
  }

  /** Opens the file, and selects the rows and values to import. Resolves to null if the file is unreadable. */
  async open(source: ByteSource, options: OpenOptions): Promise<ImportCheck | null> {
    return this.#reportIfUnreadable(() => this.#prepareCheck(source, options));
  }

  /** Learns the ids of the file ahead of its check, for a sibling that is checked earlier. */
  async indexIds(check: ImportCheck): Promise<void> {
    await this.#reportIfUnreadable(() => this.#findings.runAndReport(check.indexIds()));
  }

  /** `run` is null for a dry run. */
  async runCheck(check: ImportCheck, run: ImportRun | null): Promise<void> {
    if (this.#isUnreadable) return;
    await this.#reportIfUnreadable(() => this.#findings.runAndReport(check.run(this.#chooseCheckDepth(run))));
    this.#findings.reportWarnings(check.warnings);
  }

  async summarizeDryRun(check: ImportCheck | null): Promise<ImportSummary> {
    const summary = this.summarize('checked', check);
    if (check === null) return summary;
    if (!this.isUnderstood) return { ...summary, preview: check.preview };

    await this.#commandHooks?.onChecked(check);
    const counted = { ...summary, ...check.counts, unchanged: check.unchangedCount, preview: check.preview };
    const needsToken = this.#commandHooks === undefined && this.options.upsertKey !== null;
    return needsToken ? { ...counted, previewToken: check.changes.toToken() } : counted;
  }

  /** Describes the writes of earlier attempts that were taken back. With `--force-resume`, they are only warnings, and the list is empty. */
  async listLosses(check: ImportCheck, run: ImportRun): Promise<readonly string[]> {
    const losses = await describeLostWrites(check, run.checkpoints ?? [], this.#job);
    if (!this.#job.parameters.has('force-resume')) return losses;

    this.#findings.reportWarnings(
      losses.map((loss) => `${loss}. The summary still counts these as imported`),
    );
    return [];
  }

  /** Writes no row yet. */
  async prepareWriting(check: ImportCheck, run: ImportRun): Promise<FileWriter> {
    if (!run.hasBegun) await this.#commandHooks?.onChecked(check);
    await run.keepUnresolvedLines(this.#unresolvedLines.list());
    return new FileWriter(check, { job: this.#job, run });
  }

  async writeRows(writer: FileWriter): Promise<void> {
    await this.#findings.runAndReport(writer.writeRows());
  }

  /** Sets the references that `writeRows` has deferred. */
  async finishWriting(writer: FileWriter, repeats: RepeatedRowGuard | undefined): Promise<ImportSummary> {
    await this.#findings.runAndReport(writer.writeReferences());
    const { check, counts } = writer;
    repeats?.recordSkippedLines(check.invalidLines);

    // The check has counted the updates that change nothing. That count is valid only if the database has accepted all updates.
    const unchanged = counts.updated === check.counts.updated ? check.unchangedCount : undefined;
    return { ...this.summarize('imported', check), ...counts, unchanged };
  }

  /** Builds a summary in which no row is added or updated. */
  summarize(outcome: ImportSummary['outcome'], check: ImportCheck | null): ImportSummary {
    const { problemCount, warnings } = this.#findings;
    const rows = check?.counts.rows ?? 0;
    const skipped = check?.invalidLines.size ?? 0;
    const summary = { outcome, rows, added: 0, updated: 0, skipped, problemCount };
    return warnings.size === 0 ? summary : { ...summary, warnings: [...warnings] };
  }

  /**
   * Decides whether the check examines only the `file`, also the stored rows for `questions`, or everything that the `cluster` would
   * refuse. A resumed import must send the same batches as the first attempt, which has changed the stored rows. So the stored rows must
   * never decide which rows are skipped. The full check is therefore only for a first attempt in which any problem stops the import.
   */
  #chooseCheckDepth(run: ImportRun | null): CheckDepth {
    if (run === null) return 'cluster';
    if (run.hasBegun) return 'file';
    return this.options.skipsInvalid ? 'questions' : 'cluster';
  }

  async #reportIfUnreadable<Result>(step: () => Promise<Result>): Promise<Result | null> {
    try {
      return await step();
    } catch (error) {
      if (!(error instanceof UnreadableFileError)) throw error;
      this.#isUnreadable = true;
      await this.#findings.reportProblems(error.problems);
      return null;
    }
  }

  /** Rejects with UnreadableFileError. */
  async #prepareCheck(
    source: ByteSource,
    { repeats, siblings, labelFallback, run }: OpenOptions,
  ): Promise<ImportCheck> {
    const { options } = this;
    const job = this.#job;
    const forbidden = this.#forbidden;

    const readOptions = {
      ...options.read,
      format: this.#format,
      skipsInvalid: options.skipsInvalid,
      maxRows: maxFileRows,
      // Only the command line may import the fields with `on_update`, which no client can set.
      readsFieldsSetOnUpdate: this.#commandHooks !== undefined,
    };
    const unresolvedLines = new UnresolvedLines(run?.unresolvedLines);
    this.#unresolvedLines = unresolvedLines;
    const wholeFile = await openFileWithLabels(job, source, {
      ...readOptions,
      // An upsert compares such numbers with the stored numbers.
      asksAboutRounding: options.upsertKey === null && options.reformatted !== 'write',
      labelFallback,
      unresolvedLines,
    });
    this.#findings.reportWarnings(wholeFile.warnings);

    const plan = new ImportPlan(job, wholeFile, { upsertKey: options.upsertKey, siblings });
    const selectedRows = repeats === undefined ? wholeFile : await repeats.selectAndTrackRows(plan);
    const file = preserveStoredValues(selectedRows, { plan, job, options, forbidden });

    const asksAboutTwins = options.repeated !== 'add' && !repeats?.hasOmittedRows;
    const isByOperator = this.#commandHooks !== undefined;
    const hasFileOrder = run?.hasFileOrder === true;
    const context = { file, job, options, forbidden, asksAboutTwins, isByOperator, hasFileOrder };
    return new ImportCheck(plan, context);
  }
}
