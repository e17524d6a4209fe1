import { readChanges, readLoggedValue } from '../../admin/history/selection.js';
import { formatPlainQuantity } from '../../base/quantities.js';
import type { Row } from '../../records/model/row.js';
import type { Space } from '../../records/model/space.js';
import type { VisiblePastChange } from '../../records/store/changes/history.js';
import type { CommandArguments } from '../command-arguments.js';
import { exitCodes } from '../exit-codes.js';
import type { Shutdown } from '../run-command.js';
import { runOnSpace } from '../space-command.js';
import { renderChange, renderTransaction, toTerminalSafeJson } from './change-text.js';
import { parseListLimit } from './limit.js';
import { parseSelection } from './options.js';

/** `employee-gateway history`: prints entries of the change log of a space, the newest first. `job` gives access to that space. */
export function runHistoryCommand(args: CommandArguments, { signal }: Shutdown): Promise<number> {
  return runOnSpace(args, signal, async (job) => {
    const { space } = job;
    const limit = parseListLimit(args);
    const selection = parseSelection(space, args);

    // One extra change is read, to tell whether there are more changes than the limit. `reach` tells how far back the log goes.
    const { changes, reach } = await readChanges(job, selection, limit + 1);
    const listedChanges = changes.slice(0, limit);
    if (args.has('--json')) printAsJsonLines(space, listedChanges);
    else printAsText(space, listedChanges);

    const count = formatPlainQuantity(listedChanges.length, 'change');
    const summary = changes.length > limit ? `The newest ${count}; --limit shows more` : count;
    process.stderr.write(`${summary}. The log of ${space.name} reaches back to ${reach.at.toISOString()}\n`);
    return exitCodes.success;
  });
}

/** Prints a heading for each transaction, and its changes below. */
function printAsText(space: Space, changes: readonly VisiblePastChange[]): void {
  let currentTransaction: string | undefined;
  for (const change of changes) {
    if (change.transaction !== currentTransaction) process.stdout.write(`${renderTransaction(change)}\n`);
    currentTransaction = change.transaction;

    process.stdout.write(`  ${renderChange(space, change)}\n`);
  }
}

function printAsJsonLines(space: Space, changes: readonly VisiblePastChange[]): void {
  for (const { at, author, transaction, kind, id, previous, row } of changes) {
    const json = toTerminalSafeJson({
      at,
      kind,
      id,
      subject: author?.subject ?? null,
      operation: author?.operation ?? null,
      transaction,
      before: toFieldValues(space, previous),
      after: toFieldValues(space, row),
    });
    process.stdout.write(`${json}\n`);
  }
}

/** Returns the values of a row by their GraphQL names, or null if the row did not exist. */
function toFieldValues({ fields }: Space, row: Row | null): Record<string, unknown> | null {
  if (row === null) return null;
  return Object.fromEntries(fields.map((field) => [field.graphqlName, readLoggedValue(row, field)]));
}
