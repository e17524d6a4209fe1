import { OperatorError } from '../../base/errors.js';
import { valueOf, type Arguments } from '../command.js';

/** In seconds. A node that starts reads all of its data; `release` waits for a usual restart, the others only for elections and connections. */
const defaultTimeouts = { transfer: 15, wait: 300, expel: 30, release: 60 } as const;

export const timeoutOption = (command: keyof typeof defaultTimeouts) =>
  ({
    '--timeout': [
      `Give up after the seconds that follow, instead of ${defaultTimeouts[command]}`,
      'a number of seconds',
    ],
  }) as const;

/** @throws OperatorError */
export function timeoutMsOf(args: Arguments, command: keyof typeof defaultTimeouts): number {
  const seconds = valueOf(args, '--timeout') ?? String(defaultTimeouts[command]);
  if (/^\d{1,5}$/.test(seconds)) return Number(seconds) * 1000;
  throw new OperatorError('Invalid --timeout', ['give whole seconds from 0 to 99999']);
}
