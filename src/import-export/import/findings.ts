import type { Clock } from '../../base/clock.js';
import type { FileProblem } from '../read/row-file.js';
import type { BatchReport } from './check.js';
import type { ImportEvent } from './report.js';

const progressIntervalMs = 200;
/** Limits the warnings, because a header can have thousands of skipped columns. */
const maxWarnings = 100;

/** Receives the problems and the progress of an import. The import waits for a returned promise. */
export type ImportListener = (
  event: Extract<ImportEvent, { type: 'problem' | 'progress' }>,
) => Promise<unknown> | void;

interface FindingsOptions {
  readonly listener: ImportListener;
  readonly onWarning: ((message: string) => void) | undefined;
  readonly clock: Clock;
}

/** Passes on the problems, the warnings and the progress of one import, and remembers what its summary needs. */
export class Findings {
  readonly warnings = new Set<string>();
  problemCount = 0;
  readonly #options: FindingsOptions;
  /** The questions reported so far, each as JSON with its column. A question is reported only once for a column. */
  readonly #questions = new Set<string>();

  constructor(options: FindingsOptions) {
    this.#options = options;
  }

  get hasQuestions(): boolean {
    return this.#questions.size > 0;
  }

  reportWarnings(messages: Iterable<string>): void {
    for (const message of messages) {
      if (this.warnings.has(message) || this.warnings.size === maxWarnings) continue;
      this.warnings.add(message);
      this.#options.onWarning?.(message);
    }
  }

  /** Runs a generator to its end, and resolves to its return value. The listener gets all problems, and the progress at intervals. */
  async runAndReport<Result>(reports: AsyncGenerator<BatchReport, Result>): Promise<Result> {
    const { clock, listener } = this.#options;
    let lastProgressAt = -Infinity;
    while (true) {
      const { done, value } = await reports.next();
      if (done) return value;

      await this.reportProblems(value.problems);
      if (clock.now() >= lastProgressAt + progressIntervalMs) {
        lastProgressAt = clock.now();
        await listener({ type: 'progress', ...value.progress });
      }
    }
  }

  async reportProblems(problems: readonly FileProblem[]): Promise<void> {
    const sortedProblems = problems.toSorted((a, b) => (a.line ?? 0) - (b.line ?? 0));
    for (const problem of sortedProblems) {
      if (problem.question !== undefined) {
        const questionKey = JSON.stringify([problem.question, problem.column]);
        if (this.#questions.has(questionKey)) continue;
        this.#questions.add(questionKey);
      }

      this.problemCount += 1;
      await this.#options.listener({ type: 'problem', ...problem });
    }
  }
}
