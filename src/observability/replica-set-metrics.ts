import type { Registry } from 'prom-client';
import type { Clock } from '../base/clock.js';
import {
  isPlannedCause,
  type ClusterSource,
  type ObservedArchive,
  type ObservedNode,
  type ReplicaSetSource,
  type ShardLabel,
} from './cluster-source.js';
import { countElections, type ElectionCounter } from './election-counter.js';
import { healthMetrics } from './health-metrics.js';
import { addCounter, addGauge, type MetricDescription, type MetricSample } from './prometheus.js';
import { countResignations, type ResignationCounter } from './resignation-counter.js';
import { listOtherDeclarations } from './other-declarations.js';

/** `view` is the current state of the nodes, as the gateway knows it. `counts` are the totals of the gateway's requests. */
type ObservedReplicaSet = Pick<ReplicaSetSource, 'view' | 'counts' | 'onLeadership' | 'onView'>;
type ObservedStatus = NonNullable<ObservedNode['status']>;

/** Counters of the events that happen between scrapes. */
interface EventCounters {
  readonly elections: ElectionCounter;
  readonly resignations: ResignationCounter;
}

interface ObservedShard {
  readonly label: ShardLabel;
  readonly counters: EventCounters;
}

interface ReplicaSetMetric extends MetricDescription {
  /** Returns the current samples for one replica set, without the label `shard`. */
  readonly read: (replicaSet: ObservedReplicaSet, counters: EventCounters) => readonly MetricSample[];
}

/** Adds the metrics that each replica set (shard) of the cluster has. Returns a function that removes their listeners. */
export function observeReplicaSets(
  registry: Registry,
  cluster: ClusterSource<ObservedReplicaSet>,
  clock: Clock,
): () => void {
  const shards = new Map<ObservedReplicaSet, ObservedShard>();

  for (const metric of metrics) {
    const { name, help, labelNames = [] } = metric;
    const description = { name, help, labelNames: ['shard', ...labelNames] };
    const addMetric = name.endsWith('_total') ? addCounter : addGauge;
    addMetric(registry, description, () => sampleAllShards(metric, shards));
  }

  // The callback runs once for each shard, and returns the cleanup for the removal of that shard.
  return cluster.attach((replicaSet, label) => {
    const elections = countElections(replicaSet, clock);
    const resignations = countResignations(replicaSet, clock);
    shards.set(replicaSet, { label, counters: { elections, resignations } });
    return () => {
      shards.delete(replicaSet);
      elections.stop();
      resignations.stop();
    };
  });
}

function sampleAllShards(
  metric: ReplicaSetMetric,
  shards: ReadonlyMap<ObservedReplicaSet, ObservedShard>,
): MetricSample[] {
  const samples: MetricSample[] = [];
  for (const [replicaSet, shard] of shards) {
    for (const { value, labels } of metric.read(replicaSet, shard.counters)) {
      samples.push({ value, labels: { ...shard.label, ...labels } });
    }
  }
  return samples;
}

function listReachableNodes({ view }: ObservedReplicaSet): ObservedNode[] {
  return view.nodes.filter(({ reach }) => reach === 'reachable');
}

/** Returns a `read` function with one sample for each reachable node, except where `getValue` returns undefined. */
function createStatusReader(
  getValue: (status: ObservedStatus) => number | undefined,
): ReplicaSetMetric['read'] {
  return (replicaSet) =>
    listReachableNodes(replicaSet).flatMap(({ name, status }) => {
      const value = status === null ? undefined : getValue(status);
      return value === undefined ? [] : [{ value, labels: { node: name } }];
    });
}

/** Returns a `read` function with one sample while the leader reports an archive. The report of a follower can be outdated. */
function createArchiveReader(getValue: (archive: ObservedArchive) => number): ReplicaSetMetric['read'] {
  return ({ view }) => {
    const archive = view.nodes.find(({ name }) => name === view.leader)?.status?.archive;
    return archive === undefined ? [] : [{ value: getValue(archive) }];
  };
}

/** Returns the replication streams from each peer into each reachable node, with their labels. */
function listUpstreams(replicaSet: ObservedReplicaSet) {
  return listReachableNodes(replicaSet).flatMap(({ name, status }) => {
    const links = status?.replication ?? [];
    return links.map(({ peer, upstream }) => ({ upstream, labels: { node: name, peer } }));
  });
}

/** A metric whose name ends in `_total` is a counter; all others are gauges. */
const metrics: readonly ReplicaSetMetric[] = [
  {
    name: 'leadership_changes_total',
    help: 'Leaders that this gateway saw lost and elected',
    labelNames: ['kind'],
    read: (_, { elections }) =>
      Object.entries(elections.changes).map(([kind, count]) => ({
        value: count,
        labels: { kind: kind.toLowerCase() },
      })),
  },
  {
    name: 'failovers_total',
    help: 'Elections that this gateway saw after a leader failed or resigned: not after a transfer or a shutdown',
    read: (_, { elections }) => {
      const unplanned = [...elections.electionsByCause].filter(([cause]) => !isPlannedCause(cause));
      return [{ value: unplanned.reduce((sum, [, count]) => sum + count, 0) }];
    },
  },
  {
    name: 'elections_total',
    help: 'Elections that this gateway saw, by why the previous leader stopped leading',
    labelNames: ['cause'],
    read: (_, { elections }) =>
      [...elections.electionsByCause].map(([cause, count]) => ({ value: count, labels: { cause } })),
  },
  {
    name: 'leaderless_seconds_total',
    help: 'Time without a writable leader, up to now',
    read: (_, { elections }) => [{ value: elections.getLeaderlessMs() / 1000 }],
  },
  {
    name: 'term',
    help: 'Highest election term that a leader or a majority has confirmed',
    read: ({ view }) => [{ value: view.term }],
  },
  {
    name: 'node_is_leader',
    help: '1 for the writable leader, 0 for other nodes',
    labelNames: ['node'],
    read: ({ view }) =>
      view.nodes.map(({ name }) => ({ value: Number(name === view.leader), labels: { node: name } })),
  },
  {
    name: 'declaration_problems',
    help: 'Parts of the declared spaces that the leader cannot apply, because the data contradicts them',
    read: ({ view }) => [{ value: view.declarationProblems?.length ?? 0 }],
  },
  {
    name: 'node_info',
    help: 'Always 1, with the version of the package and the hash of the declaration',
    labelNames: ['node', 'version', 'declaration'],
    read: (replicaSet) =>
      listReachableNodes(replicaSet).map(({ name, status }) => {
        const version = status?.packageVersion ?? '';
        const declaration = status?.declaration?.hash ?? '';
        return { value: 1, labels: { node: name, version, declaration } };
      }),
  },
  {
    name: 'other_declarations',
    help: 'Declarations of gateways that differ from the declaration of a node',
    read: (replicaSet) => {
      const declarations = listReachableNodes(replicaSet).flatMap(({ status }) => status?.declaration ?? []);
      return [{ value: listOtherDeclarations(declarations).length }];
    },
  },
  {
    name: 'release_preparing',
    help: '1 while a node works through rows for a release, as in a rebuild, else 0',
    read: (replicaSet) => {
      const nodes = listReachableNodes(replicaSet);
      return [{ value: Number(nodes.some(({ status }) => status?.declaration?.isPreparing === true)) }];
    },
  },
  {
    name: 'node_reachable',
    help: '1 if this gateway can reach the node, also by a detour, else 0',
    labelNames: ['node'],
    read: ({ view }) =>
      view.nodes.map(({ name, reach }) => ({ value: Number(reach === 'reachable'), labels: { node: name } })),
  },
  {
    name: 'replication_up',
    help: '1 if the node replicates from the peer, else 0',
    labelNames: ['node', 'peer'],
    read: (replicaSet) =>
      listUpstreams(replicaSet).map(({ upstream, labels }) => ({
        value: Number(upstream?.status === 'follow'),
        labels,
      })),
  },
  {
    name: 'replication_lag_seconds',
    help: 'Age of the last row that the node received from the peer',
    labelNames: ['node', 'peer'],
    read: (replicaSet) =>
      listUpstreams(replicaSet).flatMap(({ upstream, labels }) =>
        typeof upstream?.lagSeconds === 'number' ? [{ value: upstream.lagSeconds, labels }] : [],
      ),
  },
  {
    name: 'node_memory_used_ratio',
    help: 'Share of memtx.memory that rows and indexes use',
    labelNames: ['node'],
    read: createStatusReader(({ memory }) => (memory === null ? undefined : memory.used / memory.limit)),
  },
  {
    name: 'node_memory_reserved_ratio',
    help: 'Share of memtx.memory that is used, or was freed and can be fragmented: quota_used_ratio of Tarantool',
    labelNames: ['node'],
    read: createStatusReader(({ memory }) =>
      memory?.reserved === undefined ? undefined : memory.reserved / memory.limit,
    ),
  },
  {
    name: 'node_outcomes_used_ratio',
    help: 'Size of the stored results of writes, as a share of the size at which new writes are refused',
    labelNames: ['node'],
    read: createStatusReader(({ memory }) => memory?.outcomes),
  },
  {
    name: 'node_disk_free_bytes',
    help: 'Free space in the fullest data directory of the node',
    labelNames: ['node'],
    read: createStatusReader(({ disk }) => disk?.free),
  },
  {
    name: 'node_disk_needed_bytes',
    help: 'Space for the next snapshot of the node, and for its logs until then',
    labelNames: ['node'],
    read: createStatusReader(({ disk }) => disk?.needed),
  },
  {
    name: 'node_clock_skew_seconds',
    help: "How far the node's clock is ahead of this gateway's; negative if it is behind",
    labelNames: ['node'],
    read: (replicaSet) =>
      listReachableNodes(replicaSet).flatMap(({ name, clocksAhead }) =>
        clocksAhead === null ? [] : [{ value: clocksAhead.wallMs / 1000, labels: { node: name } }],
      ),
  },
  {
    name: 'node_fiber_failures_total',
    help: 'Uncaught errors in the background fibers of the node since its start',
    labelNames: ['node'],
    read: createStatusReader(({ fiberFailures }) =>
      fiberFailures?.reduce((sum, { count }) => sum + count, 0),
    ),
  },
  {
    name: 'archive_age_seconds',
    help: 'Time since the newest moment that the archive has. Up to about 2 s is healthy, except during its first copy',
    read: createArchiveReader(({ ageSeconds }) => ageSeconds),
  },
  {
    name: 'archive_running',
    help: '1 if the archive has reported to the leader in the last 15 s, else 0',
    read: createArchiveReader(({ isRunning }) => Number(isRunning)),
  },
  ...healthMetrics,
  {
    name: 'requests_total',
    help: 'Requests to the replica set, by result',
    labelNames: ['result'],
    read: ({ counts }) => {
      const { completed, expired, cancelled, failed, refused } = counts.requests;
      const results = { completed, expired, cancelled, failed, refused };
      return Object.entries(results).map(([result, count]) => ({
        value: count,
        labels: { result },
      }));
    },
  },
  {
    name: 'requests_in_flight',
    help: 'Requests to the replica set without a result yet, queued ones included',
    read: ({ counts }) => [{ value: counts.requests.inFlight }],
  },
  {
    name: 'buffered_requests_total',
    help: 'Requests that had to wait for a node, by outcome of the wait; refused: the queue was full',
    labelNames: ['outcome'],
    read: ({ counts }) => {
      const { drained, expired, cancelled, aborted, refused } = counts.buffer;
      const outcomes = { drained, expired, cancelled, aborted, refused };
      return Object.entries(outcomes).map(([outcome, count]) => ({ value: count, labels: { outcome } }));
    },
  },
  {
    name: 'waiting_requests',
    help: 'Requests that wait for a node',
    read: ({ counts }) => [{ value: counts.buffer.waiting }],
  },
  {
    name: 'waiting_bytes',
    help: 'Size of the arguments of requests that wait for a node',
    read: ({ counts }) => [{ value: counts.buffer.waitingBytes }],
  },
];
