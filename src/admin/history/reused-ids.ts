import { formatId } from '../../records/model/ids.js';
import { Row } from '../../records/model/row.js';
import type { SpaceField } from '../../records/model/space.js';
import type { VisiblePastChange } from '../../records/store/changes/history.js';
import type { Reversal, RowChanges } from './reversals.js';
import { compareTransactions, isSameRow, isUndo } from './selection.js';

/*
 * Keeps `employee-gateway undo` from attaching a row (the child) to the wrong referenced row (the parent). For example, customer 7 and
 * its order are removed, and a new customer gets the id 7. Restoring only the order would give it to the new customer.
 */

/** The logged changes of one id, since the oldest transaction that is undone. */
export interface RowLog extends RowChanges {
  /** Undefined if the row stays as it is. */
  readonly reversal: Reversal | undefined;
}

/** A reference that would lead to another row with the same id. */
export interface ReusedIdConflict {
  readonly child: RowLog;
  readonly field: SpaceField;
  readonly parent: RowLog;
}

interface ConflictSearch {
  /** The logs of the ids that can have belonged to several rows, by `SPACE ID`. */
  readonly reusedIds: ReadonlyMap<string, RowLog>;
  /** The rows that are excluded from the undo so far. */
  readonly excluded: ReadonlyMap<RowLog, ReusedIdConflict>;
}

/** Returns the rows that must be excluded from the undo, each with the reference that would otherwise lead to the wrong parent. */
export function findReusedIdConflicts(logs: readonly RowLog[]): ReadonlyMap<RowLog, ReusedIdConflict> {
  const reusedIds = new Map<string, RowLog>();
  for (const log of logs.filter(wasAddedAndRemoved)) reusedIds.set(`${log.space.name} ${log.id}`, log);

  const excluded = new Map<RowLog, ReusedIdConflict>();
  if (reusedIds.size === 0) return excluded;

  // Excluding a row can cause further conflicts, so the search repeats until it excludes no more rows.
  const search = { reusedIds, excluded };
  let previousCount: number;
  do {
    previousCount = excluded.size;
    for (const child of logs) {
      const conflict = findConflict(child, search);
      if (conflict === undefined) continue;

      // The row whose undo causes the conflict is excluded: the child if the child is undone, and otherwise the parent.
      const isChildUndone = findOldestUndoneChange(child, search) !== undefined;
      excluded.set(isChildUndone ? child : conflict.parent, conflict);
    }
  } while (excluded.size > previousCount);
  return excluded;
}

const wasAddedAndRemoved = ({ changes }: RowLog): boolean =>
  changes.some(({ kind }) => kind === 'ADDED') && changes.some(({ kind }) => kind === 'REMOVED');

/** Returns the oldest change of a row that is taken back. Undefined if the row stays as it is, also because it has been excluded. */
function findOldestUndoneChange(log: RowLog, { excluded }: ConflictSearch): VisiblePastChange | undefined {
  return excluded.has(log) ? undefined : log.reversal?.first;
}

/** Returns the first reference of a row that would lead to the wrong parent after the undo, if there is such a reference. */
function findConflict(child: RowLog, search: ConflictSearch): ReusedIdConflict | undefined {
  const undoneChange = findOldestUndoneChange(child, search);
  const currentRow = child.changes[0]?.row;
  const rowAfterUndo = undoneChange === undefined ? currentRow : child.reversal?.wanted;
  if (rowAfterUndo == null) return undefined;

  for (const field of child.space.fields) {
    if (field.references === null) continue;
    const parentId = Row.idPart(rowAfterUndo, field);
    if (parentId === null) continue;
    const parent = search.reusedIds.get(`${field.references} ${formatId(parentId)}`);
    if (parent === undefined) continue;

    // The reference is meant for the row that had the parent's id while the child had this value: just before
    // `undoneChange`, or now if the child is not undone or keeps a later value.
    const hadValue = undoneChange?.previous != null && Row.idPart(undoneChange.previous, field) === parentId;
    const intendedOwner = findIdOwner(parent, hadValue ? undoneChange : undefined);
    const ownerAfterUndo = findIdOwner(parent, findOldestUndoneChange(parent, search));
    // A reference to an id that no row has cannot lead to the wrong row.
    if (intendedOwner === null || ownerAfterUndo === null) continue;
    if (intendedOwner !== ownerAfterUndo) return { child, field, parent };
  }
  return undefined;
}

/**
 * Tells which row owned an id just before the transaction of the change `before`, or owns it now if `before` is undefined. Returns a
 * number that identifies the row, or null if no row had the id. The row from before the log has the number 0, each added row gets a
 * new number, and a row that an earlier undo has restored gets its former number again.
 */
function findIdOwner({ space, changes }: RowLog, before: VisiblePastChange | undefined): number | null {
  const oldestFirst = changes.toReversed();
  const removedRows: { readonly row: Row | null; readonly owner: number | null }[] = [];
  // If the log begins by adding a row, no row had the id before the log.
  let owner = oldestFirst[0]?.kind === 'ADDED' ? null : 0;

  for (const [index, change] of oldestFirst.entries()) {
    if (before !== undefined && compareTransactions(change.transaction, before.transaction) >= 0) break;
    if (change.kind === 'REMOVED') {
      removedRows.push({ row: change.previous, owner });
      owner = null;
      continue;
    }

    const restored = isUndo(change)
      ? removedRows.findLast(({ row }) => isSameRow(space, row, change.row))
      : undefined;
    if (restored !== undefined) owner = restored.owner;
    else if (change.kind === 'ADDED') owner = index + 1;
  }
  return owner;
}
