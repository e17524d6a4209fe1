import { ConfigError } from '../../src/base/errors.js';
import { readOptions, readInteger, readNames, readPositiveNumber } from '../command-options.js';
import { disturbanceNames } from './overload/disturbances.js';
import type { OverloadPlan } from './overload/overload-trial.js';
import { workloadNames } from './overload/workloads.js';
import type { RunPlan } from './run.js';
import type { ScanPlan } from './scans/scan-trial.js';
import { burstKinds, type FaultKind, faultDescriptions, faultKinds, isFaultKind } from './faults/schedule.js';

export interface ChaosArguments<Plan = RunPlan | ScanPlan | OverloadPlan> {
  readonly kind: 'run';
  readonly plan: Plan;
  /** File for the results; null for none. */
  readonly json: string | null;
  /** Keeps data, logs and history; null for a temporary directory, which is kept if a check fails. */
  readonly directory: string | null;
}

const maxSeed = 2 ** 32 - 1;
const drillSignals = { SIGKILL: 'kill', SIGTERM: 'stop', SIGSTOP: 'freeze' } as const;

const commonUsage = `  --json FILE    writes the results as JSON
  --keep DIR     keeps logs and the history of all requests; must be new or empty
                 (default: a temporary directory, kept if a check fails)
  --help         prints this text

TARANTOOL names the binary for private nodes. Exit code: 0 if all checks pass, 1 if one
fails, 2 for invalid arguments. Ctrl-C ends the faults early; recovery and checks follow.`;

export const usage = {
  chaos: `Usage: npm run chaos -- [--minutes M] [--seed N] [--faults LIST] [--starve N] [--archive]
                        [--tasks] [--clocks] [--rebuild] [--small] [--json FILE] [--keep DIR]
       npm run chaos -- --scans [--minutes M] [--seed N] [--rows N] [--json FILE] [--keep DIR]
       npm run chaos -- --overload [--workloads LIST] [--disturbances LIST] [--json FILE]
                        [--keep DIR]

Starts three nodes with a proxy on each link, a gateway and its clients, injects faults, and
compares the responses that the clients received with the final state of the nodes.

  --minutes M    duration of the faults, up to 600 (default 2)
  --seed N       0 to ${maxSeed}: the same seed, minutes and faults make the same
                 schedule (default: random; it is printed)
  --faults LIST  kinds of faults, separated by commas (default: all)
${Object.entries(faultDescriptions)
  .map(([kind, description]) => `                   ${kind.padEnd(17)} ${description}`)
  .join('\n')}
  --starve N     keeps N more processes busy during the faults, up to 64 (default 0)
  --archive      also keeps an archive, and kills its command now and then; at the end, destroys
                 and restores all nodes, and restores 20 random moments. Needs Tarantool 3
  --tasks        also runs tasks that move money and call a receiver, on two more gateways,
                 which are killed and frozen now and then. Without --clocks, also runs undo
  --clocks       also steps the clocks of nodes and gateways, while rows expire. Includes
                 --archive and --tasks, and needs libfaketime
  --rebuild      after the faults, rebuilds a space under the same load, and kills the leader in
                 each phase of that. Needs Tarantool 3
  --small        leaves out the largest writes that the limits allow, and the faults with a burst
                 of them
  --scans        injects no faults, but checks long reads on two shards under writes, removals,
                 releases and moving buckets
  --rows N       the rows of each scanned space, from 1,000 to 1,000,000 (default 100,000)
  --overload     disturbs two gateways at half of their capacity, and times their recovery
  --workloads LIST
                 some of ${workloadNames.join()} (default: all)
  --disturbances LIST
                 some of ${disturbanceNames.join()} (default: all)
${commonUsage}`,
  drill: `Usage: npm run drill -- [--kills N] [--signal NAME] [--seconds S] [--limit] [--half-load]
                        [--megabytes N] [--json FILE] [--keep DIR]

Kills the leader, first with one light writer, then under the clients of npm run chaos.
Shows how long writes pause, and the timeline of a failover, and runs all checks.

If the nodes of CLUSTER_CONFIG run on this machine, such as those of npm start, their leader
is killed and started again, and the data stays unchanged. If no node is reachable, the drill
starts three private ones.

  --kills N      number of leaders to kill under each load, up to 100 (default 1)
  --signal NAME  SIGKILL (default), SIGTERM, or SIGSTOP, which freezes the leader until
                 another one is elected
  --seconds S    duration of the writes before each kill and after it, up to 60 (default 1)
  --limit        also kills the leaders of three bare nodes, where a script promotes the best
                 follower. Uses private nodes, and needs Tarantool 3
  --half-load    also kills the leader under updates at half of the gateway's capacity
  --megabytes N  first gives private nodes this many MB of rows, up to 10,000
${commonUsage}`,
} as const;

const optionsByMode = {
  chaos: {
    withValue: ['minutes', 'seed', 'faults', 'starve'],
    flags: ['archive', 'tasks', 'clocks', 'rebuild', 'small'],
  },
  scans: { withValue: ['minutes', 'seed', 'rows'], flags: ['scans'] },
  overload: { withValue: ['workloads', 'disturbances'], flags: ['overload'] },
  drill: { withValue: ['kills', 'signal', 'seconds', 'megabytes'], flags: ['limit', 'half-load'] },
};

/** @throws ConfigError with every problem in it */
export function parseArguments(
  mode: RunPlan['mode'],
  args: readonly string[],
  newSeed: () => number,
): ChaosArguments | { readonly kind: 'help' } {
  const problems: string[] = [];
  const trial = (['scans', 'overload'] as const).find((name) => args.includes(`--${name}`));
  const planMode = mode === 'chaos' ? (trial ?? mode) : mode;
  const { withValue, flags } = optionsByMode[planMode];
  const given = readOptions(args, { withValue: [...withValue, 'json', 'keep'], flags }, problems);
  if (given.has('help')) return { kind: 'help' };
  const plan = readPlan(given, { mode: planMode, newSeed }, problems);
  if (problems.length > 0) throw new ConfigError('Invalid arguments (see --help)', problems);
  return { kind: 'run', plan, json: given.get('json') ?? null, directory: given.get('keep') ?? null };
}

function readPlan(
  given: ReadonlyMap<string, string>,
  { mode, newSeed }: { readonly mode: keyof typeof optionsByMode; readonly newSeed: () => number },
  problems: string[],
): RunPlan | ScanPlan | OverloadPlan {
  if (mode === 'overload')
    return {
      mode,
      workloads: readNames(given, 'workloads', workloadNames, problems) ?? workloadNames,
      disturbances: readNames(given, 'disturbances', disturbanceNames, problems) ?? disturbanceNames,
    };
  if (mode === 'drill')
    return {
      mode,
      kills: readInteger(given, 'kills', { usual: 1, from: 1, to: 100 }, problems),
      kind: readSignal(given.get('signal'), problems),
      writingMs: readPositiveNumber(given, 'seconds', { usual: 1, upTo: 60 }, problems) * 1_000,
      measuresHalfLoad: given.has('half-load'),
      measuresLimit: given.has('limit'),
      megabytes: readInteger(given, 'megabytes', { usual: 0, from: 0, to: 10_000 }, problems),
    };
  const durationMs = readPositiveNumber(given, 'minutes', { usual: 2, upTo: 600 }, problems) * 60_000;
  const seed = readInteger(given, 'seed', { usual: newSeed(), from: 0, to: maxSeed }, problems);
  if (mode === 'scans') {
    // A scan of the usual rows yields many times, and an index is still built within seconds.
    const rows = readInteger(given, 'rows', { usual: 100_000, from: 1_000, to: 1_000_000 }, problems);
    return { mode, durationMs, seed, rows };
  }
  const hasLargeWrites = !given.has('small');
  const usableKinds = faultKinds.filter((kind) => hasLargeWrites || !burstKinds.includes(kind));
  return {
    mode,
    durationMs,
    seed,
    kinds: readKinds(given.get('faults'), usableKinds, problems),
    busyProcesses: readInteger(given, 'starve', { usual: 0, from: 0, to: 64 }, problems),
    hasArchive: given.has('archive') || given.has('clocks'),
    hasLargeWrites,
    hasRebuild: given.has('rebuild'),
    hasTasks: given.has('tasks') || given.has('clocks'),
    stepsClocks: given.has('clocks'),
  };
}

// An option without a value has been reported by readOptions.

function readKinds(text = '', usableKinds: readonly FaultKind[], problems: string[]): readonly FaultKind[] {
  if (text === '' || text === 'all') return usableKinds;
  const names = text.split(',').map((name) => name.trim());
  for (const name of names.filter((each) => !isFaultKind(each) || !usableKinds.includes(each)))
    problems.push(`--faults has ${JSON.stringify(name)}: use ${usableKinds.join(', ')}, or all`);
  return usableKinds.filter((kind) => names.includes(kind));
}

function readSignal(text = '', problems: string[]): 'kill' | 'stop' | 'freeze' {
  if (text === '') return 'kill';
  const name = text.toUpperCase().replace(/^(?:SIG)?/, 'SIG');
  if (name === 'SIGKILL' || name === 'SIGTERM' || name === 'SIGSTOP') return drillSignals[name];
  problems.push(`--signal is ${JSON.stringify(text)}: use ${Object.keys(drillSignals).join(', ')}`);
  return 'kill';
}
