import type { ReusedIdConflict, RowLog } from '../../admin/history/reused-ids.js';
import type { Reversal, RowChanges } from '../../admin/history/reversals.js';
import type { UndoCheck } from '../../admin/history/undo-check.js';
import type { UndoPlan } from '../../admin/history/undo-plan.js';
import type { OvertakenRow } from '../../admin/history/undo-scope.js';
import { formatPlainQuantity } from '../../base/quantities.js';
import { quoteUnlessPlain, renderAuthor, renderRowDifference, renderTransaction } from './change-text.js';

/*
 * The output of the command `undo`. A reversal takes one row from its current state (`last.row`) to its `wanted` state. A state is
 * null if the row does not exist. Each list has at most `limit` items.
 */

/** Few transactions are listed, to leave the screen to the rows. */
const maxListedTransactions = 10;

export function renderUndoPlan(plan: UndoPlan, check: UndoCheck, limit: number): string {
  const { scope } = plan;
  const reversals = scope.listReversals();
  const hasRows = reversals.length + scope.countRemainingRows() > 0;
  return [
    ...renderSelectedTransactions(plan, limit),
    ...renderReversalsByAction(reversals, limit),
    ...renderRowsChangedSince(scope.listOvertakenRows(), limit),
    ...renderRowsWithReusedIds(plan, limit),
    ...renderCheck(check, limit),
    ...renderHeldRows(scope.listHeldRows(), limit),
    ...(hasRows ? renderTaskWrites(plan) : []),
  ].join('\n');
}

/** Lists the rows that the nodes have refused to put back, each with the reason. */
export function renderRefusedReversals(
  reasons: ReadonlyMap<Reversal, string>,
  limit: number,
): readonly string[] {
  return renderList(
    [...reasons],
    limit,
    ([{ space, last }, reason]) => `${space.name} ${quoteUnlessPlain(last.id)} stays: ${reason}`,
  );
}

/** Lists the rows that stay only because of other rows. */
export function renderHeldRows(rows: readonly RowChanges[], limit: number): readonly string[] {
  if (rows.length === 0) return [];
  const heading = `Left alone, because a transaction is reverted whole or not at all: ${formatPlainQuantity(rows.length, 'row')}. Undo the later transactions first. Only if these rows are independent, unlike those of a transfer, add --partial`;
  return [heading, ...renderList(rows, limit, (row) => `${nameRow(row)} stays: its transaction stays`)];
}

/** Returns options with absolute times, which select the same changes later, unlike an age such as `--since 15m`. */
export function suggestApplyOptions({ selected }: UndoPlan): string {
  const newest = selected[0];
  const oldest = selected.at(-1);
  return `--since ${oldest?.at.toISOString()} --until ${newest?.at.toISOString()} --apply`;
}

function renderSelectedTransactions({ selected }: UndoPlan, limit: number): readonly string[] {
  const changeByTransaction = new Map(selected.map((change) => [change.transaction, change]));
  const changeCount = formatPlainQuantity(selected.length, 'change');
  const transactionCount = formatPlainQuantity(changeByTransaction.size, 'transaction');
  return [
    `Selected: ${changeCount} in ${transactionCount}, including all other rows of these transactions`,
    ...renderList(
      [...changeByTransaction.values()],
      Math.min(limit, maxListedTransactions),
      renderTransaction,
    ),
  ];
}

function renderReversalsByAction(reversals: readonly Reversal[], limit: number): readonly string[] {
  const actions = new Set(reversals.map(describeAction));
  return [...actions].flatMap((action) => {
    const group = reversals.filter((reversal) => describeAction(reversal) === action);
    const heading = `${action} ${formatPlainQuantity(group.length, 'row')}`;
    return [heading].concat(renderList(group, limit, renderReversal));
  });
}

function describeAction({ space, wanted, last }: Reversal): string {
  if (wanted === null) return `${space.name}: remove`;
  if (last.row === null) return `${space.name}: bring back`;
  return `${space.name}: change back`;
}

function renderReversal({ space, wanted, last }: Reversal): string {
  return `${quoteUnlessPlain(last.id)}  ${renderRowDifference(space, last.row, wanted)}`;
}

function renderRowsChangedSince(overtaken: readonly OvertakenRow[], limit: number): readonly string[] {
  if (overtaken.length === 0) return [];

  const heading = `Changed since, and left alone: ${formatPlainQuantity(overtaken.length, 'row')}. Correct them by hand: history SPACE ID has their former values`;
  const lines = renderList(overtaken, limit, ({ row, later }) => {
    const laterChange = `${later.kind.toLowerCase()} at ${later.at.toISOString()} by ${renderAuthor(later.author)}, in the transaction ${later.transaction}`;
    return `${nameRow(row)}  ${laterChange}`;
  });
  return [heading, ...lines];
}

function renderRowsWithReusedIds({ reusedIdConflicts }: UndoPlan, limit: number): readonly string[] {
  if (reusedIdConflicts.size === 0) return [];

  const heading = `Left alone, because an id was used again for another row: ${formatPlainQuantity(reusedIdConflicts.size, 'row')}`;
  const lines = renderList([...reusedIdConflicts], limit, ([row, reference]) =>
    explainReusedId(row, reference),
  );
  return [heading, ...lines];
}

/**
 * Explains why `row` is not undone. `child` refers to the id of `parent`, and after the undo another row than the intended one would
 * have that id. `row` is either `child` or `parent`.
 */
function explainReusedId(row: RowLog, { child, field, parent }: ReusedIdConflict): string {
  const reason =
    row === child
      ? `its former ${field.graphqlName} meant an earlier ${nameRow(parent)}`
      : `${nameRow(child)} refers to the row that has this id now`;
  return `${nameRow(row)}  ${reason}`;
}

function nameRow({ space, id }: RowChanges): string {
  return `${space.name} ${quoteUnlessPlain(id)}`;
}

function renderCheck({ refused, due }: UndoCheck, limit: number): readonly string[] {
  const refusals = [
    `Cannot be put back: ${formatPlainQuantity(refused.size, 'row')}`,
    ...renderRefusedReversals(refused, limit),
  ];
  const expiries = [
    `Will expire at tasks resume, unless you change the time first: ${formatPlainQuantity(due.length, 'row')}`,
    ...renderList(due, limit, ({ space, last }) => `${space.name} ${quoteUnlessPlain(last.id)}`),
  ];
  return [...(refused.size > 0 ? refusals : []), ...(due.length > 0 ? expiries : [])];
}

function renderTaskWrites({ taskWrites }: UndoPlan): readonly string[] {
  if (taskWrites.count === 0) return [];
  const transactions = formatPlainQuantity(taskWrites.count, 'transaction');
  if (taskWrites.areIncluded) return [`This includes ${transactions} of tasks`];
  return [
    `Tasks have since written about these rows, in ${transactions}. To revert those too, add --with-task-writes`,
  ];
}

function renderList<T>(
  items: readonly T[],
  limit: number,
  renderItem: (item: T) => string,
): readonly string[] {
  const lines = items.slice(0, limit).map((item) => `  ${renderItem(item)}`);
  if (items.length > limit) lines.push(`  and ${items.length - limit} more`);
  return lines;
}
