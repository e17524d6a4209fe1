import { OperatorError } from '../../base/errors.js';
import type { FileJob } from '../../import-export/file-job.js';
import { listDeclaredSpaces, type Space } from '../../records/model/space.js';
import { parseTransactionTime } from '../../records/protocol/changes.js';
import type { VisiblePastChange } from '../../records/store/changes/history.js';
import { findReusedIdConflicts, type ReusedIdConflict, type RowLog } from './reused-ids.js';
import type { RowChanges } from './reversals.js';
import {
  isUndo,
  readChanges,
  ignoreMissingLog,
  type ChangeSelection,
  type HistorySource,
} from './selection.js';
import { findTaskTransactions, isByTask } from './task-writes.js';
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
  const logs = await readRecentLogs(source, selected);
  const { rows } = logs;

  const taskTransactions = findTaskTransactions(rows, transactions);
  const taskWrites = { count: taskTransactions.size, areIncluded: includesTasks };
  const included = includesTasks ? new Set([...transactions, ...taskTransactions]) : transactions;
  assertLogsHaveAllParts(logs, included);
  const scope = new UndoScope(rows, { transactions: included, isPartial });
  // The writes of tasks stay with the transaction that has caused them, also if they are selected themselves.
  const staying = selected.filter((change) => !isByTask(change) && scope.isExcluded(change.transaction));
  const stayingTransactions = new Set(staying.map(({ transaction }) => transaction));
  for (const transaction of findTaskTransactions(rows, stayingTransactions))
    scope.excludeTransaction(transaction);
  if (includesTasks) {
    const undone = new Set([...transactions].filter((transaction) => !scope.isExcluded(transaction)));
    const caused = findTaskTransactions(rows, undone);
    for (const transaction of taskTransactions)
      if (!caused.has(transaction)) scope.excludeTransaction(transaction);
  }
  return { selected, scope, reusedIdConflicts: excludeReusedIds(rows, scope), taskWrites };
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

/** What the logs of all spaces have since the oldest selected change. */
interface RecentLogs {
  readonly rows: RowChanges[];
  /** The transactions whose entries show when a log drops a part of them: changes/chains.lua. Older entries have no such chain. */
  readonly chainedTransactions: Set<string>;
  /** The transactions whose chain shows such a loss. */
  readonly partialTransactions: Set<string>;
  /** The logs that have dropped changes since then. */
  readonly shortLogs: { readonly space: Space; readonly start: Date }[];
}

async function readRecentLogs(source: FileJob, selected: readonly VisiblePastChange[]): Promise<RecentLogs> {
  const logs: RecentLogs = {
    rows: [],
    chainedTransactions: new Set(),
    partialTransactions: new Set(),
    shortLogs: [],
  };
  const since = selected.at(-1)?.at;
  if (since === undefined) return logs;

  for (const space of listDeclaredSpaces(source.context.spaces)) {
    const log = await readAllChanges(source, { space, filter: { since } }).catch(ignoreMissingLog);
    if (log === null) continue;

    const hasDroppedChanges = !log.reach.hasAllEntries && log.reach.at >= since;
    if (hasDroppedChanges) {
      // A log that is cut exactly at a selected transaction can hold only some of its rows, which no chain shows.
      const isCutAtSelectedTransaction = selected.some(({ at }) => at.getTime() === log.reach.at.getTime());
      if (isCutAtSelectedTransaction) throw createExpiredError(space, log.reach.at);
      logs.shortLogs.push({ space, start: log.reach.at });
    }

    for (const { transaction, isPartial } of log.chainLinks) {
      logs.chainedTransactions.add(transaction);
      if (isPartial) logs.partialTransactions.add(transaction);
    }
    for (const [id, changes] of groupByRowId(log.changes)) logs.rows.push({ space, id, changes });
  }
  return logs;
}

/** @throws OperatorError unless the logs are known to have all that the transactions have changed */
function assertLogsHaveAllParts(logs: RecentLogs, transactions: ReadonlySet<string>): void {
  const advice = [`select other changes, or ${backupAdvice}`];
  for (const transaction of transactions) {
    if (logs.partialTransactions.has(transaction))
      throw new OperatorError(
        `Nothing was undone: the transaction ${transaction} has also changed a space whose log no longer reaches back to it`,
        advice,
      );
    if (logs.chainedTransactions.has(transaction)) continue;

    const at = parseTransactionTime(transaction);
    const shortLog = logs.shortLogs.find(({ start }) => at === null || start >= at);
    if (shortLog === undefined) continue;
    throw new OperatorError(
      `Nothing was undone: the log does not tell whether the transaction ${transaction} has also changed ${shortLog.space.name}, whose log has only the changes after ${shortLog.start.toISOString()}`,
      advice,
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
    groups.getOrInsertComputed(change.id, () => []).push(change);
  }
  return groups;
}

/** Reads all changes of a selection. Rejects with OperatorError if there are more than `maxChanges`. */
export async function readAllChanges(source: HistorySource, selection: ChangeSelection) {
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
