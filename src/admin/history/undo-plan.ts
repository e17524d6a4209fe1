import { OperatorError } from '../../base/errors.js';
import type { FileJob } from '../../import-export/file-job.js';
import { listDeclaredSpaces, type Space } from '../../records/model/space.js';
import type { VisiblePastChange } from '../../records/store/changes/history.js';
import { findReusedIdConflicts, type ReusedIdConflict, type RowLog } from './reused-ids.js';
import { isSameRow, isUndo, readChanges, ignoreMissingLog, type ChangeSelection } from './selection.js';
import { findTaskTransactions, type RowChanges } from './task-writes.js';

/*
 * Plans `employee-gateway undo` from the change logs. The operator selects changes of one space, and the plan takes back their whole
 * transactions, in all spaces. A logged change has the row before it (`previous`) and after it (`row`). A log drops its oldest changes:
 * `reach.hasAllEntries` is true if it has dropped nothing yet, and otherwise the log is complete only after the time `reach.at`.
 */

/** The undo of one row: it goes from its current values, `last.row`, back to `first.previous`. */
export interface Reversal {
  readonly space: Space;
  /** The oldest change that is undone. */
  readonly first: VisiblePastChange;
  /** The newest change of the row. */
  readonly last: VisiblePastChange;
}

/** A row whose selected change is not undone, because another transaction has made a `later` change. */
export interface OvertakenRow {
  readonly space: Space;
  readonly later: VisiblePastChange;
}

export interface UndoPlan {
  /** The changes that the operator has selected, the newest first. */
  readonly selected: readonly VisiblePastChange[];
  readonly reversals: readonly Reversal[];
  readonly overtaken: readonly OvertakenRow[];
  /** The rows that are not undone, because a reference would then lead to another row that has reused an id. */
  readonly reusedIdConflicts: ReadonlyMap<RowLog, ReusedIdConflict>;
  /** The spaces whose logs begin after a selected transaction, so that the plan can miss some of their rows. */
  readonly spacesWithShortLogs: readonly Space[];
  /** The later transactions of tasks about these rows, and whether the plan takes them back too. */
  readonly taskWrites: { readonly count: number; readonly areIncluded: boolean };
}

export const backupAdvice = 'take the rows from a backup: docs/backup.md#rows-from-a-backup';
/** The most changes of one space that are held in memory: five times a log of the default size. */
const maxChanges = 1_000_000;

/** Plans an undo, and changes nothing. Rejects with OperatorError if a log has dropped needed changes, and like `readChanges`. */
export async function planUndo(
  source: FileJob,
  selection: ChangeSelection,
  { includesTasks = false } = {},
): Promise<UndoPlan> {
  const selected = await readSelectedChanges(source, selection);
  const since = selected.at(-1)?.at;
  if (since === undefined)
    return {
      selected,
      reversals: [],
      overtaken: [],
      reusedIdConflicts: new Map(),
      spacesWithShortLogs: [],
      taskWrites: { count: 0, areIncluded: includesTasks },
    };

  const transactions = new Set(selected.map(({ transaction }) => transaction));
  const overtaken: OvertakenRow[] = [];
  const spacesWithShortLogs: Space[] = [];
  const rows: RowChanges[] = [];
  const reversalsByRow = new Map<RowLog, Reversal | undefined>();

  for (const space of listDeclaredSpaces(source.context.spaces)) {
    const log = await readAllChanges(source, { space, filter: { since } }).catch(ignoreMissingLog);
    if (log === null) continue;

    const mayLackNeededChanges = !log.reach.hasAllEntries && log.reach.at >= since;
    if (mayLackNeededChanges) {
      // If the log is cut exactly at a selected transaction, it can hold only a part of that transaction, which is an error. A log that
      // is cut at another time only causes a warning, because the selected transactions may not have changed this space at all.
      const isCutAtSelectedTransaction = selected.some(({ at }) => at.getTime() === log.reach.at.getTime());
      if (isCutAtSelectedTransaction) throw createExpiredError(space, log.reach.at);
      spacesWithShortLogs.push(space);
    }

    for (const [id, changes] of groupByRowId(log.changes)) rows.push({ space, id, changes });
  }

  const taskTransactions = findTaskTransactions(rows, transactions);
  if (includesTasks) for (const transaction of taskTransactions) transactions.add(transaction);
  const taskWrites = { count: taskTransactions.size, areIncluded: includesTasks };
  assertLogHasAllParts(rows, transactions);

  for (const { space, id, changes } of rows) {
    const { reversal, later } = decideRowUndo(space, changes, transactions);
    reversalsByRow.set({ space, id, changes, undoneFrom: reversal?.first }, reversal);
    if (later !== undefined) overtaken.push({ space, later });
  }

  const conflicts = findReusedIdConflicts([...reversalsByRow.keys()]);
  for (const excludedRow of conflicts.keys()) reversalsByRow.delete(excludedRow);

  const reversals = [...reversalsByRow.values()]
    .filter((reversal) => reversal !== undefined)
    .toSorted(compareNewestFirst);
  return { selected, reversals, overtaken, reusedIdConflicts: conflicts, spacesWithShortLogs, taskWrites };
}

/** @throws OperatorError if the log has lost what one of the transactions has changed in some space */
function assertLogHasAllParts(rows: readonly RowChanges[], transactions: ReadonlySet<string>): void {
  for (const { changes } of rows) {
    const partial = changes.find(({ isPartial, transaction }) => isPartial && transactions.has(transaction));
    if (partial === undefined) continue;
    throw new OperatorError(
      `Nothing was undone: the transaction ${partial.transaction} has also changed a space whose log no longer reaches back to it`,
      [`select other changes, or ${backupAdvice}`],
    );
  }
}

/** Resolves to the changes to undo, the newest first. Rejects if the selection reaches further back than the log. */
async function readSelectedChanges(
  source: FileJob,
  selection: ChangeSelection,
): Promise<readonly VisiblePastChange[]> {
  const { changes, reach } = await readAllChanges(source, selection);
  const { since, operation } = selection.filter;
  const startsBeforeLog = since == null || since <= reach.at;
  if (!reach.hasAllEntries && startsBeforeLog) throw createExpiredError(selection.space, reach.at);

  // The changes of an earlier undo must be selected explicitly. Otherwise, repeating the command would undo its first run.
  const includesUndos = selection.transaction !== undefined || operation !== undefined;
  return includesUndos ? changes : changes.filter((change) => !isUndo(change));
}

interface RowDecision {
  /** Absent if the row stays as it is. */
  readonly reversal?: Reversal | undefined;
  /** The change of another transaction that keeps older selected changes from being undone. Absent if there is no such change. */
  readonly later?: VisiblePastChange | undefined;
}

/**
 * Decides how far one row is taken back. Walks its `changes` from the newest to the oldest, undoes those of `transactions`, and stops
 * at a change of any other transaction. An earlier undo and the changes that it has taken back cancel out, and are skipped.
 */
export function decideRowUndo(
  space: Space,
  changes: readonly VisiblePastChange[],
  transactions: ReadonlySet<string>,
): RowDecision {
  const isSelected = (change: VisiblePastChange) => transactions.has(change.transaction);
  const newest = changes[0];
  const oldestSelected = changes.findLast(isSelected);
  if (newest === undefined || oldestSelected === undefined) return {};

  const isAlreadyRestored = isSameRow(space, newest.row, oldestSelected.previous);
  if (isAlreadyRestored) return {};

  const relevantChanges = changes.slice(0, changes.lastIndexOf(oldestSelected) + 1);
  let reversal: Reversal | undefined;
  // The values that the row will have once the changes visited so far are undone.
  let restoredRow = newest.row;
  let isSkippingUndoneChanges = false;

  for (const change of relevantChanges) {
    // After an earlier undo, skip the changes that it has taken back. That undo has left the row with the values of `restoredRow`,
    // so the walk continues at the older change that had written these same values.
    if (isSkippingUndoneChanges && !isSameRow(space, change.row, restoredRow)) continue;

    if (isSelected(change)) {
      isSkippingUndoneChanges = false;
      restoredRow = change.previous;
      const isUnchanged = isSameRow(space, restoredRow, newest.row);
      reversal = isUnchanged ? undefined : { space, first: change, last: newest };
    } else if (isUndo(change)) {
      isSkippingUndoneChanges = true;
    } else {
      return { reversal, later: change };
    }
  }
  return { reversal };
}

function groupByRowId(
  changes: readonly VisiblePastChange[],
): ReadonlyMap<string, readonly VisiblePastChange[]> {
  const groups = new Map<string, VisiblePastChange[]>();
  for (const change of changes) {
    const group = groups.get(change.id) ?? [];
    group.push(change);
    groups.set(change.id, group);
  }
  return groups;
}

/** Orders by the id of the transaction, which begins with its time. The rows of one transaction thus stay together. */
function compareNewestFirst(a: Reversal, b: Reversal): number {
  if (a.first.transaction === b.first.transaction) return 0;
  return a.first.transaction > b.first.transaction ? -1 : 1;
}

/** Reads all changes of a selection. Rejects with OperatorError if there are more than `maxChanges`. */
async function readAllChanges(source: FileJob, selection: ChangeSelection) {
  const log = await readChanges(source, selection, maxChanges + 1);
  if (log.changes.length <= maxChanges) return log;
  throw new OperatorError(`${selection.space.name} has more than ${maxChanges} changes since then`, [
    backupAdvice,
  ]);
}

function createExpiredError({ name }: Space, logStart: Date): OperatorError {
  return new OperatorError(
    `Nothing was undone: the log of ${name} has only the changes after ${logStart.toISOString()}`,
    [`give a later --since, or ${backupAdvice}`],
  );
}
