import { createHash } from 'node:crypto';
import { UnreadableFileError, type FileProblem, type ByteSource } from '../read/row-file.js';
import type { FileFormat, FileJob } from '../file-job.js';
import { ImportCheck, type BatchReport, type CheckDepth } from './check.js';
import { preserveStoredValues } from './kept-values.js';
import { openFileWithLabels } from './labels/labels.js';
import { parseImportOptions, type ImportOptions } from './options.js';
import { authorizeImport, type ForbiddenFields } from './permissions.js';
import { ImportPlan } from './plan.js';
import type { RepeatedRowGuard } from './repeats/repeats.js';
import type { ImportEvent, ImportSummary } from './report.js';
import type { ImportRun } from './run.js';
import { writeCheckedFile } from './write-file.js';

const progressIntervalMs = 200;
/** Limits the warnings, because a header can have thousands of skipped columns. */
const maxWarnings = 100;

/** Receives the problems and the progress of an import. The import waits for a returned promise. */
export type ImportListener = (
  event: Extract<ImportEvent, { type: 'problem' | 'progress' }>,
) => Promise<unknown> | void;

/** The callbacks of an import from the command line. An import over HTTP does not have them. */
export interface ImportCommandHooks {
  /** Called after a check without an open question, and before the first write. */
  readonly onChecked: (check: ImportCheck) => Promise<void>;
  readonly onWarning: (message: string) => void;
}

/** A check is complete if it has read the whole file, and no question is open. `check` is null if it could not even start. */
type CheckResult =
  | { readonly isComplete: true; readonly check: ImportCheck }
  | { readonly isComplete: false; readonly check: ImportCheck | null };

/**
 * One attempt at importing a file: it checks the whole file, and then writes it in batches. A "question" is a problem that the user
 * must settle with an option, such as an ambiguous date. Any question prevents the writing, even with `--skip-invalid`.
 */
export class Importer {
  readonly options: ImportOptions;
  readonly #job: FileJob;
  readonly #format: FileFormat;
  readonly #listener: ImportListener;
  readonly #commandHooks: ImportCommandHooks | undefined;
  readonly #forbidden: ForbiddenFields;
  readonly #warnings = new Set<string>();
  /** The questions reported so far, each as JSON with its column. A question is reported only once for a column. */
  readonly #questions = new Set<string>();
  #problemCount = 0;

  /** @throws BadInputError for an invalid option, GraphQLHttpError if the caller may not import */
  constructor(
    job: FileJob,
    {
      format,
      listener,
      operator,
    }: { format: FileFormat; listener: ImportListener; operator?: ImportCommandHooks },
  ) {
    this.#job = job;
    this.#format = format;
    this.#listener = listener;
    this.#commandHooks = operator;
    this.options = parseImportOptions(job);
    this.#forbidden = authorizeImport(job, this.options);
  }

  /** Hashes the file and the options that affect the written rows. An attempt can resume an earlier one only with an equal digest. */
  async computeDigest(source: ByteSource): Promise<string> {
    const { upsertKey, read, reformatted } = this.options;
    const upsertKeyNames = upsertKey?.map(({ name }) => name);
    // JSON.stringify leaves out options that are not set. So version 0.5, which has fewer options, computes the same digest, and an
    // import that it has begun can be resumed.
    const settings = [this.#job.space.name, this.#format, upsertKeyNames, { ...read, reformatted }];

    const hash = createHash('sha256').update(JSON.stringify(settings));
    for await (const chunk of source()) hash.update(chunk);
    return hash.digest('hex');
  }

  /** Checks the file, and reports what an import would do. `repeats` leaves out the rows that a previous import has written. */
  async dryRun(source: ByteSource, repeats?: RepeatedRowGuard): Promise<ImportSummary> {
    const { check, isComplete } = await this.#checkFile(source, { depth: 'cluster', repeats });
    if (isComplete) await this.#commandHooks?.onChecked(check);

    const summary = this.#summarize('checked', check);
    if (check === null) return summary;
    if (!isComplete) return { ...summary, preview: check.preview };
    return { ...summary, ...check.counts, unchanged: check.unchangedCount, preview: check.preview };
  }

  /** Checks the file and writes its rows. `run` tells how far earlier attempts have come. Rejects if the database fails. */
  async write(source: ByteSource, run: ImportRun, repeats?: RepeatedRowGuard): Promise<ImportSummary> {
    const depth = this.#chooseCheckDepth(run);
    const { check, isComplete } = await this.#checkFile(source, { depth, repeats });
    const hasBlockingProblems = this.#problemCount > 0 && !this.options.skipsInvalid;
    if (!isComplete || hasBlockingProblems) return this.#summarize('refused', check);

    if (!run.hasBegun) await this.#commandHooks?.onChecked(check);
    const counts = await this.#runAndReport(writeCheckedFile(check, { job: this.#job, run }));
    repeats?.recordSkippedLines(check.invalidLines);

    // The check has counted the updates that change nothing. That count is valid only if the database has accepted all updates.
    const unchanged = counts.updated === check.counts.updated ? check.unchangedCount : undefined;
    return { ...this.#summarize('imported', check), ...counts, unchanged };
  }

  /**
   * Decides whether the check examines only the `file`, also the stored rows for `questions`, or everything that the `cluster` would
   * refuse. A resumed import must send the same batches as the first attempt, which has changed the stored rows. So the stored rows must
   * never decide which rows are skipped. The full check is therefore only for a first attempt in which any problem stops the import.
   */
  #chooseCheckDepth(run: ImportRun): CheckDepth {
    if (run.hasBegun) return 'file';
    return this.options.skipsInvalid ? 'questions' : 'cluster';
  }

  async #checkFile(
    source: ByteSource,
    { depth, repeats }: { depth: CheckDepth; repeats: RepeatedRowGuard | undefined },
  ): Promise<CheckResult> {
    let check: ImportCheck | null = null;
    try {
      check = await this.#prepareCheck(source, repeats);
      await this.#runAndReport(check.run(depth));
      return { check, isComplete: this.#questions.size === 0 };
    } catch (error) {
      if (!(error instanceof UnreadableFileError)) throw error;
      await this.#reportProblems(error.problems);
      return { check, isComplete: false };
    } finally {
      this.#reportWarnings(check?.plan.file.warnings ?? []);
    }
  }

  /** Opens the file, and selects the rows and values to import. Rejects with UnreadableFileError. */
  async #prepareCheck(source: ByteSource, repeats: RepeatedRowGuard | undefined): Promise<ImportCheck> {
    const { options } = this;
    const job = this.#job;
    const forbidden = this.#forbidden;

    const readOptions = {
      ...options.read,
      format: this.#format,
      skipsInvalid: options.skipsInvalid,
      // Only the command line may import the automatic update times (`on_update`), which no client can set.
      readsUpdateTimes: this.#commandHooks !== undefined,
    };
    const wholeFile = await openFileWithLabels(job, source, readOptions);
    this.#reportWarnings(wholeFile.warnings);

    const plan = new ImportPlan(job, wholeFile, options.upsertKey);
    const selectedRows = repeats === undefined ? wholeFile : await repeats.selectAndTrackRows(plan);
    const file = preserveStoredValues(selectedRows, { plan, job, options, forbidden });

    // A twin is a stored row that equals a row without an id. The user is not asked about twins after `--repeated add`, or if the rows
    // of the previous import are already left out.
    const asksAboutTwins = options.repeated !== 'add' && !repeats?.hasOmittedRows;
    const isByOperator = this.#commandHooks !== undefined;
    return new ImportCheck(plan, { file, job, options, forbidden, asksAboutTwins, isByOperator });
  }

  #reportWarnings(messages: Iterable<string>): void {
    for (const message of messages) {
      if (this.#warnings.has(message) || this.#warnings.size === maxWarnings) continue;
      this.#warnings.add(message);
      this.#commandHooks?.onWarning(message);
    }
  }

  /** Runs a generator to its end, and resolves to its return value. The listener gets all problems, and the progress at intervals. */
  async #runAndReport<Result>(reports: AsyncGenerator<BatchReport, Result>): Promise<Result> {
    const { clock } = this.#job.context;
    let lastProgressAt = -Infinity;
    while (true) {
      const { done, value } = await reports.next();
      if (done) return value;

      await this.#reportProblems(value.problems);
      if (clock.now() >= lastProgressAt + progressIntervalMs) {
        lastProgressAt = clock.now();
        await this.#listener({ type: 'progress', ...value.progress });
      }
    }
  }

  async #reportProblems(problems: readonly FileProblem[]): Promise<void> {
    const sortedProblems = problems.toSorted((a, b) => (a.line ?? 0) - (b.line ?? 0));
    for (const problem of sortedProblems) {
      if (problem.question !== undefined) {
        const questionKey = JSON.stringify([problem.question, problem.column]);
        if (this.#questions.has(questionKey)) continue;
        this.#questions.add(questionKey);
      }

      this.#problemCount += 1;
      await this.#listener({ type: 'problem', ...problem });
    }
  }

  /** Builds a summary in which no row is added or updated. Callers that know these counts replace them. */
  #summarize(outcome: ImportSummary['outcome'], check: ImportCheck | null): ImportSummary {
    const rows = check?.counts.rows ?? 0;
    const skipped = check?.invalidLines.size ?? 0;
    const summary = { outcome, rows, added: 0, updated: 0, skipped, problemCount: this.#problemCount };
    return this.#warnings.size === 0 ? summary : { ...summary, warnings: [...this.#warnings] };
  }
}
