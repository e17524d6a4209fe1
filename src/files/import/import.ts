import { createHash } from 'node:crypto';
import { openFile } from '../read/open-file.js';
import { UnreadableFileError, type Problem, type Source } from '../read/row-file.js';
import type { Format, Transfer } from '../transfer.js';
import { Check, type Advance } from './check.js';
import { parseImportOptions, type ImportOptions } from './options.js';
import { authorizeImport, type FindForbidden } from './permissions.js';
import { Plan } from './plan.js';
import type { ImportEvent, ImportSummary } from './report.js';
import type { Run } from './run.js';
import { writeFile } from './write-file.js';

const progressIntervalMs = 200;

/** Gets the problems and the progress. The import waits for it. */
export type Listener = (
  event: Extract<ImportEvent, { type: 'problem' | 'progress' }>,
) => Promise<unknown> | void;

/** One attempt at an import: it checks the whole file, and then writes it in batches. */
export class Import {
  readonly options: ImportOptions;
  readonly #transfer: Transfer;
  readonly #format: Format;
  readonly #listener: Listener;
  readonly #findForbidden: FindForbidden;
  /** Each is asked once for a column. */
  readonly #questions = new Set<string>();
  #problemCount = 0;

  /** Refuses what needs no look at the file. Throws like `parseImportOptions` and `authorizeImport`. */
  constructor(transfer: Transfer, format: Format, listener: Listener) {
    [this.#transfer, this.#format, this.#listener] = [transfer, format, listener];
    this.options = parseImportOptions(transfer);
    this.#findForbidden = authorizeImport(transfer, this.options);
  }

  /** Equal for attempts that write the same. */
  async digestOf(source: Source): Promise<string> {
    const { by, read } = this.options;
    const settings = [this.#transfer.space.name, this.#format, by?.map(({ name }) => name), read];
    const hash = createHash('sha256').update(JSON.stringify(settings));
    for await (const chunk of source()) hash.update(chunk);
    return hash.digest('hex');
  }

  /** Rejects like a read. */
  async dryRun(source: Source): Promise<ImportSummary> {
    const { check, isComplete } = await this.#check(source, 'cluster');
    const summary = this.#summaryOf('checked', check);
    return {
      ...summary,
      ...(isComplete && { ...check?.counts, unchanged: check?.unchanged }),
      ...(check && { preview: check.preview }),
    };
  }

  /** Rejects like a read, and like `writeFile`. */
  async write(source: Source, run: Run): Promise<ImportSummary> {
    const { skipsInvalid } = this.options;
    // Which rows are sent must not depend on stored rows: those of an earlier attempt are among them.
    const { check, isComplete } = await this.#check(
      source,
      run.hasBegun || skipsInvalid ? 'file' : 'cluster',
    );
    if (check === null || !isComplete || (this.#problemCount > 0 && !skipsInvalid))
      return this.#summaryOf('refused', check);
    const counts = await this.#follow(writeFile(check, { transfer: this.#transfer, run }));
    // A row that the nodes have refused can be any of them.
    const unchanged = counts.updated === check.counts.updated ? check.unchanged : undefined;
    return { ...this.#summaryOf('imported', check), ...counts, unchanged };
  }

  /** It is complete if the file was read to its end, and no question is open. */
  async #check(source: Source, against: 'file' | 'cluster') {
    const [transfer, { by, read }] = [this.#transfer, this.options];
    let check: Check | null = null;
    try {
      const file = await openFile(transfer.space, source, { ...read, format: this.#format });
      check = new Check(new Plan(transfer, file, by), transfer, this.#findForbidden);
      await this.#follow(check.run(against));
      return { check, isComplete: this.#questions.size === 0 };
    } catch (error) {
      if (!(error instanceof UnreadableFileError)) throw error;
      await this.#report(error.problems);
      return { check, isComplete: false };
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
    return { outcome, rows, added: 0, updated: 0, skipped, problemCount: this.#problemCount };
  }
}
