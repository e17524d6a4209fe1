import { ProblemTally } from '../../import-export/import/problem-tally.js';
import type { ImportEvent, ImportProblem } from '../../import-export/import/report.js';

const maxListedProblems = 1000;

/** Collects the problems of an import for a response that is not streamed. */
export class ProblemList {
  readonly #problems: ImportProblem[] = [];
  readonly #tally = new ProblemTally();

  /** Ignores an event that is no problem. */
  add(event: ImportEvent): void {
    if (event.type !== 'problem') return;

    const { type: _type, ...problem } = event;
    this.#tally.add(problem);
    if (this.#problems.length < maxListedProblems) this.#problems.push(problem);
  }

  /** The sums stand beside the single problems, from which a program can learn the skipped lines. */
  toResponse(): { problemSums?: readonly ImportProblem[]; problems: readonly ImportProblem[] } {
    const problemSums = this.#tally.listSums();
    return problemSums.length === 0
      ? { problems: this.#problems }
      : { problemSums, problems: this.#problems };
  }
}
