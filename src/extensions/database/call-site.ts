import { relative } from 'node:path';

/** Captures the file and the line in a frame such as `at run (FILE:3:5)`, or in a frame without a name. */
const framePattern = /^\s+at (?:async )?(?:[^(/\n]* \()?(.+):(\d+):\d+\)?$/m;

/** Each frame costs time for each write. The first frame has no file if it is a built-in function, such as `forEach`. */
const capturedFrames = 2;

/** The line of a project's code that has called the gateway. */
export class CallSite {
  readonly #trace: { stack?: string } = {};

  /** `callee` is the running function that the project has called. */
  constructor(callee: (...args: never[]) => unknown) {
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = capturedFrames;
    Error.captureStackTrace(this.#trace, callee);
    Error.stackTraceLimit = stackTraceLimit;
  }

  /** Returns the file and line, such as `operations/salaries.ts:3`. */
  format(): string {
    const [, file, line] = framePattern.exec(this.#trace.stack ?? '') ?? [];
    return file === undefined ? 'Custom code' : `${relative(process.cwd(), file)}:${line}`;
  }
}

/** Covers the calls of a developer who tries an operation. */
const firstRuns = 100;

/** Decides which runs of one operation record the lines of their writes. A line costs more time than the rest of a write. */
export class CallSiteSampler {
  #runCount = 0;
  #wasMissed = false;

  /** Call it once for each run. */
  takesNextRun(): boolean {
    this.#runCount += 1;
    return this.#wasMissed || this.#runCount <= firstRuns;
  }

  /** Notes that a write without a line was refused. All later runs then record their lines. */
  noteMiss(): void {
    this.#wasMissed = true;
  }
}
