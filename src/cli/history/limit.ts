import { BadInputError } from '../../base/errors.js';
import type { CommandArguments } from '../command-arguments.js';

/** The number of entries that `history` and `undo` list: about one screen. */
export const defaultListLimit = 50;

/** @throws BadInputError */
export function parseListLimit(args: CommandArguments): number {
  const limit = Number(args.getValue('--limit') ?? defaultListLimit);
  if (Number.isInteger(limit) && limit > 0) return limit;
  throw new BadInputError('--limit', 'must be a whole number from 1 on');
}
