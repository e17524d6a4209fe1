import { formatQuantity } from '../base/quantities.js';
import type { AttemptTally } from '../observability/attempt-tally.js';
import type { Log } from '../observability/log.js';
import type { ClaimedTask } from '../records/protocol/task-calls.js';
import { Attempt, type AttemptResult } from './attempt.js';
import type { RowFailure } from './each/settlement.js';
import { describeFailure } from './failures.js';
import type { ServedTasks } from './served-tasks.js';

/** An attempt that has ended. */
export interface AttemptReport {
  readonly name: string;
  readonly id: string;
  readonly attempt: number;
  readonly durationMs: number;
  readonly result: AttemptResult;
  readonly failedRows: readonly RowFailure[];
  readonly tally: AttemptTally;
}

/** Follows the attempts of a gateway, for metrics and traces. No function may throw. */
export interface TaskObserver {
  /** Called when an attempt begins. Returns the function to call when it ends. */
  began(attempt: Pick<AttemptReport, 'name' | 'id' | 'attempt'>): (report: AttemptReport) => void;
}

interface AttemptsOptions {
  readonly log: Log;
  readonly observers: readonly TaskObserver[];
}

/** A failure that is retried is logged as an error, which `start` prints, once in this time for each kind. The others are warnings. */
const errorIntervalMs = 60_000;

/** The error itself can have rows and filters in its properties. */
function describeForLog(error: unknown) {
  const { code, message } = describeFailure(error);
  return { code, err: { message, stack: error instanceof Error ? error.stack : undefined } };
}

/** The attempts that this gateway runs. The nodes limit their number. */
export class RunningAttempts {
  readonly #options: AttemptsOptions;
  readonly #endings = new Map<Attempt, Promise<AttemptReport>>();
  readonly #lastErrorAt = new Map<string, number>();

  constructor(options: AttemptsOptions) {
    this.#options = options;
  }

  /** Resolves when the attempt has ended. Never rejects. */
  start(task: ClaimedTask, served: ServedTasks): Promise<AttemptReport> {
    const { id, kind: name } = task;
    const attemptNumber = task.attempt - (task.each?.earlier_attempts ?? 0);
    const kind = served.kinds.find((candidate) => candidate.name === name);
    if (kind === undefined) throw new TypeError(`A node has sent a task of the unknown kind ${name}`);

    const labels = { name, id, attempt: attemptNumber };
    const listeners = this.#options.observers.map((observer) => observer.began(labels));
    const startedAt = served.clock.now();
    const attempt = new Attempt(task, kind, served);
    const ending = attempt.run().then((result) => {
      const report = {
        ...labels,
        durationMs: served.clock.now() - startedAt,
        result,
        failedRows: attempt.failedRows,
        tally: attempt.tally,
      };
      this.#endings.delete(attempt);
      this.#logFailedRows(report);
      this.#logProblem(report);
      for (const listener of listeners) listener(report);
      return report;
    });
    this.#endings.set(attempt, ending);
    return ending;
  }

  async waitForAll(): Promise<void> {
    await Promise.all(this.#endings.values());
  }

  abortAll(reason: Error): void {
    for (const attempt of this.#endings.keys()) attempt.abort(reason);
  }

  /** Logs only the first error, because a mistake in the code can fail thousands of rows in a second. */
  #logFailedRows({ name, failedRows }: AttemptReport): void {
    const [first] = failedRows;
    if (first === undefined) return;
    const details = { task: name, taskId: first.id, ...describeForLog(first.error) };
    const rows = formatQuantity(failedRows.length, 'row');
    this.#options.log.error(details, `Task ${name} has set aside ${rows}: ${details.err.message}`);
  }

  #logProblem({ name, id, attempt, result }: AttemptReport): void {
    if (result.outcome === 'succeeded') return;
    const { log } = this.#options;
    if (result.outcome === 'abandoned' && result.isCanceled === true)
      return log.info({ task: name, taskId: id, attempt }, `Task ${name} was canceled while it ran`);

    const details = { task: name, taskId: id, attempt, ...describeForLog(result.error) };
    const { message } = details.err;
    if (result.outcome === 'abandoned')
      return log.warn(details, `An attempt at task ${name} was abandoned: ${message}`);
    if (result.outcome === 'failed')
      return log.error(details, `Task ${name} has failed for good: ${message}`);

    const text = `Task ${name} has failed, and runs again later: ${message}`;
    const now = performance.now();
    const isFirstInMinute = now - (this.#lastErrorAt.get(name) ?? -Infinity) >= errorIntervalMs;
    if (!isFirstInMinute) return log.warn(details, text);
    this.#lastErrorAt.set(name, now);
    log.error(details, text);
  }
}
