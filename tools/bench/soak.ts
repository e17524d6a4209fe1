import { findFreePorts } from '../testkit/free-ports.js';
import { type TargetOptions, assertExamined, startGateway } from './harness/bench-targets.js';
import type { Output } from './harness/compare.js';
import { type Spread, spreadOf } from './harness/results.js';
import { workloads } from './harness/workloads.js';

export interface SoakResults {
  readonly responses: number;
  /** The smallest heap of each tenth of the run: the memory that GC cannot free. */
  readonly minHeapBytes: readonly number[];
  /** p99 of each second. */
  readonly eventLoopLagMs: Spread;
}

/** Code that is compiled later, and postponed GC, add less than this share. */
export const maxGrowth = 0.1;

const samplingMs = 1_000;

/**
 * Growth from the second to fourth tenth to the last three, by the minimum of each: caches fill up in the first tenth, and GC
 * can be postponed for one.
 */
export function growthOf({ minHeapBytes }: Pick<SoakResults, 'minHeapBytes'>): number {
  return Math.min(...minHeapBytes.slice(-3)) / Math.min(...minHeapBytes.slice(1, 4)) - 1;
}

/** Runs the mixed workload against the gateway, and samples its metrics. Rejects with LoadError. */
export async function soak(
  options: TargetOptions,
  durationMs: number,
  { terminal, signal }: Output,
): Promise<SoakResults> {
  const [port = 0] = await findFreePorts(1);
  const address = `127.0.0.1:${port}`;
  const gateway = await startGateway(options, { METRICS_ADDRESS: address });
  const workload = workloads.find(({ name }) => name === '90 % reads') ?? workloads[0];
  const minHeapBytes: number[] = [];
  const lagsMs: number[] = [];
  let responses = 0;
  for (let tenth = 1; tenth <= 10; tenth += 1) {
    signal.throwIfAborted();
    const heaps: number[] = [];
    const sample = async (): Promise<void> => {
      const { heapBytes, lagMs } = await readMetrics(address);
      heaps.push(heapBytes);
      lagsMs.push(lagMs);
    };
    const timer = setInterval(() => void sample(), samplingMs);
    const running = gateway.run(workload, { durationMs: durationMs / 10, maxResponses: Infinity });
    const report = await terminal.showProgress(
      `Running, ${tenth} of 10`,
      running.finally(() => clearInterval(timer)),
    );
    responses += report.latenciesMs.length;
    const sampledHeaps = heaps.filter((bytes) => Number.isFinite(bytes));
    assertExamined(`samples of the heap in part ${tenth} of 10`, sampledHeaps.length);
    minHeapBytes.push(Math.min(...sampledHeaps));
  }
  return { responses, minHeapBytes, eventLoopLagMs: spreadOf(lagsMs) };
}

async function readMetrics(address: string): Promise<{ heapBytes: number; lagMs: number }> {
  const text = await (await fetch(`http://${address}/metrics`)).text();
  const valueOf = (name: string): number => Number(new RegExp(`^${name} (.+)$`, 'm').exec(text)?.[1]);
  return {
    heapBytes: valueOf('nodejs_heap_size_used_bytes'),
    lagMs: valueOf('nodejs_eventloop_lag_p99_seconds') * 1_000,
  };
}
