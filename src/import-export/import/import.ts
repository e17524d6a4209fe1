import { createHash } from 'node:crypto';
import { openFile } from '../read/open-file.js';
import { UnreadableFileError, type Problem, type Source } from '../read/row-file.js';
import type { Format, Transfer } from '../file-job.js';
import { Check, type Advance, type Depth } from './check.js';
import { withKeptValues } from './kept-values.js';
import { parseImportOptions, type ImportOptions } from './options.js';
import { authorizeImport, type ForbiddenFields } from './permissions.js';
import { Plan } from './plan.js';
import type { Repeats } from './repeats/repeats.js';
import type { ImportEvent, ImportSummary } from './report.js';
import type { Run } from './run.js';
import { writeFile } from './write-file.js';

const progressIntervalMs = 200;
/** A header can have thousands of skipped columns. */
const maxWarnings = 100;

/** Gets the problems and the progress. The import waits for it. */
export type Listener = (
  event: Extract<ImportEvent, { type: 'problem' | 'progress' }>,
) => Promise<unknown> | void;

/** What the command has, and a request lacks. */
export interface Operator {
  /** Called after a check without an open question, and before the first write. */
  readonly onChecked: (check: Check) => Promise<void>;
  readonly onWarning: (message: string) => void;
}

/** One attempt at an import: it checks the whole file, and then writes it in batches. */
export class Import {
  readonly options: ImportOptions;
  readonly #transfer: Transfer;
  readonly #format: Format;
  readonly #listener: Listener;
  readonly #operator: Operator | undefined;
  readonly #forbidden: ForbiddenFields;
  readonly #warnings = new Set<string>();
  /** Each is asked once for a column. */
  readonly #questions = new Set<string>();
  #problemCount = 0;

  /** Refuses what needs no look at the file. Throws like `parseImportOptions` and `authorizeImport`. */
  constructor(
    transfer: Transfer,
    { format, listener, operator }: { format: Format; listener: Listener; operator?: Operator },
  ) {
    this.#transfer = transfer;
    this.#format = format;
    this.#listener = listener;
    this.#operator = operator;
    this.options = parseImportOptions(transfer);
    this.#forbidden = authorizeImport(transfer, this.options);
  }

  /** Equal for attempts that write the same. */
  async digestOf(source: Source): Promise<string> {
    const { by, read, reformatted } = this.options;
    // Undefined options are left out, so a run of version 0.5 keeps its digest.
    const settings = [
      this.#transfer.space.name,
      this.#format,
      by?.map(({ name }) => name),
      { ...read, reformatted },
    ];
    const hash = createHash('sha256').update(JSON.stringify(settings));
    for await (const chunk of source()) hash.update(chunk);
    return hash.digest('hex');
  }

  /** Rejects like a read. */
  async dryRun(source: Source, repeats?: Repeats): Promise<ImportSummary> {
    const { check, isComplete } = await this.#check(source, { depth: 'cluster', repeats });
    if (check !== null && isComplete) await this.#operator?.onChecked(check);
    const summary = this.#summaryOf('checked', check);
    return {
      ...summary,
      ...(isComplete && { ...check?.counts, unchanged: check?.unchanged }),
      ...(check && { preview: check.preview }),
    };
  }

  /** Rejects like a read, and like `writeFile`. */
  async write(source: Source, run: Run, repeats?: Repeats): Promise<ImportSummary> {
    const { skipsInvalid } = this.options;
    // Which rows are sent must not depend on stored rows: those of an earlier attempt are among them.
    const firstDepth = skipsInvalid ? 'questions' : 'cluster';
    const { check, isComplete } = await this.#check(source, {
      depth: run.hasBegun ? 'file' : firstDepth,
      repeats,
    });
    if (check === null || !isComplete || (this.#problemCount > 0 && !skipsInvalid))
      return this.#summaryOf('refused', check);
    if (!run.hasBegun) await this.#operator?.onChecked(check);
    const counts = await this.#follow(writeFile(check, { transfer: this.#transfer, run }));
    repeats?.noteSkipped(check.invalidLines);
    // A row that the nodes have refused can be any of them.
    const unchanged = counts.updated === check.counts.updated ? check.unchanged : undefined;
    return { ...this.#summaryOf('imported', check), ...counts, unchanged };
  }

  /** It is complete if the file was read to its end, and no question is open. */
  async #check(source: Source, { depth, repeats }: { depth: Depth; repeats: Repeats | undefined }) {
    const { options } = this;
    const transfer = this.#transfer;
    const forbidden = this.#forbidden;
    const reading = { ...options.read, format: this.#format, readsUpdateTimes: this.#operator !== undefined };
    let check: Check | null = null;
    try {
      const opened = await openFile(transfer.space, source, reading);
      this.#warn(opened.warnings);
      const plan = new Plan(transfer, opened, options.by);
      const selected = (await repeats?.select(plan)) ?? opened;
      const file = withKeptValues(selected, { plan, transfer, options, forbidden });
      const asksAboutTwins = options.repeated !== 'add' && repeats?.hasOmitted !== true;
      check = new Check(plan, { file, transfer, options, forbidden, asksAboutTwins });
      await this.#follow(check.run(depth));
      return { check, isComplete: this.#questions.size === 0 };
    } catch (error) {
      if (!(error instanceof UnreadableFileError)) throw error;
      await this.#report(error.problems);
      return { check, isComplete: false };
    } finally {
      this.#warn(check?.plan.file.warnings ?? []);
    }
  }

  #warn(messages: Iterable<string>): void {
    for (const message of messages) {
      if (this.#warnings.has(message) || this.#warnings.size === maxWarnings) continue;
      this.#warnings.add(message);
      this.#operator?.onWarning(message);
    }
  }

  async #follow<Result>(advances: AsyncGenerator<Advance, Result>): Promise<Result> {
    const { clock } = this.#transfer.context;
    for (let progressAt = -Infinity; ;) {
      const { done, value } = await advances.next();
      if (done) return value;
      await this.#report(value.problems);
      if (clock.now() < progressAt + progressIntervalMs) continue;
      progressAt = clock.now();
      await this.#listener({ type: 'progress', ...value.progress });
    }
  }

  async #report(problems: readonly Problem[]): Promise<void> {
    for (const problem of problems.toSorted((a, b) => (a.line ?? 0) - (b.line ?? 0))) {
      const question = problem.question && JSON.stringify([problem.question, problem.column]);
      if (question !== undefined && this.#questions.has(question)) continue;
      if (question !== undefined) this.#questions.add(question);
      this.#problemCount += 1;
      await this.#listener({ type: 'problem', ...problem });
    }
  }

  #summaryOf(outcome: ImportSummary['outcome'], check: Check | null): ImportSummary {
    const [rows, skipped] = [check?.counts.rows ?? 0, check?.invalidLines.size ?? 0];
    const warnings = this.#warnings.size > 0 && { warnings: [...this.#warnings] };
    return { outcome, rows, added: 0, updated: 0, skipped, problemCount: this.#problemCount, ...warnings };
  }
}
