import { BadInputError } from '../../base/errors.js';
import type { Selection } from '../../admin/history/selection.js';
import { parseId } from '../../records/model/ids.js';
import type { Space } from '../../records/model/space.js';
import { timeOfTransaction } from '../../records/protocol/changes.js';
import { parseDateTime } from '../../records/values/date-time.js';
import { valueOf, type Arguments } from '../command.js';

const kinds = ['ADDED', 'UPDATED', 'REMOVED'] as const;
const unitsMs: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };
/** About one screen. */
const defaultLimit = 50;

/** @throws BadInputError */
export function parseSelection(space: Space, args: Arguments): Selection {
  function parse<T>(
    option: string,
    read: (text: string) => T | null | undefined,
    form: string,
  ): T | undefined {
    const text = valueOf(args, option);
    const value = text === undefined ? undefined : (read(text.trim()) ?? null);
    if (value === null) throw new BadInputError(option, `must be ${form}`);
    return value;
  }
  const time =
    'a time with its zone, such as 2026-01-31T12:00Z or "2026-01-31 13:00 +01", or an age such as 15m, 2h or 1d';
  const at = parse('--transaction', timeOfTransaction, 'an id that history shows');
  const [since = at, until = at] = ['--since', '--until'].map((option) => parse(option, parseTime, time));
  if (since && until && since > until) throw new BadInputError('--since', 'must not be after --until');
  const [subject, operation, transaction] = ['--subject', '--operation', '--transaction'].map((option) =>
    valueOf(args, option),
  );
  const id = args.operands[1] === undefined ? undefined : parseId(space, args.operands[1], 'ID');
  const kind = parse(
    '--kind',
    (text) => kinds.find((each) => each === text.toUpperCase()),
    'added, updated or removed',
  );
  return { space, filter: { id, since, until, subject, operation }, kind, transaction };
}

function parseTime(text: string): Date | null {
  const [, count, unit = ''] = /^(\d{1,6}) ?([smhd])(?: ago)?$/.exec(text) ?? [];
  return count === undefined
    ? parseDateTime(text)
    : new Date(Date.now() - Number(count) * (unitsMs[unit] ?? 0));
}

/** @throws BadInputError */
export function parseLimit(args: Arguments): number {
  const limit = Number(valueOf(args, '--limit') ?? defaultLimit);
  if (Number.isInteger(limit) && limit > 0) return limit;
  throw new BadInputError('--limit', 'must be a whole number from 1 on');
}
