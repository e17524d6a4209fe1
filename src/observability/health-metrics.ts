import { type ObservedHealth, type ReplicaSetSource, sicknessReasons } from './cluster-source.js';
import type { MetricDescription, MetricSample } from './prometheus.js';
import type { ResignationCounter } from './resignation-counter.js';

interface HealthMetric extends MetricDescription {
  /** Returns the current samples for one replica set. Its `view` is the state of its nodes, as the gateway knows it. */
  readonly read: (
    replicaSet: Pick<ReplicaSetSource, 'view'>,
    counters: { readonly resignations: ResignationCounter },
  ) => readonly MetricSample[];
}

/** Returns a `read` function that calls `sampleNode` for each reachable node that reports its health. */
function createHealthReader(
  sampleNode: (health: ObservedHealth, node: string) => readonly MetricSample[],
): HealthMetric['read'] {
  return ({ view }) =>
    view.nodes.flatMap(({ name, reach, status }) =>
      reach === 'reachable' && status?.health !== undefined ? sampleNode(status.health, name) : [],
    );
}

/**
 * The metrics about the health of the nodes in a replica set. A node is sick if its disk is slow or it lacks CPU time. A sick leader
 * resigns, unless an obstacle prevents that.
 */
export const healthMetrics: readonly HealthMetric[] = [
  {
    name: 'node_sick',
    help: '1 while the node is sick, else 0. The reason is slow-disk, or starved for a lack of CPU time',
    labelNames: ['node', 'reason'],
    read: createHealthReader(({ sickness }, node) =>
      sicknessReasons.map((reason) => ({
        value: sickness?.reason === reason ? 1 : 0,
        labels: { node, reason },
      })),
    ),
  },
  {
    name: 'sick_leader_stays',
    help: '1 while an obstacle keeps a sick leader from resigning; absent otherwise',
    labelNames: ['node', 'reason', 'obstacle'],
    read: createHealthReader(({ sickness }, node) => {
      if (sickness?.obstacle == null) return [];
      return [{ value: 1, labels: { node, reason: sickness.reason, obstacle: sickness.obstacle } }];
    }),
  },
  {
    name: 'resignations_total',
    help: 'Times that the node has resigned as a sick leader since this gateway started',
    labelNames: ['node', 'reason'],
    // Each series begins with 0: otherwise Prometheus's increase() would miss the first resignation.
    read: ({ view }, { resignations }) =>
      view.nodes.flatMap(({ name: node }) =>
        sicknessReasons.map((reason) => ({
          value: resignations.getCount(node, reason),
          labels: { node, reason },
        })),
      ),
  },
  {
    name: 'node_detour',
    help: '1 while this gateway reaches the node only through another one; absent otherwise',
    labelNames: ['node', 'via'],
    read: ({ view }) =>
      view.nodes.flatMap(({ name, reach, via }): MetricSample[] =>
        reach === 'reachable' && via !== undefined ? [{ value: 1, labels: { node: name, via } }] : [],
      ),
  },
  {
    name: 'node_longest_pause_seconds',
    help: 'Longest time of the last hour in which the node responded to nothing',
    labelNames: ['node'],
    read: createHealthReader(({ delays }, node) => [{ value: delays.pauseSeconds, labels: { node } }]),
  },
  {
    name: 'node_longest_disk_wait_seconds',
    help: 'Longest time of the last hour that a write to the log of the node waited for the disk',
    labelNames: ['node'],
    read: createHealthReader(({ delays }, node) => [{ value: delays.diskSeconds, labels: { node } }]),
  },
  {
    name: 'node_long_pauses',
    help: 'Pauses of the node in the last hour that were longer than two heartbeats',
    labelNames: ['node'],
    read: createHealthReader(({ delays }, node) => [{ value: delays.longPauses, labels: { node } }]),
  },
];
