import { type Moment, parsePosition } from '../../admin/backup/archive/moment.js';
import { BadInputError, ConfigError } from '../../base/errors.js';
import { parseTransactionId } from '../../records/protocol/changes.js';
import type { CommandArguments } from '../command-arguments.js';
import { parseOption, timeSyntax } from '../option-values.js';

const transactionSyntax = {
  parse: parseTransactionId,
  expected: 'the id of a transaction that history shows',
};
const positionSyntax = {
  parse: parsePosition,
  expected: 'what restore has printed, such as replicaset001/1/12/3456',
};

/**
 * Returns the state of an archive that `--at`, `--before` or `--position` chooses.
 * @throws ConfigError
 */
export function parseMoment(args: CommandArguments): Moment {
  const moments = reportAsConfigError(() => parseGivenMoments(args));
  if (moments.length > 1)
    throw new ConfigError('Invalid options', ['give only one of --at, --before and --position']);
  return moments[0] ?? { kind: 'newest' };
}

function parseGivenMoments(args: CommandArguments): readonly Moment[] {
  const time = parseOption(args, '--at', timeSyntax);
  const transaction = parseOption(args, '--before', transactionSyntax);
  const position = parseOption(args, '--position', positionSyntax);

  const moments: Moment[] = [];
  if (time !== undefined) moments.push({ kind: 'time', timeMs: time.getTime() });
  if (transaction !== undefined) moments.push({ kind: 'before', ...transaction });
  if (position !== undefined) moments.push({ kind: 'position', shards: position });
  return moments;
}

/** Turns the BadInputError of an option into the error that the commands of backups print. */
export function reportAsConfigError<T>(parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    if (error instanceof BadInputError) throw new ConfigError('Invalid option', [error.message]);
    throw error;
  }
}
