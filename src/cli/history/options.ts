import type { ChangeSelection } from '../../admin/history/selection.js';
import { BadInputError } from '../../base/errors.js';
import { parseId } from '../../records/model/ids.js';
import type { Space } from '../../records/model/space.js';
import { parseTransactionTime } from '../../records/protocol/changes.js';
import { parseDateTime } from '../../records/values/date-time.js';
import type { CommandArguments } from '../command-arguments.js';

/** How the value of an option is read. */
interface ValueSyntax<T> {
  /** Returns null or undefined for an invalid value. */
  readonly parse: (text: string) => T | null | undefined;
  /** Completes the error message "must be …". */
  readonly expected: string;
}

const changeKinds = ['ADDED', 'UPDATED', 'REMOVED'] as const;

/** Matches an age such as `15m` or `2 h ago`, and captures the number and the unit. */
const agePattern = /^(\d{1,6}) ?([smhd])(?: ago)?$/;
const msPerUnit: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

const timeSyntax = {
  parse: parseTimeOrAge,
  expected:
    'a time with its zone, such as 2026-01-31T12:00Z or "2026-01-31 13:00 +01", or an age such as 15m, 2h or 1d',
};
const transactionTimeSyntax = { parse: parseTransactionTime, expected: 'an id that history shows' };
const kindSyntax = {
  parse: (text: string) => changeKinds.find((kind) => kind === text.toUpperCase()),
  expected: 'added, updated or removed',
};

/**
 * Returns which entries of the change log the arguments of `history` or `undo` select.
 * @throws BadInputError
 */
export function parseSelection(space: Space, args: CommandArguments): ChangeSelection {
  // The id of a transaction contains its time, so only that moment of the log must be read.
  const transactionTime = parseOption(args, '--transaction', transactionTimeSyntax);
  const since = parseOption(args, '--since', timeSyntax) ?? transactionTime;
  const until = parseOption(args, '--until', timeSyntax) ?? transactionTime;
  if (since && until && since > until) throw new BadInputError('--since', 'must not be after --until');

  const idOperand = args.operands[1];
  const id = idOperand === undefined ? undefined : parseId(space, idOperand, 'ID');
  return {
    space,
    filter: {
      id,
      since,
      until,
      subject: args.getValue('--subject'),
      operation: args.getValue('--operation'),
    },
    kind: parseOption(args, '--kind', kindSyntax),
    transaction: args.getValue('--transaction'),
  };
}

/** Returns undefined if the option is not given. */
function parseOption<T>(args: CommandArguments, option: string, syntax: ValueSyntax<T>): T | undefined {
  const text = args.getValue(option);
  if (text === undefined) return undefined;

  const value = syntax.parse(text.trim());
  if (value === null || value === undefined) throw new BadInputError(option, `must be ${syntax.expected}`);
  return value;
}

function parseTimeOrAge(text: string): Date | null {
  const age = agePattern.exec(text);
  if (age === null) return parseDateTime(text);

  const [, count, unit = ''] = age;
  const ageMs = Number(count) * (msPerUnit[unit] ?? 0);
  return new Date(Date.now() - ageMs);
}
