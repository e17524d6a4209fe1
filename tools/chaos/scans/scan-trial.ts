import { setTimeout as delay } from 'node:timers/promises';
import type { Terminal } from '../../../src/base/terminal.js';
import { percentile } from '../../testkit/percentile.js';
import { SeededRandom } from '../../testkit/random.js';
import { repeatUntilAborted } from '../../testkit/repeat-until-aborted.js';
import type { Check } from '../checks/check.js';
import { checkNodeErrors } from '../checks/check-node-errors.js';
import type { TrialOptions } from '../trials/trial.js';
import { itemsPerOwner } from './dataset.js';
import { Disturbances } from './disturbances.js';
import { type Outcome, Scanner, scanKinds } from './scanner.js';
import { type Site, bucketCount, moveBucket, startSite } from './site.js';

export interface ScanPlan {
  readonly mode: 'scans';
  readonly durationMs: number;
  readonly seed: number;
  /** The items of each of the two spaces. */
  readonly rows: number;
}

/** A step that is repeated. It rejects if it finds a problem. */
interface Activity {
  readonly name: string;
  readonly pauseMs: number;
  readonly step: () => Promise<Outcome | void>;
}

/** Short enough that most scans meet a write, and that two minutes have each kind of release. */
const pausesMs = { scan: 100, write: 20, move: 1_000, release: 5_000 };
/** An activity with this many problems ends the run, as does the exit of a node. */
const maxProblems = 100;

/** `npm run chaos -- --scans`. The signal ends the run early. Rejects only if the cluster cannot be prepared. */
export async function runScanTrial(plan: ScanPlan, options: TrialOptions): Promise<readonly Check[]> {
  const { terminal, tarantool } = options;
  await using releases = new AsyncDisposableStack();
  const starting = startSite(Math.ceil(plan.rows / itemsPerOwner), { ...options, releases });
  const site = await terminal.showProgress(`Filling two shards of Tarantool ${tarantool.version}`, starting);
  const checks = await terminal.showProgress('Scanning', runActivities(site, { ...plan, terminal }));
  return [...checks, await checkNodeErrors(site.cluster)];
}

function listActivities(site: Site, seed: number): readonly Activity[] {
  const random = new SeededRandom(seed);
  const disturbances = new Disturbances(site, random);
  const scanner = new Scanner(site, { random, disturbances });
  return [
    ...scanKinds.map((kind) => ({ name: kind, pauseMs: pausesMs.scan, step: () => scanner.scan(kind) })),
    {
      name: 'writes',
      pauseMs: pausesMs.write,
      step: async () => (disturbances.areWritesPaused ? 'skipped' : disturbances.write()),
    },
    { name: 'releases', pauseMs: pausesMs.release, step: () => disturbances.release() },
    // Bucket 1 marks the home shard, and stays there.
    {
      name: 'bucket moves',
      pauseMs: pausesMs.move,
      step: () => moveBucket(site.cluster, random.between(2, bucketCount)),
    },
  ];
}

async function runActivities(
  site: Site,
  { seed, durationMs, terminal }: ScanPlan & { readonly terminal: Terminal },
): Promise<readonly Check[]> {
  const { cluster } = site;
  const end = new AbortController();
  const signal = AbortSignal.any([site.signal, end.signal]);
  const exits = cluster.names.map((name) => cluster.process(name).exited);
  void Promise.race([...exits, delay(durationMs, null, { ref: false })]).then(() => end.abort());

  async function repeat({ name, pauseMs, step }: Activity): Promise<Check> {
    const timesMs: number[] = [];
    const problems: string[] = [];
    let skipped = 0;
    let empty = 0;
    await repeatUntilAborted(signal, pauseMs, async () => {
      const startedAt = performance.now();
      try {
        const outcome = await step();
        if (outcome === 'skipped') skipped += 1;
        else if (outcome === 'empty') empty += 1;
        else timesMs.push(performance.now() - startedAt);
      } catch (error) {
        // Ctrl-C kills a running release.
        if (error === site.signal.reason) return;
        problems.push(`${new Date().toISOString()} ${describe(error)}`);
        if (problems.length === 1) terminal.say(`${name}: ${problems[0]}`);
        if (problems.length === maxProblems) end.abort();
      }
    });
    const medianMs = Math.round(percentile(timesMs, 0.5));
    return {
      name,
      examined: timesMs.length,
      basis: `${timesMs.length} succeeded, p50 ${medianMs} ms; ${skipped} skipped for a release${empty === 0 ? '' : `; ${empty} more had no stable row`}`,
      problems,
    };
  }

  return Promise.all(listActivities(site, seed).map(repeat));
}

function describe(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause === undefined ? error.message : `${error.message}: ${describe(error.cause)}`;
}
