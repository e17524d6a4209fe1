import type { Log } from '../observability/log.js';
import type { ClaimedTask } from '../records/protocol/task-calls.js';
import { Attempt, type AttemptResult } from './attempt.js';
import { describeFailure } from './failures.js';
import type { ServedTasks } from './served-tasks.js';

/** An attempt that has ended. */
export interface AttemptReport {
  readonly name: string;
  readonly id: string;
  readonly attempt: number;
  readonly durationMs: number;
  readonly result: AttemptResult;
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
    const { id, attempt: attemptNumber, kind: name } = task;
    const kind = served.kinds.find((candidate) => candidate.name === name);
    if (kind === undefined) throw new TypeError(`A node has sent a task of the unknown kind ${name}`);

    const labels = { name, id, attempt: attemptNumber };
    const listeners = this.#options.observers.map((observer) => observer.began(labels));
    const startedAt = served.clock.now();
    const attempt = new Attempt(task, kind, served);
    const ending = attempt.run().then((result) => {
      const report = { ...labels, durationMs: served.clock.now() - startedAt, result };
      this.#endings.delete(attempt);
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

  #logProblem({ name, id, attempt, result }: AttemptReport): void {
    if (result.outcome === 'succeeded') return;
    const { log } = this.#options;
    // The error itself can have rows and filters in its properties.
    const { code, message } = describeFailure(result.error);
    const stack = result.error instanceof Error ? result.error.stack : undefined;
    const details = { task: name, taskId: id, attempt, code, err: { message, stack } };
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
