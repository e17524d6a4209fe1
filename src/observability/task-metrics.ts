import { Counter, Histogram, type Registry } from 'prom-client';
import type { OperationMetrics } from './operation-metrics.js';
import { addGauge, type MetricSample, metricPrefix } from './prometheus.js';
import {
  type AttemptObserver,
  attemptOutcomes,
  type EndedAttempt,
  type ObservedTaskKind,
  type ObservedTaskQueue,
  type TaskSource,
} from './task-source.js';

export interface TaskMetrics extends AttemptObserver {
  /** Reads the queues for the next scrape. Never rejects. */
  refresh(): Promise<void>;
}

/** In seconds: from one write to the longest time limit of a task. */
const attemptDurationBuckets = [0.005, 0.025, 0.1, 0.25, 1, 2.5, 10, 30, 120, 600, 3600];
const states = ['waiting', 'running', 'failed'] as const;

function addQueueGauges(registry: Registry, getQueues: () => readonly ObservedTaskQueue[]): void {
  const readEachKind = (read: (kind: ObservedTaskKind) => readonly MetricSample[]) => () =>
    getQueues().flatMap(({ label, kinds }) =>
      kinds.flatMap((kind) =>
        read(kind).map(({ value, labels }) => ({ value, labels: { ...label, task: kind.name, ...labels } })),
      ),
    );
  const labelNames = ['shard', 'task'];

  addGauge(
    registry,
    {
      name: 'tasks',
      help: 'Stored tasks that are waiting, running or failed. Tasks for a later time count as waiting',
      labelNames: [...labelNames, 'state'],
    },
    readEachKind((kind) => states.map((state) => ({ value: kind[state], labels: { state } }))),
  );
  addGauge(
    registry,
    {
      name: 'task_oldest_due_seconds',
      help: 'Time for which the oldest due task has been waiting; 0 if no task is due',
      labelNames,
    },
    readEachKind(({ oldestDueSeconds }) => [{ value: oldestDueSeconds }]),
  );
  addGauge(
    registry,
    {
      name: 'task_queue_full',
      help: '1 while a kind of task is at maxQueued or maxQueuedBytes, else 0',
      labelNames,
    },
    readEachKind(({ isFull }) => [{ value: Number(isFull) }]),
  );
  addGauge(
    registry,
    {
      name: 'task_change_backlog',
      help: 'Entries of the change log that a change task has not read',
      labelNames,
    },
    readEachKind(({ backlog }) => (backlog === null ? [] : [{ value: backlog }])),
  );
  addGauge(
    registry,
    {
      name: 'task_change_backlog_ratio',
      help: 'Share of its limits that the backlog of a change task takes. At 1, writes to its space are refused',
      labelNames,
    },
    readEachKind(({ backlog, backlogShare }) => (backlog === null ? [] : [{ value: backlogShare }])),
  );
  addGauge(
    registry,
    {
      name: 'tasks_paused',
      help: '1 while tasks, schedules and expiry are paused, else 0',
      labelNames: ['shard'],
    },
    () => getQueues().map(({ label, isPaused }) => ({ value: Number(isPaused), labels: label })),
  );
}

type SharedCounters = Pick<OperationMetrics, 'countConflicts' | 'examined'>;

function countConflicts(
  counter: SharedCounters,
  name: string,
  { result, tally: { contention } }: Omit<EndedAttempt, 'durationMs'>,
): void {
  for (const [space, count] of contention.conflictsBySpace) {
    const hasFailed = result.failure?.code === 'CONFLICT' && space === contention.lastSpace;
    counter.countConflicts({ name, space, outcome: 'repeated' }, hasFailed ? count - 1 : count);
    if (hasFailed) counter.countConflicts({ name, space, outcome: 'failed' }, 1);
  }
}

/** Adds the metrics of the stored tasks, and of the attempts of this gateway. A project without tasks has no series. */
export function observeTasks(registry: Registry, source: TaskSource, counters: SharedCounters): TaskMetrics {
  let queues: readonly ObservedTaskQueue[] = [];
  addQueueGauges(registry, () => queues);

  const attempts = new Counter({
    name: `${metricPrefix}task_attempts_total`,
    help: 'Attempts of this gateway, by outcome: succeeded, retried, failed (for good), or abandoned (canceled, taken over, or without a leader)',
    labelNames: ['task', 'outcome'],
    registers: [registry],
  });
  const durations = new Histogram({
    name: `${metricPrefix}task_attempt_duration_seconds`,
    help: 'Time from the beginning of an attempt until its commit or its failure',
    labelNames: ['task'],
    buckets: attemptDurationBuckets,
    registers: [registry],
  });

  return {
    began:
      ({ name }) =>
      ({ durationMs, result, tally }) => {
        countConflicts(counters, name, { result, tally });
        for (const [space, rows] of tally.examinedBySpace) counters.examined?.(space, rows);
        attempts.inc({ task: name, outcome: result.outcome });
        durations.observe({ task: name }, durationMs / 1_000);
      },
    async refresh() {
      // A query for an increase would miss the first attempt of a series that did not exist before.
      for (const task of source.listNames()) {
        for (const outcome of attemptOutcomes) attempts.inc({ task, outcome }, 0);
      }
      queues = await source.readQueues();
    },
  };
}
