import type { BenchTarget } from '../harness/bench-targets.js';
import { type Output, compare } from '../harness/compare.js';
import { type ClusterResults, LeaderCpu } from '../harness/leader-cpu.js';
import { summarize } from '../harness/results.js';
import type { Workload } from '../harness/workloads.js';
import type { PagesPlan } from './arguments.js';
import { type PageName, isWrite } from './queries.js';
import { type RequestOptions, generatePageWorkload } from './requests.js';

export interface PageServer extends RequestOptions {
  readonly target: BenchTarget;
  /** The leader, or PostgreSQL. */
  readonly databasePids: readonly number[];
}

/** One page on one server, with `busyConnections`. */
export interface PageResults extends ClusterResults {
  /** The median latency with one connection. */
  readonly aloneMs: number;
}

interface RoundsPlan extends PagesPlan {
  /** Runs before the rounds of a page. */
  readonly checkPage?: (page: PageName) => Promise<void>;
}

/** The first server is the baseline of the ratios. */
type Servers = readonly [PageServer, ...PageServer[]];

export const busyConnections = 16;
/** A median latency needs fewer responses than a throughput, and the servers are warm by then. */
const shareOfTimeAlone = 0.3;

/** Measures the pages on the servers in alternating rounds. The write comes last, because it changes what the reads return. */
export async function runRounds(
  servers: Servers,
  plan: RoundsPlan,
  output: Output,
): Promise<readonly PageResults[]> {
  const reads = plan.pages.filter((page) => !isWrite(page));
  const writes = plan.pages.filter(isWrite);
  const shortMs = plan.measureMs * shareOfTimeAlone;
  const results: PageResults[] = [];
  for (const pages of [reads, writes]) {
    if (pages.length === 0) continue;
    for (const page of pages) await plan.checkPage?.(page);
    const busy = await compareServers(servers, { ...plan, pages, connections: busyConnections }, output);
    const alone = await compareServers(
      servers,
      { ...plan, pages, connections: 1, measureMs: shortMs, warmUpMs: shortMs },
      output,
    );
    results.push(...busy.map((each, index) => ({ ...each, aloneMs: alone[index]?.p50Ms ?? Number.NaN })));
  }
  return results;
}

async function compareServers(
  servers: Servers,
  { pages, connections, ...plan }: PagesPlan & { readonly connections: number },
  output: Output,
): Promise<readonly ClusterResults[]> {
  output.terminal.say(`Measuring ${pages.join(', ')}; connections: ${connections}`);
  const workloadsOf = (server: PageServer) => pages.map((page) => generatePageWorkload(page, server));
  const databaseCpu = new LeaderCpu();
  const targets = servers.map((server) => {
    const target = withOwnRequests(server.target, workloadsOf(server), connections);
    return databaseCpu.watch(target, server.databasePids);
  });
  const [baseline] = servers;
  const measurements = await compare(targets, { ...plan, workloads: workloadsOf(baseline) }, output);
  return summarize(measurements, baseline.target.name).map((results) => databaseCpu.complete(results));
}

/** Servers differ in dialect, tokens and ids, so each runs its own workload of the given name. */
function withOwnRequests(
  target: BenchTarget,
  workloads: readonly Workload[],
  connections: number,
): BenchTarget {
  return {
    ...target,
    run: ({ name }, limits) => {
      const workload = workloads.find((each) => each.name === name);
      if (workload === undefined) throw new Error(`${target.name} has no workload ${name}`);
      return target.run(workload, { ...limits, connections });
    },
  };
}
