import { OperatorError } from '../../base/errors.js';
import type { CommandArguments } from '../command-arguments.js';
import type { OptionDefinitions } from '../command.js';

/**
 * `transfer` and `expel` wait only for elections and connections, and `release` for a usual restart of a node.
 * `wait` must outlast the start of a node on Tarantool 2.6, which does not show its progress.
 */
const defaultTimeoutSeconds = { transfer: 15, wait: 300, expel: 30, release: 60 } as const;

type CommandWithTimeout = keyof typeof defaultTimeoutSeconds;

export function defineTimeoutOption(command: CommandWithTimeout): OptionDefinitions {
  const seconds = defaultTimeoutSeconds[command];
  return {
    '--timeout': {
      placeholder: 'seconds',
      description:
        command === 'release'
          ? 'Give up on a node or gateway after this time. Work on the rows does not count'
          : 'Give up after this time',
      default: command === 'wait' ? `${seconds} without progress` : seconds,
    },
  };
}

/**
 * Returns the value of `--timeout`, or the default of the command, in milliseconds.
 * @throws OperatorError
 */
export function parseTimeoutMs(args: CommandArguments, command: CommandWithTimeout): number {
  const seconds = args.getValue('--timeout') ?? String(defaultTimeoutSeconds[command]);
  if (/^\d{1,5}$/.test(seconds)) return Number(seconds) * 1000;
  throw new OperatorError('Invalid --timeout', ['give whole seconds from 0 to 99999']);
}
