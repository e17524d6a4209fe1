import { type Paint, alignColumns } from '../../src/base/terminal.js';
import { percentile } from '../testkit/percentile.js';
import { baselineName, directName, gatewayName } from './harness/bench-targets.js';
import { type DeliveryResults, cursorCount } from './changes/delivery.js';
import type { LiveResults } from './changes/live.js';
import { probeFilters } from './changes/probes.js';
import { compressedRows } from './changes/socket-compression.js';
import { format, formatRatio, renderClusters } from './harness/format-results.js';
import type { ClusterResults } from './harness/leader-cpu.js';
import type { FanOutResults } from './changes/fan-out.js';
import { type FilterResult, taskCount } from './filters.js';
import type { Results, Spread } from './harness/results.js';
import { type SoakResults, growthOf } from './soak.js';

/** A table for each workload. */
export function renderResults(results: readonly Results[], paint: Paint): string {
  const workloads = [...new Set(results.map(({ workload }) => workload))];
  return workloads
    .map((workload) => {
      const own = results.filter((each) => each.workload === workload);
      const [header = '', ...lines] = alignColumns([
        [workload, 'requests/s', `x ${baselineName}`, 'p50 ms', 'p99 ms', 'CPU µs'],
        ...own.map(({ target, perSecond, ratio, p50Ms, p99Ms, cpuMicros }) => [
          target,
          format(perSecond),
          formatRatio(ratio),
          p50Ms.toFixed(1),
          p99Ms.toFixed(1),
          cpuMicros.toFixed(0),
        ]),
      ]);
      const marked = lines.map((line, index) =>
        own[index]?.target === gatewayName ? paint('bold', line) : line,
      );
      return ['', paint('dim', header), ...marked].join('\n');
    })
    .join('\n');
}

/** The last line. */
export function renderSummary(results: readonly Results[]): string {
  const ratiosOf = (name: string): string =>
    results
      .filter(({ target }) => target === name)
      .map(({ workload, ratio }) => `${workload} ${ratio.median.toFixed(2)}`)
      .join(', ');
  const responses = results.reduce((sum, each) => sum + each.responses, 0);
  return `Throughput of ${gatewayName} relative to ${baselineName}: ${ratiosOf(gatewayName)}. With DIRECT_EXECUTION: ${ratiosOf(directName)}. ${format(responses)} responses, all correct`;
}

export function renderFanOut(results: FanOutResults): string {
  return [
    '',
    `${format(results.subscribers)} subscribers, half of them over WebSockets, half over event streams`,
    `  election to last subscriber: ${formatMs(results.lastMs)}; to the median: ${formatMs(results.medianMs)}`,
    `  CPU time of the gateway for it: ${formatMs(results.cpuMs)}`,
    `  longest query latency during it: ${formatMs(results.queryMs)}`,
    `  memory per subscriber: ${(results.bytesPerSubscriber / 1_024).toFixed(1)} kB`,
    `  CPU use of the idle gateway: ${formatShare(results.idleWith)}; without subscribers ${formatShare(results.idleWithout)}`,
  ].join('\n');
}

export const renderByWorkload = (results: readonly ClusterResults[]): string =>
  [...new Set(results.map(({ workload }) => workload))]
    .map((name) =>
      renderClusters(
        name,
        results.filter(({ workload }) => workload === name),
      ),
    )
    .join('\n');

export function renderDelivery({ latenciesMs, audiences }: DeliveryResults): string {
  const [p50, p99] = [0.5, 0.99].map((share) => percentile(latenciesMs, share).toFixed(2));
  return [
    '',
    `Write on the leader to one subscriber, ${format(latenciesMs.length)} changes: p50 ${p50} ms, p99 ${p99} ms`,
    '',
    `One change per second; subscribers have up to ${format(cursorCount)} cursors and ${probeFilters.length} filters`,
    ...alignColumns([
      ['subscribers', 'write to last subscriber', 'calls/s on the leader'],
      ...audiences.map((each) => [
        format(each.subscribers),
        formatMs(each.lastMs),
        each.callsPerSecond.toFixed(1),
      ]),
    ]),
  ].join('\n');
}

export function renderLive({ lists, latencyMs, perSecond, perCpuSecond, ...rest }: LiveResults): string {
  return [
    '',
    `${format(lists)} live lists, with ${format(rest.bytesPerList / 1_000)} kB of the gateway each`,
    `Write on the leader to its list: p50 ${latencyMs.p50.toFixed(1)} ms, p99 ${latencyMs.p99.toFixed(1)} ms`,
    `Write to all lists: ${format(perSecond.median)} results/s, ${format(perCpuSecond.median)} per CPU second of the gateway`,
    renderClusters('other writes', rest.writes),
    renderClusters('reads beside refreshes', rest.reads),
    '',
    ...alignColumns([
      [`WebSocket, ${compressedRows} rows`, 'bytes', 'CPU µs of both ends'],
      ...rest.compression.map(({ isCompressed, bytes, cpuMicros }) => [
        isCompressed ? 'compressed' : 'plain',
        format(bytes),
        format(cpuMicros),
      ]),
    ]),
  ].join('\n');
}

export function renderFilters(results: readonly FilterResult[]): string {
  const table = alignColumns([
    [
      `page of 20 of ${format(taskCount)} rows, median`,
      'indexes',
      'and totalCount',
      'no indexes',
      'and totalCount',
    ],
    ...results.map(({ name, mediansMs }) =>
      [name].concat(mediansMs.map((medianMs) => `${medianMs.toFixed(1)} ms`)),
    ),
  ]);
  return ['', ...table].join('\n');
}

export function renderSoak(results: SoakResults): string {
  const heaps = results.minHeapBytes.map((bytes) => (bytes / 2 ** 20).toFixed(1));
  return [
    '',
    `${format(results.responses)} responses, all correct`,
    `  smallest heap in each tenth of the run: ${heaps.join(', ')} MB`,
    `  growth since the second tenth: ${formatShare(growthOf(results))}`,
    `  event loop lag, p99 of each second: ${formatMs(results.eventLoopLagMs)}`,
  ].join('\n');
}

const formatMs = ({ low, median, high }: Spread): string =>
  `${median.toFixed(0)} ms (${low.toFixed(0)} to ${high.toFixed(0)})`;

const formatShare = (share: number): string => `${(share * 100).toFixed(1)} %`;
