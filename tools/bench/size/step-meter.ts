import { alignColumns } from '../../../src/base/terminal.js';
import type { NodeProcess } from '../../../src/local/node-process.js';
import { repeatUntilAborted } from '../../testkit/repeat-until-aborted.js';
import type { Traffic } from '../../testkit/traffic.js';
import { format } from '../harness/format-results.js';
import { readUsage } from '../harness/process-usage.js';
import type { Period } from './comparison.js';
import type { Site } from './site.js';

/** The highest values of any one node or command. */
interface Peaks {
  term: number;
  nodeBytes: number;
  memtxBytes: number;
  /** Includes the Tarantool processes that the command starts. */
  commandBytes: number;
}

const samplePauseMs = 200;
const headings = [
  'step',
  'seconds',
  'writes',
  'slowest ms',
  'failed',
  'elections',
  'node MiB',
  'memtx MiB',
  'command MiB',
];

/** Measures the steps of a run, and prints each when it ends. A failed step does not end the run, which can have taken long. */
export class StepMeter {
  readonly failedSteps: string[] = [];
  readonly #site: Site;
  readonly #traffic: Traffic;
  readonly #lines: (readonly string[])[] = [];
  /* Each step begins where the previous step has ended, so that no write or election is missed. */
  #writeCount = 0;
  #term: number | undefined;

  constructor(site: Site, traffic: Traffic) {
    this.#site = site;
    this.#traffic = traffic;
  }

  renderTable(): string {
    return ['', ...alignColumns([headings, ...this.#lines])].join('\n');
  }

  /** Rejects only at the signal of the site. */
  async measure(name: string, step: () => Promise<unknown>): Promise<Period> {
    const { terminal, signal } = this.#site;
    const peaks = { term: this.#term ?? 0, nodeBytes: 0, memtxBytes: 0, commandBytes: 0 };
    await this.#sample(peaks);
    const termBefore = this.#term ?? peaks.term;
    const ended = new AbortController();
    const sampling = repeatUntilAborted(ended.signal, samplePauseMs, () => this.#sample(peaks));

    terminal.say(`\n${name}`);
    const problems: string[] = [];
    const startedAt = performance.now();
    await step().catch((error: unknown) => problems.push(String(error)));
    const endedAt = performance.now();
    ended.abort();
    await sampling;
    signal.throwIfAborted();

    const writes = await this.#takeWrites();
    problems.push(...writes.problems);
    await this.#sample(peaks);
    this.#term = peaks.term;
    const line = [
      problems.length === 0 ? name : `${name} (FAILED)`,
      ((endedAt - startedAt) / 1_000).toFixed(1),
      ...[writes.count, writes.slowestMs, writes.failedAttempts, peaks.term - termBefore].map(format),
      ...[peaks.nodeBytes, peaks.memtxBytes, peaks.commandBytes].map((bytes) => format(bytes / 2 ** 20)),
    ];
    this.#lines.push(line);
    if (problems.length > 0) this.failedSteps.push(name);
    terminal.say([...problems, ...alignColumns([headings, line])].join('\n'));
    return { startedAt, endedAt };
  }

  /** Summarizes the writes since the previous call. An attempt counts as failed even if its retry succeeds. */
  async #takeWrites() {
    const { arrivals, failures, problems: responses } = this.#traffic;
    const writes = arrivals.slice(this.#writeCount);
    this.#writeCount = arrivals.length;
    await this.#traffic.waitForOpenRequests();

    const slowestMs = writes.reduce((max, { latencyMs }) => Math.max(max, latencyMs), 0);
    const failedAttempts = [...failures.values()].reduce((sum, count) => sum + count, 0);
    const problems = [...failures].map(([code, count]) => `${count} attempts to write have failed: ${code}`);
    const [firstResponse] = responses;
    if (firstResponse !== undefined) problems.push(firstResponse);
    failures.clear();
    responses.clear();
    return { count: writes.length, slowestMs, failedAttempts, problems };
  }

  async #sample(peaks: Peaks): Promise<void> {
    const { cluster, commands } = this.#site;
    const nodes = cluster.running.map((name) => cluster.process(name));
    peaks.nodeBytes = Math.max(peaks.nodeBytes, ...(await readResidentBytes(nodes)));
    peaks.commandBytes = Math.max(peaks.commandBytes, ...(await readResidentBytes([...commands])));
    for (const { term, memory } of await cluster.truth()) {
      peaks.term = Math.max(peaks.term, term);
      peaks.memtxBytes = Math.max(peaks.memtxBytes, memory?.used ?? 0);
    }
  }
}

/** Skips the processes that are exiting. */
async function readResidentBytes(processes: readonly NodeProcess[]): Promise<readonly number[]> {
  const results = await Promise.allSettled(processes.map(({ pid }) => readUsage(pid)));
  const sizes = results.flatMap((result) =>
    result.status === 'fulfilled' ? [result.value.residentBytes] : [],
  );
  return sizes.filter((bytes) => Number.isFinite(bytes));
}
