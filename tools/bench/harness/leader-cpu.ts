import type { BenchTarget } from './bench-targets.js';
import { readUsage } from './process-usage.js';
import { type Results, median } from './results.js';

export interface ClusterResults extends Results {
  /** Of each leader, per request to the gateway. */
  readonly leaderCpuMicros: readonly number[];
  /** Of a serializable mutation, per success. */
  readonly repetitions?: number;
}

/** Measures the CPU time of the leaders behind targets. */
export class LeaderCpu {
  /** By target and workload: for each run, the value of each leader. */
  readonly #runs = new Map<string, (readonly number[])[]>();
  readonly #readCpuMs: (pid: number) => Promise<number>;

  /** By default, measures all threads of a leader. */
  constructor(readCpuMs = async (pid: number) => (await readUsage(pid)).cpuMs) {
    this.#readCpuMs = readCpuMs;
  }

  /** The same target, with its runs measured. */
  watch(target: BenchTarget, pids: readonly number[]): BenchTarget {
    const read = () => Promise.all(pids.map(this.#readCpuMs));
    const run: BenchTarget['run'] = async (workload, limits) => {
      const before = await read();
      const report = await target.run(workload, limits);
      const micros = (await read()).map(
        (ms, index) => ((ms - (before[index] ?? 0)) / report.latenciesMs.length) * 1_000,
      );
      const key = `${target.name}\n${workload.name}`;
      this.#runs.set(key, [...(this.#runs.get(key) ?? []), micros]);
      return report;
    };
    return { ...target, run };
  }

  /** Adds the medians. */
  complete(results: Results): ClusterResults {
    const [warmUp = [], ...rounds] = this.#runs.get(`${results.target}\n${results.workload}`) ?? [];
    return {
      ...results,
      leaderCpuMicros: warmUp.map((_, index) => median(rounds.map((round) => round[index] ?? 0))),
    };
  }
}
