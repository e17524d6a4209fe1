import { ConfigError } from '../../../src/base/errors.js';
import { readInteger, readOptions } from '../../command-options.js';

export interface SizePlan {
  readonly rows: number;
  readonly killsInRelease: boolean;
  readonly warmUpMs: number;
}

/** A gateway needs about this long under load until its code is optimized. Its slow requests until then must not count for a step. */
const warmUpMs = 15_000;

/** A smaller space is not rebuilt. */
const rowLimits = { usual: 1_000_000, from: 25_000, to: 100_000_000 };

export const sizeUsage = `--size takes three nodes of Tarantool 3 through a release, a killed leader, a join and a backup, under
200 writes a second. It restores the backup, and compares all rows with the acknowledged writes.

  --quick            without the warm-up of the gateway
  --rows N           the orders, from 25,000 to 100,000,000 (default 1,000,000)
  --kill-in-release  also releases another index, and kills the leader when half of the rows are copied`;

/** @throws ConfigError with every problem in it */
export function parseSizeArguments(args: readonly string[]): SizePlan {
  const problems: string[] = [];
  const flags = ['size', 'quick', 'kill-in-release'];
  const given = readOptions(args, { withValue: ['rows'], flags }, problems);
  const rows = readInteger(given, 'rows', rowLimits, problems);
  if (problems.length > 0) throw new ConfigError('Invalid arguments (see --help)', problems);
  return { rows, killsInRelease: given.has('kill-in-release'), warmUpMs: given.has('quick') ? 0 : warmUpMs };
}
