import { readChanges, valueIn } from '../../admin/history/selection.js';
import type { Row } from '../../records/model/row.js';
import type { Space } from '../../records/model/space.js';
import type { PastChange } from '../../records/store/changes/history.js';
import type { Arguments } from '../command.js';
import { withTransfer } from '../import-export/open-file-job.js';
import { counted, differenceText, toJson, transactionText, word } from './change-text.js';
import { parseLimit, parseSelection } from './options.js';

/** `employee-gateway history`. Resolves to the exit code. */
export const history = (signal: AbortSignal, args: Arguments): Promise<number> =>
  withTransfer(signal, args, async (source) => {
    const [{ space }, limit] = [source, parseLimit(args)];
    const { changes, reach } = await readChanges(source, parseSelection(space, args), limit + 1);
    const render = args.options.includes('--json') ? asJson : asText;
    for (const [place, change] of changes.slice(0, limit).entries())
      process.stdout.write(`${render(space, change, changes[place - 1])}\n`);
    const count =
      changes.length > limit
        ? `The newest ${counted(limit, 'change')}; --limit shows more`
        : counted(changes.length, 'change');
    process.stderr.write(`${count}. The log of ${space.name} reaches back to ${reach.at.toISOString()}\n`);
    return 0;
  });

/** A transaction has one heading. */
function asText(space: Space, change: PastChange, above?: PastChange): string {
  const line = `  ${change.kind.toLowerCase()} ${word(change.id)}  ${differenceText(space, change.previous, change.row)}`;
  return above?.transaction === change.transaction ? line : `${transactionText(change)}\n${line}`;
}

function asJson({ fields }: Space, { at, author, transaction, kind, id, previous, row }: PastChange): string {
  const valuesOf = (each: Row | null) =>
    each && Object.fromEntries(fields.map((field) => [field.graphqlName, valueIn(each, field)]));
  return toJson({
    at,
    kind,
    id,
    subject: null,
    operation: null,
    ...author,
    transaction,
    before: valuesOf(previous),
    after: valuesOf(row),
  });
}
