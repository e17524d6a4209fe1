import type { Registry } from 'prom-client';
import type { Clock } from '../base/clock.js';
import { withDeprecatedKeys } from '../base/deprecated-names.js';
import type { ClusterSource, ObservedNode, ReplicaSetSource, ShardLabel } from './cluster-source.js';
import { healthMetrics } from './health-metrics.js';
import { addCounter, addGauge, type Description, type Sample } from './prometheus.js';
import { countResignations, type ResignationCounter } from './resignation-counter.js';

type Source = Pick<ReplicaSetSource, 'view' | 'counts' | 'onLeadership' | 'onView'>;

/** What is counted for one shard between scrapes. */
interface Counters {
  readonly elections: Elections;
  readonly resignations: ResignationCounter;
}

interface Metric extends Description {
  readonly read: (source: Source, counters: Counters) => readonly Sample[];
}

/** Adds the metrics that each shard has. Returns a function that removes their listeners. */
export function observeReplicaSets(
  registry: Registry,
  cluster: ClusterSource<Source>,
  clock: Clock,
): () => void {
  const shards = new Map<Source, { readonly label: ShardLabel; readonly counters: Counters }>();
  for (const { read, labelNames = [], ...description } of metrics) {
    const add = description.name.endsWith('_total') ? addCounter : addGauge;
    add(registry, { ...description, labelNames: ['shard', ...labelNames] }, () =>
      [...shards].flatMap(([source, { label, counters }]) =>
        read(source, counters).map(([value, labels]): Sample => [value, { ...label, ...labels }]),
      ),
    );
  }
  return cluster.attach((source, label) => {
    const elections = countElections(source, clock);
    const resignations = countResignations(source, clock);
    shards.set(source, { label, counters: { elections, resignations } });
    return () => {
      shards.delete(source);
      elections.stop();
      resignations.stop();
    };
  });
}

type Elections = ReturnType<typeof countElections>;

function countElections(source: Source, clock: Clock) {
  const changes = { LOST: 0, ELECTED: 0 };
  let failovers = 0;
  let ledTerm = source.view.leader === null ? null : source.view.term;
  let lastLeader = source.view.leader;
  let totalMs = 0;
  let leaderlessSince = source.view.leader === null ? clock.now() : null;
  const leaderlessMs = () => totalMs + (leaderlessSince === null ? 0 : clock.now() - leaderlessSince);
  const stop = source.onLeadership(
    ({ kind, reason }) => {
      const { leader, term } = source.view;
      const isOnlyAnotherWay = kind === 'ELECTED' && leader === lastLeader && term === ledTerm;
      if (isOnlyAnotherWay) return;
      lastLeader = leader;
      changes[kind] += 1;
      totalMs = leaderlessMs();
      leaderlessSince = kind === 'LOST' ? clock.now() : null;
      if (kind === 'LOST') return;
      const hasResigned = reason !== undefined && term !== ledTerm;
      if (ledTerm !== null && (hasResigned || hasFailedOver(source, ledTerm))) failovers += 1;
      ledTerm = term;
    },
    { isBackground: true },
  );
  return { changes, failovers: () => failovers, leaderlessMs, stop };
}

/** In the same term, the gateway has only reconnected. */
const hasFailedOver = ({ view }: Source, ledTerm: number): boolean =>
  view.term > ledTerm && !view.nodes.some(({ status }) => (status?.handoverTerm ?? -1) >= ledTerm);

const reachable = ({ view }: Source) => view.nodes.filter(({ reach }) => reach === 'reachable');

/** A sample for each reachable node that reports the value. */
const byNode = (valueOf: (status: NonNullable<ObservedNode['status']>) => number | null | undefined) => ({
  labelNames: ['node'],
  read: (source: Source) =>
    reachable(source).flatMap(({ name, status }): Sample[] => {
      const value = status && valueOf(status);
      return value == null ? [] : [[value, { node: name }]];
    }),
});

const upstreams = (source: Source) =>
  reachable(source).flatMap(({ name, status }) =>
    (status?.replication ?? []).map(({ peer, upstream }) => ({ upstream, labels: { node: name, peer } })),
  );

/** A name that ends in `_total` is a counter. */
const metrics: readonly Metric[] = [
  {
    name: 'leadership_changes_total',
    help: 'Leaders that this gateway saw lost and elected',
    labelNames: ['kind'],
    read: (_, { elections }) =>
      Object.entries(elections.changes).map(([kind, count]) => [count, { kind: kind.toLowerCase() }]),
  },
  {
    name: 'failovers_total',
    help: 'Elections that this gateway saw after a leader failed or resigned: not after a transfer or a shutdown',
    read: (_, { elections }) => [[elections.failovers()]],
  },
  {
    name: 'leaderless_seconds_total',
    help: 'Time without a writable leader, up to now',
    read: (_, { elections }) => [[elections.leaderlessMs() / 1000]],
  },
  {
    name: 'term',
    help: 'Highest term that a leader or a majority has confirmed',
    read: ({ view }) => [[view.term]],
  },
  {
    name: 'node_is_leader',
    help: '1 for the writable leader, 0 for other nodes',
    labelNames: ['node'],
    read: ({ view }) => view.nodes.map(({ name }) => [Number(name === view.leader), { node: name }]),
  },
  {
    name: 'declaration_problems',
    help: 'Parts of the declared spaces that the leader cannot carry out, because the data contradicts them',
    read: ({ view }) => [[view.declarationProblems?.length ?? 0]],
  },
  {
    name: 'node_info',
    help: 'Always 1, with the version of the package and the hash of the declaration; empty if the node reports none',
    labelNames: ['node', 'version', 'declaration'],
    read: (source) =>
      reachable(source).map(({ name, status }) => [
        1,
        { node: name, version: status?.packageVersion ?? '', declaration: status?.declaration?.hash ?? '' },
      ]),
  },
  {
    name: 'other_declarations',
    help: 'Declarations of gateways that differ from that of a node which they call',
    read: (source) => [
      [new Set(reachable(source).flatMap(({ status }) => status?.declaration?.ofGateways ?? [])).size],
    ],
  },
  {
    name: 'node_reachable',
    help: '1 if this gateway can reach the node, also by a detour, else 0',
    labelNames: ['node'],
    read: ({ view }) => view.nodes.map(({ name, reach }) => [Number(reach === 'reachable'), { node: name }]),
  },
  {
    name: 'replication_up',
    help: '1 if the node replicates from the peer, else 0',
    labelNames: ['node', 'peer'],
    read: (source) =>
      upstreams(source).map(({ upstream, labels }) => [Number(upstream?.status === 'follow'), labels]),
  },
  {
    name: 'replication_lag_seconds',
    help: 'Age of the last row that the node received from the peer',
    labelNames: ['node', 'peer'],
    read: (source) =>
      upstreams(source).flatMap(({ upstream, labels }) =>
        typeof upstream?.lagSeconds === 'number' ? [[upstream.lagSeconds, labels]] : [],
      ),
  },
  {
    name: 'node_memory_used_ratio',
    help: 'Share of memtx.memory in the slabs of rows and indexes',
    ...byNode(({ memory }) => memory && memory.used / memory.limit),
  },
  {
    name: 'node_memory_reserved_ratio',
    help: 'Share of memtx.memory that is used, or was freed and can be fragmented: quota_used_ratio of Tarantool',
    ...byNode(({ memory }) => memory?.reserved && memory.reserved / memory.limit),
  },
  {
    name: 'node_outcomes_used_ratio',
    help: 'Size of the stored results of writes, as a share of the size at which new writes are refused',
    ...byNode(({ memory }) => memory?.outcomes),
  },
  {
    name: 'node_disk_free_bytes',
    help: 'Free space in the fullest data directory of the node',
    ...byNode(({ disk }) => disk?.free),
  },
  {
    name: 'node_disk_needed_bytes',
    help: 'Space for the next snapshot of the node, and for its logs until then',
    ...byNode(({ disk }) => disk?.needed),
  },
  {
    name: 'node_clock_skew_seconds',
    help: "How far the node's clock is ahead of this gateway's; negative if it is behind",
    labelNames: ['node'],
    read: (source) =>
      reachable(source).flatMap(({ name, clocksAhead }) =>
        clocksAhead === null ? [] : [[clocksAhead.wallMs / 1000, { node: name }]],
      ),
  },
  {
    name: 'node_fiber_failures_total',
    help: 'Uncaught errors in the background fibers of the node since its start',
    ...byNode(({ fiberFailures }) => fiberFailures?.reduce((sum, { count }) => sum + count, 0)),
  },
  ...healthMetrics,
  {
    name: 'requests_total',
    help: 'Requests to the replica set, by result',
    labelNames: Object.keys(withDeprecatedKeys({ result: '' })),
    read: ({ counts }) => {
      const { completed, expired, cancelled, failed, refused } = counts.requests;
      const results = { completed, expired, cancelled, failed, refused };
      return Object.entries(results).map(([result, count]) => [count, withDeprecatedKeys({ result })]);
    },
  },
  {
    name: 'requests_in_flight',
    help: 'Requests to the replica set without a result yet, queued ones included',
    read: ({ counts }) => [[counts.requests.inFlight]],
  },
  {
    name: 'buffered_requests_total',
    help: 'Requests that had to wait for a node, by outcome of the wait; refused: the queue was full',
    labelNames: ['outcome'],
    read: ({ counts }) => {
      const { drained, expired, cancelled, aborted, refused } = counts.buffer;
      const outcomes = { drained, expired, cancelled, aborted, refused };
      return Object.entries(outcomes).map(([outcome, count]) => [count, { outcome }]);
    },
  },
  {
    name: 'waiting_requests',
    help: 'Requests that wait for a node',
    read: ({ counts }) => [[counts.buffer.waiting]],
  },
  {
    name: 'waiting_bytes',
    help: 'Size of the arguments of requests that wait for a node',
    read: ({ counts }) => [[counts.buffer.waitingBytes]],
  },
];
