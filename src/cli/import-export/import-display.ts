import { openTerminal, type Terminal } from '../../base/terminal.js';
import type { ImportListener } from '../../import-export/import/findings.js';
import { ProblemTally } from '../../import-export/import/problem-tally.js';
import type { ImportProblem } from '../../import-export/import/report.js';
import type { CommandArguments } from '../command-arguments.js';
import { renderProgress, withProgressBar, type RowProgress } from '../progress-bar.js';
import { renderProblem } from './import-text.js';

const phaseLabels = { read: 'Reading', check: 'Checking', write: 'Importing' } as const;

interface ListenerOptions {
  /** Follows the name of the phase in the progress bar, such as `orders.csv (3 of 11)`. */
  readonly label?: string;
  /** Gets the problems with a question, which are then not printed. */
  readonly onQuestion?: (problem: ImportProblem) => void;
}

/** Prints the problems of the imported files above a progress bar. */
export class ImportDisplay {
  readonly terminal: Terminal = openTerminal(process.stdout, process.env);
  readonly #listsAllProblems: boolean;
  readonly #talliesByPath = new Map<string, ProblemTally>();
  #progress: RowProgress = { label: phaseLabels.read, done: 0, total: null };

  constructor(args: CommandArguments) {
    this.#listsAllProblems = args.has('--all-problems');
  }

  createListener(path: string, { label = '', onQuestion }: ListenerOptions = {}): ImportListener {
    return (event) => {
      if (event.type === 'progress')
        this.#progress = {
          label: `${phaseLabels[event.phase]} ${label}`.trim(),
          done: event.rows,
          total: event.total,
        };
      else if (event.question !== undefined && onQuestion !== undefined) onQuestion(event);
      else this.#printUnlessSummed(path, event);
    };
  }

  #printUnlessSummed(path: string, problem: ImportProblem): void {
    const tally = this.#talliesByPath.getOrInsertComputed(path, () => new ProblemTally());
    if (this.#listsAllProblems || tally.add(problem)) this.terminal.say(renderProblem(path, problem));
  }

  /** Prints the sums of the problems that were not listed so far. */
  printSums(): void {
    const lines = [...this.#talliesByPath].flatMap(([path, tally]) =>
      tally.listSums().map((sum) => renderProblem(path, sum)),
    );
    this.#talliesByPath.clear();
    for (const line of lines) this.terminal.say(line);
    if (lines.length > 0) this.terminal.say('To list each line with its problem, use --all-problems');
  }

  showProgress<T>(work: Promise<T>): Promise<T> {
    // If the standard output is a TTY, `terminal` must print both the problems and the bar. Only then can it keep the bar below them.
    if (process.stdout.isTTY) return this.terminal.showProgress(() => renderProgress(this.#progress), work);
    return withProgressBar(() => this.#progress, work);
  }
}
