/* The checks of tasks, schedules and expiry. A project that has none of these gets no finding, and causes no call. */
import { systemClock } from '../../base/clock.js';
import { getErrorMessage } from '../../base/errors.js';
import { formatDuration } from '../../base/format-duration.js';
import type { Configuration } from '../../config/configuration.js';
import type { TaskKind } from '../../extensions/tasks/task-kind.js';
import { describeCallFailure } from '../../tasks/admin/call-failures.js';
import type { KindSummary, TaskSummary } from '../../tasks/admin/model.js';
import { summarizeTasks } from '../../tasks/admin/summary.js';
import {
  describeUnrecorded,
  findUnrecordedKinds,
  unrecordedAdvice,
  type UnrecordedKind,
} from '../../tasks/admin/unrecorded.js';
import { isPausable, pauseNotice, resumeAdvice } from '../../tasks/pause.js';
import { TaskQueue } from '../../tasks/queue.js';
import { ClusterConnection } from '../cluster-connection.js';
import {
  type ClusterFacts,
  deriveLeadership,
  listReachableNodes,
  splitFactsByShard,
} from './cluster-facts.js';
import { type CheckVerdict, type DeploymentCheck, error, ok, warning } from './findings.js';

export type TaskFacts =
  /** The project has nothing to check, or a shard has no leader, which another check reports. */
  | { readonly kind: 'none' }
  | { readonly kind: 'failure'; readonly reason: string }
  | {
      readonly kind: 'summary';
      readonly summary: TaskSummary;
      readonly unrecorded: readonly UnrecordedKind[];
    };

/** The alert TasksOverdue has the same limit. */
const maxDueSeconds = 300;

function hasAnythingToCheck(facts: ClusterFacts, tasks: readonly TaskKind[]): boolean {
  const statuses = listReachableNodes(facts).flatMap(({ status }) => status.tasks ?? []);
  if (tasks.length > 0 || statuses.some(({ hasQueue }) => hasQueue)) return true;
  return statuses.some(({ isPaused }) => isPaused) && isPausable({ tasks, spaces: facts.cluster.spaces });
}

/** Asks the leaders about their tasks. `tasks` are those that the project declares. Always resolves, within seconds. */
export async function gatherTaskFacts(
  configuration: Configuration,
  facts: ClusterFacts,
  tasks: readonly TaskKind[],
): Promise<TaskFacts> {
  const shardFacts = [...splitFactsByShard(facts).values()];
  const hasLeaders = shardFacts.every((shard) => deriveLeadership(shard).leader !== null);
  if (!hasLeaders || !hasAnythingToCheck(facts, tasks)) return { kind: 'none' };

  const connection = new ClusterConnection(configuration);
  const queue = new TaskQueue(connection.shards, systemClock);
  try {
    return await connection.runConnected(async () => {
      const summary = await summarizeTasks(queue);
      const isIdle = summary.kinds.length === 0 && !isPausable({ tasks, spaces: facts.cluster.spaces });
      if (isIdle) return { kind: 'none' };
      return { kind: 'summary', summary, unrecorded: await findUnrecordedOnAnyShard(queue, tasks) };
    });
  } catch (cause) {
    return { kind: 'failure', reason: describeCallFailure(cause) ?? getErrorMessage(cause) };
  }
}

async function findUnrecordedOnAnyShard(queue: TaskQueue, kinds: readonly TaskKind[]) {
  const query = { kinds, hash: null };
  const found = await Promise.all(queue.shards.all.map((shard) => findUnrecordedKinds(queue, shard, query)));
  return [...new Map(found.flat().map((kind) => [kind.name, kind])).values()];
}

function judgeKind(kind: KindSummary, isPaused: boolean): readonly CheckVerdict[] {
  const { name, waiting, failed, oldestDueSeconds } = kind;
  const verdicts: CheckVerdict[] = [];
  if (failed > 0) {
    const fix = `see their errors with employee-gateway tasks list --kind ${name} --state failed, then retry or cancel them`;
    verdicts.push(warning(`${name}: ${failed} failed`, fix));
  }
  if (kind.isFull)
    verdicts.push(warning(`${name}: the queue is full`, 'see TaskQueueFull in docs/runbook.md'));

  if (!kind.isKnown && waiting > 0) {
    const fix = `start a gateway that has this task, or run employee-gateway tasks cancel --kind ${name}`;
    verdicts.push(warning(`${name}: ${waiting} waiting, and no running gateway knows this name`, fix));
  } else if (!isPaused && oldestDueSeconds > maxDueSeconds) {
    const text = `${name}: a task has been due for ${formatDuration(oldestDueSeconds)}`;
    verdicts.push(warning(text, 'see TasksOverdue in docs/runbook.md'));
  }
  return verdicts;
}

function judgeTasks(facts: TaskFacts): readonly CheckVerdict[] {
  if (facts.kind === 'none') return [];
  if (facts.kind === 'failure')
    return [warning(`cannot be counted: ${facts.reason}`, 'correct that, and run check again')];

  const { isPaused, kinds } = facts.summary;
  const problems = [
    ...(isPaused ? [warning(pauseNotice, resumeAdvice)] : []),
    ...facts.unrecorded.map((kind) => error(describeUnrecorded(kind), unrecordedAdvice)),
    ...kinds.flatMap((kind) => judgeKind(kind, isPaused)),
  ];
  if (problems.length > 0) return problems;

  const sum = (state: 'waiting' | 'running') => kinds.reduce((total, kind) => total + kind[state], 0);
  return [ok(`${sum('waiting')} waiting, ${sum('running')} running, 0 failed`)];
}

export const taskChecks = {
  tasks: {
    rule: `Tasks can run: no pause, failure, full queue, unknown name, unrecorded space, or delay above ${maxDueSeconds / 60} min.`,
    // These are warnings, but a change task on a space without a change log is an error.
    run: judgeTasks,
  },
} satisfies Record<string, DeploymentCheck<TaskFacts>>;
