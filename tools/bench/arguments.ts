import { ConfigError } from '../../src/base/errors.js';
import { readInteger, readOptions, readPositiveNumber } from '../command-options.js';
import type { ArchivePlan } from './archive/measure-archive.js';
import type { ChangesPlan } from './changes/live.js';
import { type ChatPlan, chatUsage, parseChatArguments } from './chat/arguments.js';
import type { ComparePlan, ScalablePlan } from './harness/compare.js';
import type { FanOutPlan } from './changes/fan-out.js';
import { type PagesPlan, pagesUsage, parsePagesArguments } from './pages/arguments.js';
import { type ScansPlan, parseScansArguments, scansUsage } from './scans/arguments.js';
import { type SizePlan, parseSizeArguments, sizeUsage } from './size/arguments.js';
import type { SpacesPlan } from './spaces/measure-spaces.js';
import type { TasksPlan } from './tasks/measure-tasks.js';

export type BenchArguments =
  | ({ readonly kind: 'compare'; readonly changes: ChangesPlan | null } & ComparePlan)
  | ({ readonly kind: 'archive' } & ArchivePlan)
  | ({ readonly kind: 'changes' } & ChangesPlan)
  | ({ readonly kind: 'chat' } & ChatPlan)
  | ({ readonly kind: 'live' } & ChangesPlan)
  | ({ readonly kind: 'fan-out' } & FanOutPlan)
  | { readonly kind: 'files'; readonly rows: number }
  | { readonly kind: 'filters'; readonly rounds: number }
  | { readonly kind: 'memory' }
  | ({ readonly kind: 'orders' } & ComparePlan)
  | ({ readonly kind: 'pages' } & PagesPlan)
  | ({ readonly kind: 'scans' } & ScansPlan)
  | ({ readonly kind: 'shards' } & ScalablePlan)
  | ({ readonly kind: 'size' } & SizePlan)
  | ({ readonly kind: 'spaces' } & SpacesPlan)
  | ({ readonly kind: 'tasks' } & TasksPlan)
  | ({ readonly kind: 'transfers' } & ComparePlan)
  | ({ readonly kind: 'writes' } & ScalablePlan)
  | { readonly kind: 'soak'; readonly minutes: number }
  | { readonly kind: 'help' };

/** Many short rounds: other load on the machine then affects neighbouring measurements alike, and not the median. */
const full = { rounds: 15, seconds: 0.5, warmUpFactor: 10 };
const quick = { rounds: 3, seconds: 0.25, warmUpFactor: 2 };
/** A round must be far longer than a response to one of 64 clients. At 100 requests a second, V8 needs two minutes to optimize a server. */
const orders = { rounds: 5, seconds: 3, warmUpFactor: 40 };
const transfers = { rounds: 7, seconds: 2, warmUpFactor: 5 };

export const usage = `Usage: npm run bench -- [--quick] [--rounds N] [--seconds S]
       npm run bench -- --archive [--rounds N] [--seconds S] [--rows N]
       npm run bench -- --changes [--quick] [--subscribers N] [--rounds N] [--seconds S]
       npm run bench -- --chat [--parts A,B] [--only A,B] [--users N] [--messages N] [--sends N]
       npm run bench -- --live [--subscribers N] [--rounds N] [--seconds S]
       npm run bench -- --fan-out [--subscribers N] [--rounds N]
       npm run bench -- --files [--rows N]
       npm run bench -- --filters [--rounds N]
       npm run bench -- --memory
       npm run bench -- --orders [--rounds N] [--seconds S]
       npm run bench -- --pages [--quick] [--parts A,B] [--only A,B] [--rounds N] [--seconds S]
       npm run bench -- --scans [--parts A,B] [--rows N] [--rounds N]
       npm run bench -- --shards [--quick] [--rounds N] [--seconds S]
       npm run bench -- --size [--quick] [--rows N] [--kill-in-release]
       npm run bench -- --spaces [--count N] [--rounds N]
       npm run bench -- --tasks [--rounds N] [--seconds S] [--rows N]
       npm run bench -- --transfers [--rounds N] [--seconds S]
       npm run bench -- --writes [--quick] [--rounds N] [--seconds S]
       npm run bench -- --soak [--minutes N]

Compares this gateway with other servers on one cluster of three private nodes with 10,000
employees. Requests have the headers of common GraphQL clients; every response is checked.
Then measures the change feed: its cost for writes, its latency, and many subscribers.
Beside it is the cost of wal.mode: fsync, on the disk of TMPDIR.

  --quick         ${quick.rounds} rounds of ${quick.seconds} s with less data, in about a minute; alone, it leaves out the change feed
  --rounds N      up to 100 (default ${full.rounds}); each server runs once per round and workload
  --seconds S     duration of each run, up to 60 (default ${full.seconds})
  --changes       measures only the change feed and fsync
  --live          measures live queries instead, one for each subscriber
  --fan-out       measures how fast subscribers receive a change of leader instead
  --subscribers N up to 20,000 (default 10,000)
  --files         times an import, an export and an upsert, and another client meanwhile, instead
  --archive       measures the cost of an archive for writes, its lag, and a restore, instead; needs Tarantool 3
  --tasks         measures how soon tasks start, and their rate beside plain mutations, instead
  --rows N        the rows to import, the rows and changes to restore, or the waiting tasks, up to 1,000,000 (the default)
  --filters       times filters and orders on 100,000 rows, with and without indexes, instead
  --memory        measures the bytes of rows, indexes, the change log and stored results, instead; needs Tarantool 3
  --orders        compares custom code for order entry with PostgreSQL instead, in ${orders.rounds} rounds of ${orders.seconds} s; then kills leaders
  --shards        compares requests by key without sharding, on one shard and on two, instead
  --spaces        compares starts, requests, releases and failovers of a project with many spaces to one with 16, instead
  --count N       those spaces, from 16 to 600 (default 400); together they have up to 5,000 fields
  --transfers     compares transfers between accounts with PostgreSQL instead, in ${transfers.rounds} rounds of ${transfers.seconds} s
  --writes        compares increments, upserts, transactions, cascades and custom mutations with an update, instead
  --soak          runs a long load instead; fails if the heap of the gateway grows
  --minutes N     its duration, up to 600 (default 10); under 3, the warm-up counts as growth
  --help          prints this text

${chatUsage}

${pagesUsage}

${scansUsage}

${sizeUsage}

TARANTOOL names the binary for the nodes. Exit code: 0 if all responses are correct, 1 if not,
2 for invalid arguments, 130 after Ctrl-C. For a CPU profile: node --cpu-prof dist/bundled/employee-gateway.js serve`;

/** Options that are valid in each mode. */
const optionsByMode = {
  compare: ['rounds', 'seconds'],
  archive: ['rounds', 'seconds', 'rows'],
  tasks: ['rounds', 'seconds', 'rows'],
  changes: ['subscribers', 'rounds', 'seconds'],
  live: ['subscribers', 'rounds', 'seconds'],
  'fan-out': ['subscribers', 'rounds'],
  files: ['rows'],
  filters: ['rounds'],
  memory: [],
  orders: ['rounds', 'seconds'],
  shards: ['rounds', 'seconds'],
  spaces: ['count', 'rounds'],
  transfers: ['rounds', 'seconds'],
  writes: ['rounds', 'seconds'],
  soak: ['minutes'],
};

const quickModes = new Set(['compare', 'changes', 'shards', 'writes']);

/** @throws ConfigError with every problem in it */
export function parseArguments(args: readonly string[]): BenchArguments {
  if (args.includes('--help')) return { kind: 'help' };
  if (args.includes('--chat')) return { kind: 'chat', ...parseChatArguments(args) };
  if (args.includes('--pages')) return { kind: 'pages', ...parsePagesArguments(args) };
  if (args.includes('--scans')) return { kind: 'scans', ...parseScansArguments(args) };
  if (args.includes('--size')) return { kind: 'size', ...parseSizeArguments(args) };
  const problems: string[] = [];
  const mode =
    (
      [
        'fan-out',
        'soak',
        'archive',
        'changes',
        'live',
        'files',
        'filters',
        'memory',
        'orders',
        'shards',
        'spaces',
        'tasks',
        'transfers',
        'writes',
      ] as const
    ).find((name) => args.includes(`--${name}`)) ?? 'compare';
  const isQuick = quickModes.has(mode) && args.includes('--quick');
  const flags = [`--${mode}`, ...(isQuick ? ['--quick'] : [])];
  const rest = args.filter((arg) => !flags.includes(arg));
  const given = readOptions(rest, { withValue: optionsByMode[mode] }, problems);
  const defaults = mode === 'orders' || mode === 'transfers' ? { orders, transfers }[mode] : full;
  const { rounds: usualRounds, seconds: usualSeconds, warmUpFactor } = isQuick ? quick : defaults;
  const usual = mode === 'fan-out' || mode === 'spaces' ? 5 : usualRounds;
  const rounds = readInteger(given, 'rounds', { usual, from: 1, to: 100 }, problems);
  const seconds = readPositiveNumber(given, 'seconds', { usual: usualSeconds, upTo: 60 }, problems);
  // Each needs a local port, of which there are about 28,000.
  const limits = { usual: 10_000, from: 1, to: 20_000 };
  const subscribers = readInteger(given, 'subscribers', limits, problems);
  const minutes = readPositiveNumber(given, 'minutes', { usual: 10, upTo: 600 }, problems);
  const rows = readInteger(given, 'rows', { usual: 1_000_000, from: 1, to: 1_000_000 }, problems);
  const spaceCount = readInteger(given, 'count', { usual: 400, from: 16, to: 600 }, problems);
  if (problems.length > 0) throw new ConfigError('Invalid arguments (see --help)', problems);
  if (mode === 'memory') return { kind: mode };
  if (mode === 'soak') return { kind: mode, minutes };
  if (mode === 'files') return { kind: mode, rows };
  if (mode === 'spaces') return { kind: mode, spaceCount, rounds };
  if (mode === 'filters') return { kind: mode, rounds };
  if (mode === 'fan-out') return { kind: mode, subscribers, rounds };
  const measureMs = seconds * 1_000;
  const plan = { rounds, measureMs, warmUpMs: measureMs * warmUpFactor };
  if (mode === 'archive' || mode === 'tasks') return { kind: mode, ...plan, rows };
  if (mode === 'orders' || mode === 'transfers') return { kind: mode, ...plan };
  if (mode === 'shards' || mode === 'writes') return { kind: mode, ...plan, isQuick };
  const changes = { ...plan, isQuick, subscribers };
  return mode === 'changes' || mode === 'live'
    ? { kind: mode, ...changes }
    : { kind: mode, ...plan, changes: isQuick ? null : changes };
}
