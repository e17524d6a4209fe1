import { type ObservedHealth, type ReplicaSetSource, sicknessReasons } from './cluster-source.js';
import type { Description, Sample } from './prometheus.js';
import type { ResignationCounter } from './resignation-counter.js';

type Source = Pick<ReplicaSetSource, 'view'>;

interface HealthMetric extends Description {
  readonly read: (
    source: Source,
    counters: { readonly resignations: ResignationCounter },
  ) => readonly Sample[];
}

/** Reads the samples of each reachable node that reports its health. */
function readEachNode(
  read: (health: ObservedHealth, node: string) => readonly Sample[],
): HealthMetric['read'] {
  return ({ view }) =>
    view.nodes.flatMap(({ name, reach, status }) =>
      reach === 'reachable' && status?.health !== undefined ? read(status.health, name) : [],
    );
}

/** The metrics of sick nodes and detours, which each shard has. */
export const healthMetrics: readonly HealthMetric[] = [
  {
    name: 'node_sick',
    help: '1 while the node is sick for this reason, else 0',
    labelNames: ['node', 'reason'],
    read: readEachNode(({ sickness }, node) =>
      sicknessReasons.map((reason) => [Number(sickness?.reason === reason), { node, reason }]),
    ),
  },
  {
    name: 'sick_leader_stays',
    help: '1 while an obstacle keeps a sick leader from resigning; absent otherwise',
    labelNames: ['node', 'reason', 'obstacle'],
    read: readEachNode(({ sickness }, node) => {
      if (sickness?.obstacle == null) return [];
      return [[1, { node, reason: sickness.reason, obstacle: sickness.obstacle }]];
    }),
  },
  {
    name: 'resignations_total',
    help: 'Times that the node has resigned as a sick leader since this gateway started',
    labelNames: ['node', 'reason'],
    // Each series begins with 0: otherwise increase() would miss the first resignation.
    read: ({ view }, { resignations }) =>
      view.nodes.flatMap(({ name: node }) =>
        sicknessReasons.map((reason): Sample => [resignations.count(node, reason), { node, reason }]),
      ),
  },
  {
    name: 'node_detour',
    help: '1 while this gateway reaches the node only through another one; absent otherwise',
    labelNames: ['node', 'via'],
    read: ({ view }) =>
      view.nodes.flatMap(({ name, reach, via }): Sample[] =>
        reach === 'reachable' && via !== undefined ? [[1, { node: name, via }]] : [],
      ),
  },
  {
    name: 'node_longest_pause_seconds',
    help: 'Longest time of the last hour in which the node responded to nothing',
    labelNames: ['node'],
    read: readEachNode(({ delays }, node) => [[delays.pauseSeconds, { node }]]),
  },
  {
    name: 'node_longest_disk_wait_seconds',
    help: 'Longest time of the last hour that a write to the log of the node waited for the disk',
    labelNames: ['node'],
    read: readEachNode(({ delays }, node) => [[delays.diskSeconds, { node }]]),
  },
  {
    name: 'node_long_pauses',
    help: 'Pauses of the node in the last hour that were longer than two heartbeats',
    labelNames: ['node'],
    read: readEachNode(({ delays }, node) => [[delays.longPauses, { node }]]),
  },
];
