import type { Terminal } from '../../../src/base/terminal.js';
import type { BenchTarget, LoadLimits } from './bench-targets.js';
import { readUsage } from './process-usage.js';
import { type Measurement, measure } from './results.js';
import type { Workload } from './workloads.js';

/** V8 optimizes a function that runs once for each request only after thousands of requests. */
const warmUpResponses = 20_000;

export interface Output {
  readonly terminal: Terminal;
  readonly signal: AbortSignal;
}

export interface ComparePlan {
  readonly rounds: number;
  /** For each target and workload in each round. */
  readonly measureMs: number;
  /** For each target and workload, at most. */
  readonly warmUpMs: number;
}

export interface ScalablePlan extends ComparePlan {
  /** A quick run has fewer rows. */
  readonly isQuick: boolean;
}

/**
 * Measures all targets under all workloads. In each round, every target runs once under each workload, one right after
 * another, and each round begins with another target. Rejects with LoadError, or with the reason of the signal.
 */
export async function compare(
  targets: readonly BenchTarget[],
  { rounds, measureMs, warmUpMs, workloads }: ComparePlan & { readonly workloads: readonly Workload[] },
  { terminal, signal }: Output,
): Promise<readonly Measurement[]> {
  let phase = '';
  const run = (target: BenchTarget, workload: Workload, limits: LoadLimits) => {
    signal.throwIfAborted();
    return target.run(workload, limits);
  };
  const measureAll = async (): Promise<readonly Measurement[]> => {
    phase = 'Warming up';
    const warmUp = { durationMs: warmUpMs, maxResponses: warmUpResponses };
    for (const workload of workloads) for (const target of targets) await run(target, workload, warmUp);
    const measurements: Measurement[] = [];
    for (let round = 0; round < rounds; round += 1) {
      phase = `Round ${round + 1} of ${rounds}`;
      const first = round % targets.length;
      for (const workload of workloads) {
        for (const target of [...targets.slice(first), ...targets.slice(0, first)]) {
          const before = await readUsage(target.pid);
          const report = await run(target, workload, { durationMs: measureMs, maxResponses: Infinity });
          const { cpuMs } = await readUsage(target.pid);
          const context = { workload: workload.name, target: target.name, round };
          measurements.push(measure(context, report, cpuMs - before.cpuMs));
        }
      }
    }
    return measurements;
  };
  return terminal.showProgress(() => phase, measureAll());
}
