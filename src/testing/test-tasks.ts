import { asError, OperatorError } from '../base/errors.js';
import { listProjectStackLines } from '../local/messages.js';
import { describeUnrecorded, findUnrecordedKinds, unrecordedAdvice } from '../tasks/admin/unrecorded.js';
import type { AttemptResult } from '../tasks/attempt.js';
import type { RowFailure } from '../tasks/each/settlement.js';
import { describeFailure } from '../tasks/failures.js';
import type { TaskRunner } from '../tasks/runner.js';
import type { AttemptReport } from '../tasks/running-attempts.js';
import { clearTasksScript } from './task-scripts.js';
import type { TestCluster } from './test-cluster.js';
import type { TaskAttempt } from './testing.js';

/** Runs the tasks of a test gateway on request. Call one method at a time. All reject with OperatorError. */
export class TestTasks {
  readonly #runner: TaskRunner;
  readonly #cluster: TestCluster;

  constructor(runner: TaskRunner, cluster: TestCluster) {
    this.#runner = runner;
    this.#cluster = cluster;
  }

  /** Rejects if a kind with `on` can never get a task: its tests could pass without running it. */
  async assertChangesAreRecorded(): Promise<void> {
    const { queue, project } = this.#runner;
    for (const shard of queue.shards.all) {
      const unrecorded = await findUnrecordedKinds(queue, shard, { kinds: project.tasks, hash: null });
      const problems = unrecorded.map((kind) => `${describeUnrecorded(kind)}: ${unrecordedAdvice}`);
      if (problems.length > 0) throw new OperatorError('Invalid tasks', problems);
    }
  }

  /** Removes all tasks. Earlier changes of rows, and earlier times of schedules, make no tasks afterwards. */
  async clear(): Promise<void> {
    const { tasks } = this.#runner.project;
    if (tasks.length === 0) return;

    const followers = tasks.flatMap(({ name, on }) => (on ? [{ name, space: on.space.name }] : []));
    await this.#cluster.runOnLeaders(clearTasksScript, followers);
    // A schedule counts from its first request, which must precede a move of the clock.
    await this.#runner.runDue();
  }

  async runDue(): Promise<readonly TaskAttempt[]> {
    const reports = await this.#runner.runDue();
    return reports.flatMap(listAttempts);
  }
}

/** A row that a task with `each` sets aside counts as the first attempt at its own task. */
function listAttempts(report: AttemptReport): readonly TaskAttempt[] {
  const { name, failedRows, result } = report;
  const ofRows = failedRows.map((row) => toTaskAttempt({ name, id: row.id, attempt: 1 }, row));
  return [...ofRows, toTaskAttempt(report, result)];
}

function toTaskAttempt(
  { name, id, attempt }: Omit<TaskAttempt, 'error'>,
  result: AttemptResult | RowFailure,
): TaskAttempt {
  if (result.outcome === 'succeeded') return { name, id, attempt, error: null };

  const lines = listProjectStackLines(asError(result.error).stack).map((line) => line.trim());
  const stack = lines.filter((line) => line.startsWith('at ')).join('\n');
  const error = { ...describeFailure(result.error), stack, willRetry: result.outcome !== 'failed' };
  return { name, id, attempt, error };
}
