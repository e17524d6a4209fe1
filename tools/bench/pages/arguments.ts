import { ConfigError } from '../../../src/base/errors.js';
import { readInteger, readNames, readOptions, readPositiveNumber } from '../../command-options.js';
import type { ComparePlan } from '../harness/compare.js';
import { type PageName, pageNames } from './queries.js';

const partNames = ['peer', 'alone', 'growth', 'large', 'overload', 'serve'] as const;
export type PartName = (typeof partNames)[number];

export interface PagesPlan extends ComparePlan {
  readonly parts: readonly PartName[];
  readonly pages: readonly PageName[];
}

/** Nine pages on two servers then take less than five minutes, or about one. */
const full = { rounds: 7, seconds: 1 };
const quick = { rounds: 3, seconds: 0.3 };
const warmUpFactor = 3;

export const pagesUsage = `--pages measures nine nested pages of a film database and an issue tracker instead, in ${full.rounds} rounds
of ${full.seconds} s, or with --quick in ${quick.rounds} rounds of ${quick.seconds} s.

  --only A,B      some of the pages: ${pageNames.join(', ')}
  --parts A,B     what to measure:
      peer        the pages beside PostGraphile, whose data must be equal (the default)
      alone       the pages without the peer
      growth      the pages beside a cluster with ten times the organizations
      large       an organization with 100,000 issues, and a user in 100 organizations
      overload    other users while one sends expensive reads over 200 connections
      serve       nothing: keeps the nodes and the gateway running until Ctrl-C, for a profiler

The peer needs PostgreSQL. If it is not found, set POSTGRES_BIN to the folder of initdb.`;

/** @throws ConfigError with every problem in it */
export function parsePagesArguments(args: readonly string[]): PagesPlan {
  const problems: string[] = [];
  const rest = args.filter((arg) => arg !== '--pages' && arg !== '--quick');
  const given = readOptions(rest, { withValue: ['parts', 'only', 'rounds', 'seconds'] }, problems);

  const usual = args.includes('--quick') ? quick : full;
  const parts = readNames(given, 'parts', partNames, problems) ?? ['peer'];
  const pages = readNames(given, 'only', pageNames, problems) ?? pageNames;
  const rounds = readInteger(given, 'rounds', { usual: usual.rounds, from: 1, to: 100 }, problems);
  const seconds = readPositiveNumber(given, 'seconds', { usual: usual.seconds, upTo: 60 }, problems);
  if (parts.includes('serve') && parts.length > 1)
    problems.push('--parts has serve, which never ends: use it alone');
  if (problems.length > 0) throw new ConfigError('Invalid arguments (see --help)', problems);
  const measureMs = seconds * 1_000;
  return { parts, pages, rounds, measureMs, warmUpMs: measureMs * warmUpFactor };
}
