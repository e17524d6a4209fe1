import { Counter, Registry, collectDefaultMetrics } from 'prom-client';
import type { Clock } from '../clock.js';
import { withDeprecatedKeys } from '../deprecated-names.js';
import { observeCalls } from './call-metrics.js';
import type { ClusterSource } from './cluster-source.js';
import type { LogOutput } from './log-output.js';
import { type OperationMetrics, observeOperations } from './operation-metrics.js';
import { addCounter, addGauge, prefix } from './prometheus.js';

export type MetricsSource = Omit<ClusterSource, 'onWait'>;

/** The metrics of one gateway in the text format of Prometheus. */
export interface Metrics {
  readonly contentType: string;
  readonly operations: OperationMetrics;
  text(): Promise<string>;
  /** Removes all listeners. */
  stop(): void;
}

interface MetricsOptions {
  readonly clock: Clock;
  readonly logOutput: Pick<LogOutput, 'dropped'>;
  readonly errorCodes: readonly string[];
}

export function createMetrics(
  source: MetricsSource,
  { clock, logOutput, errorCodes }: MetricsOptions,
): Metrics {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry });
  const stopLeadership = addLeadership(registry, source, clock);
  const stopCalls = observeCalls(registry, source);
  addNodes(registry, source);
  addRequests(registry, source);
  addCounter(
    registry,
    {
      name: 'log_lines_dropped_total',
      help: 'Log lines that could not be written: the disk is full, or the reader of standard output is too slow',
    },
    () => [[logOutput.dropped]],
  );
  return {
    contentType: registry.contentType,
    operations: observeOperations(registry, errorCodes),
    text: () => registry.metrics(),
    stop() {
      stopLeadership();
      stopCalls();
    },
  };
}

function addLeadership(registry: Registry, source: MetricsSource, clock: Clock): () => void {
  let totalMs = 0;
  let leaderlessSince = source.view.leader === null ? clock.now() : null;
  const leaderlessMs = () => totalMs + (leaderlessSince === null ? 0 : clock.now() - leaderlessSince);
  const changes = new Counter({
    name: `${prefix}leadership_changes_total`,
    help: 'Leaders that this gateway saw lost and elected',
    labelNames: ['kind'],
    registers: [registry],
  });
  for (const kind of ['lost', 'elected']) changes.inc({ kind }, 0);
  addCounter(
    registry,
    { name: 'leaderless_seconds_total', help: 'Time without a writable leader, up to now' },
    () => [[leaderlessMs() / 1000]],
  );
  addGauge(registry, { name: 'term', help: 'Highest term that a leader or a majority has confirmed' }, () => [
    [source.view.term],
  ]);
  addGauge(
    registry,
    { name: 'node_is_leader', help: '1 for the writable leader, 0 for other nodes', labelNames: ['node'] },
    () => source.view.nodes.map(({ name }) => [Number(name === source.view.leader), { node: name }]),
  );
  addGauge(
    registry,
    {
      name: 'declaration_problems',
      help: 'Parts of the declared spaces that the leader cannot carry out, because the data contradicts them',
    },
    () => [[source.view.declarationProblems?.length ?? 0]],
  );
  return source.onLeadership(
    ({ kind }) => {
      changes.inc({ kind: kind.toLowerCase() });
      totalMs = leaderlessMs();
      leaderlessSince = kind === 'LOST' ? clock.now() : null;
    },
    { isBackground: true },
  );
}

/** Except for `node_reachable`, these have samples of reachable nodes only. */
function addNodes(registry: Registry, source: MetricsSource): void {
  const reachable = () => source.view.nodes.filter(({ reach }) => reach === 'reachable');
  const upstreams = () =>
    reachable().flatMap(({ name, status }) =>
      (status?.replication ?? []).map(({ peer, upstream }) => ({ upstream, labels: { node: name, peer } })),
    );
  addGauge(
    registry,
    {
      name: 'node_reachable',
      help: '1 if this gateway can reach the node, else 0',
      labelNames: ['node'],
    },
    () => source.view.nodes.map(({ name, reach }) => [Number(reach === 'reachable'), { node: name }]),
  );
  addGauge(
    registry,
    {
      name: 'replication_up',
      help: '1 if the node replicates from the peer, else 0',
      labelNames: ['node', 'peer'],
    },
    () => upstreams().map(({ upstream, labels }) => [Number(upstream?.status === 'follow'), labels]),
  );
  addGauge(
    registry,
    {
      name: 'replication_lag_seconds',
      help: 'Age of the last row that the node received from the peer',
      labelNames: ['node', 'peer'],
    },
    () =>
      upstreams().flatMap(({ upstream, labels }) =>
        typeof upstream?.lagSeconds === 'number' ? [[upstream.lagSeconds, labels]] : [],
      ),
  );
  addGauge(
    registry,
    {
      name: 'node_memory_used_ratio',
      help: 'Share of memtx.memory that rows and indexes use',
      labelNames: ['node'],
    },
    () =>
      reachable().flatMap(({ name, status }) =>
        status?.memory == null ? [] : [[status.memory.used / status.memory.limit, { node: name }]],
      ),
  );
  addGauge(
    registry,
    {
      name: 'node_clock_skew_seconds',
      help: "How far the node's clock is ahead of this gateway's; negative if it is behind",
      labelNames: ['node'],
    },
    () =>
      reachable().flatMap(({ name, clocksAhead }) =>
        clocksAhead === null ? [] : [[clocksAhead.wallMs / 1000, { node: name }]],
      ),
  );
}

function addRequests(registry: Registry, source: MetricsSource): void {
  addCounter(
    registry,
    {
      name: 'requests_total',
      help: 'Requests to the replica set, by result',
      labelNames: Object.keys(withDeprecatedKeys({ result: '' })),
    },
    () => {
      const { completed, expired, cancelled, failed, refused } = source.counts.requests;
      const results = { completed, expired, cancelled, failed, refused };
      return Object.entries(results).map(([result, count]) => [count, withDeprecatedKeys({ result })]);
    },
  );
  addGauge(
    registry,
    {
      name: 'requests_in_flight',
      help: 'Requests to the replica set without a result yet, queued ones included',
    },
    () => [[source.counts.requests.inFlight]],
  );
  addCounter(
    registry,
    {
      name: 'buffered_requests_total',
      help: 'Requests that had to wait for a node, by outcome of the wait; refused: the queue was full',
      labelNames: ['outcome'],
    },
    () => {
      const { drained, expired, cancelled, aborted, refused } = source.counts.buffer;
      const outcomes = { drained, expired, cancelled, aborted, refused };
      return Object.entries(outcomes).map(([outcome, count]) => [count, { outcome }]);
    },
  );
  addGauge(registry, { name: 'waiting_requests', help: 'Requests that wait for a node' }, () => [
    [source.counts.buffer.waiting],
  ]);
  addGauge(
    registry,
    { name: 'waiting_bytes', help: 'Size of the arguments of requests that wait for a node' },
    () => [[source.counts.buffer.waitingBytes]],
  );
}
