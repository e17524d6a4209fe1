import { ConfigError } from '../../../src/base/errors.js';
import { readInteger, readNames, readOptions } from '../../command-options.js';

const partNames = ['peer', 'growth', 'rule', 'lasting', 'wide', 'firm'] as const;
export type PartName = (typeof partNames)[number];

export interface ScansPlan {
  readonly parts: readonly PartName[];
  /** The number of orders. */
  readonly rows: number;
  readonly rounds: number;
}

/** With the most rows, all parts still fit into the memory of a node. */
const rowLimits = { usual: 500_000, from: 1_000, to: 1_000_000 };
/** The median then ignores three disturbed rounds. */
const roundLimits = { usual: 7, from: 1, to: 100 };

export const scansUsage = `--scans times an import, and ten questions that no index answers, instead, in ${roundLimits.usual} rounds.
It needs PostgreSQL, whose answers must be equal.

  --rows N        the number of orders, from 1,000 to 1,000,000 (default 500,000)
  --parts A,B     what to measure:
      peer        the questions beside PostgreSQL, and the import beside COPY and bare nodes (the default)
      growth      the questions beside a cluster with a tenth of the rows
      rule        the questions with and without a rule by membership
      lasting     the questions after 1,000 other queries on 20 spaces, beside a fresh node
      wide        other questions about a table of 40 fields and a fifth of the rows, beside PostgreSQL
      firm        derived fields and a tree of a fifth of the rows, beside joins and recursive queries`;

/** @throws ConfigError with every problem in it */
export function parseScansArguments(args: readonly string[]): ScansPlan {
  const problems: string[] = [];
  const given = readOptions(args, { withValue: ['parts', 'rows', 'rounds'], flags: ['scans'] }, problems);
  const parts = readNames(given, 'parts', partNames, problems) ?? ['peer'];
  const rows = readInteger(given, 'rows', rowLimits, problems);
  const rounds = readInteger(given, 'rounds', roundLimits, problems);
  if (problems.length > 0) throw new ConfigError('Invalid arguments (see --help)', problems);
  return { parts, rows, rounds };
}
