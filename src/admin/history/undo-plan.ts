import { OperatorError } from '../../base/errors.js';
import type { FileJob } from '../../import-export/file-job.js';
import { listDeclaredSpaces, type Space } from '../../records/model/space.js';
import type { VisiblePastChange } from '../../records/store/changes/history.js';
import { findReusedIdConflicts, type ReusedIdConflict, type RowLog } from './reused-ids.js';
import type { RowChanges } from './reversals.js';
import { isUndo, readChanges, ignoreMissingLog, type ChangeSelection } from './selection.js';
import { findTaskTransactions } from './task-writes.js';
import { UndoScope } from './undo-scope.js';

/*
 * Plans `employee-gateway undo` from the change logs. The operator selects changes of one space, and the plan takes back their whole
 * transactions, in all spaces. A log drops its oldest changes:
 * `reach.hasAllEntries` is true if it has dropped nothing yet, and otherwise the log is complete only after the time `reach.at`.
 */

export interface UndoPlan {
  /** The changes that the operator has selected, the newest first. */
  readonly selected: readonly VisiblePastChange[];
  /** What is undone. Checking and applying the plan can exclude more. */
  readonly scope: UndoScope;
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
  { includesTasks = false, isPartial = false } = {},
): Promise<UndoPlan> {
  const selected = await readSelectedChanges(source, selection);
  const transactions = new Set(selected.map(({ transaction }) => transaction));
  const { rows, spacesWithShortLogs } = await readRowsSince(source, selected);

  const taskTransactions = findTaskTransactions(rows, transactions);
  const taskWrites = { count: taskTransactions.size, areIncluded: includesTasks };
  const included = includesTasks ? new Set([...transactions, ...taskTransactions]) : transactions;
  assertLogHasAllParts(rows, included);
  const scope = new UndoScope(rows, { transactions: included, isPartial });
  if (includesTasks) {
    // The writes of tasks stay with the transaction that has caused them.
    const undone = new Set([...transactions].filter((transaction) => !scope.isExcluded(transaction)));
    const caused = findTaskTransactions(rows, undone);
    for (const transaction of taskTransactions)
      if (!caused.has(transaction)) scope.excludeTransaction(transaction);
  }
  return {
    selected,
    scope,
    reusedIdConflicts: excludeReusedIds(rows, scope),
    spacesWithShortLogs,
    taskWrites,
  };
}

/** Repeats until no conflict is left, because a row that stays can keep further rows from being undone. */
function excludeReusedIds(rows: readonly RowChanges[], scope: UndoScope): UndoPlan['reusedIdConflicts'] {
  const conflicts = new Map<RowLog, ReusedIdConflict>();
  for (;;) {
    const reversals = new Map(scope.listReversals().map((reversal) => [reversal.last, reversal]));
    const logs = rows.map((row) => ({ ...row, reversal: row.changes[0] && reversals.get(row.changes[0]) }));
    const knownCount = conflicts.size;
    for (const [log, conflict] of findReusedIdConflicts(logs)) {
      if (log.reversal === undefined) continue;
      conflicts.set(log, conflict);
      scope.exclude(log.reversal);
    }
    if (conflicts.size === knownCount) return conflicts;
  }
}

/** Reads the changes of all spaces since the oldest selected change. */
async function readRowsSince(source: FileJob, selected: readonly VisiblePastChange[]) {
  const rows: RowChanges[] = [];
  const spacesWithShortLogs: Space[] = [];
  const since = selected.at(-1)?.at;
  if (since === undefined) return { rows, spacesWithShortLogs };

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
  return { rows, spacesWithShortLogs };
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
