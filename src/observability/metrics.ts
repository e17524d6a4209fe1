import { Registry, collectDefaultMetrics } from 'prom-client';
import type { Clock } from '../base/clock.js';
import { addBucketGauges } from './bucket-metrics.js';
import { observeCalls } from './call-metrics.js';
import type { ClusterSource, ReplicaSetSource } from './cluster-source.js';
import { observeHistory, type ReadHistoryReach } from './history-metrics.js';
import type { LogOutput } from './log-output.js';
import { type OperationMetrics, observeOperations } from './operation-metrics.js';
import { addCounter } from './prometheus.js';
import { addQueueMetrics } from './queue-metrics.js';
import { observeReplicaSets } from './replica-set-metrics.js';
import { observeTasks } from './task-metrics.js';
import type { AttemptObserver, TaskSource } from './task-source.js';

/** The state and the events of the cluster, from which metrics are computed. */
export type MetricsSource = ClusterSource<Omit<ReplicaSetSource, 'onWait'>>;

/** The metrics of one gateway in the text format of Prometheus. */
export interface Metrics {
  readonly contentType: string;
  /** The observer to which the gateway reports each GraphQL operation. */
  readonly operations: OperationMetrics;
  /** The observer to which the gateway reports each attempt at a task. */
  readonly attempts: AttemptObserver;
  /** Resolves to the response body for a scrape. */
  text(): Promise<string>;
  /** Removes all listeners. */
  stop(): void;
}

interface MetricsOptions {
  readonly clock: Clock;
  readonly logOutput: Pick<LogOutput, 'dropped'>;
  /** The error codes whose counters are exported as 0 from the start. Otherwise an alert on an increase would miss the first error. */
  readonly errorCodes: readonly string[];
  readonly tasks?: TaskSource;
  readonly readHistoryReach?: ReadHistoryReach;
  /** An empty registry that gets the metrics. */
  readonly registry?: Registry;
}

const noTasks: TaskSource = { listNames: () => [], readQueues: async () => [] };

/** Registers all metrics, and starts to listen to the cluster. */
export function createMetrics(
  source: MetricsSource,
  {
    clock,
    logOutput,
    errorCodes,
    tasks = noTasks,
    readHistoryReach = async () => [],
    registry = new Registry(),
  }: MetricsOptions,
): Metrics {
  collectDefaultMetrics({ register: registry });

  const stopReplicaSets = observeReplicaSets(registry, source, clock);
  const stopCalls = observeCalls(registry, source);
  const stopQueues = addQueueMetrics(registry);
  // Only a sharded cluster has buckets.
  if (source.readBuckets !== null) addBucketGauges(registry, source.readBuckets);
  addCounter(
    registry,
    {
      name: 'log_lines_dropped_total',
      help: 'Log lines that could not be written: the disk is full, or the reader of standard output is too slow',
    },
    () => [{ value: logOutput.dropped }],
  );
  const operations = observeOperations(registry, errorCodes);
  const taskMetrics = observeTasks(registry, tasks, operations);
  const refreshHistory = observeHistory(registry, readHistoryReach);

  return {
    contentType: registry.contentType,
    operations,
    attempts: taskMetrics,
    async text() {
      await Promise.all([taskMetrics.refresh(), refreshHistory()]);
      return registry.metrics();
    },
    stop() {
      stopReplicaSets();
      stopCalls();
      stopQueues();
    },
  };
}
