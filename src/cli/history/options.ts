import type { ChangeSelection } from '../../admin/history/selection.js';
import { BadInputError } from '../../base/errors.js';
import { parseId } from '../../records/model/ids.js';
import type { Space } from '../../records/model/space.js';
import { parseTransactionTime } from '../../records/protocol/changes.js';
import type { CommandArguments } from '../command-arguments.js';
import { parseOption, timeSyntax } from '../option-values.js';

const changeKinds = ['ADDED', 'UPDATED', 'REMOVED'] as const;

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
