import { formatId } from '../../records/model/ids.js';
import { Row } from '../../records/model/row.js';
import type { Space, SpaceField } from '../../records/model/space.js';
import type { PastChange } from '../../records/store/changes/history.js';
import { isSameRow, isUndo } from './selection.js';

/* A reference goes by an id, and an id can be reused. An undo must not give a row another parent than the one that it had. */

/** The changes of one id since the first selected transaction. */
export interface RowLog {
  readonly space: Space;
  readonly id: string;
  /** The newest first. */
  readonly changes: readonly PastChange[];
  /** The oldest change that the undo takes back. Undefined if the row stays as it is. */
  readonly undoneFrom: PastChange | undefined;
}

/** A reference that would lead to another row with the same id. */
export interface Confusion {
  readonly child: RowLog;
  readonly field: SpaceField;
  readonly parent: RowLog;
}

/** Returns the rows that the undo must leave alone, each with the reference that it would confuse. */
export function findConfusions(logs: readonly RowLog[]): ReadonlyMap<RowLog, Confusion> {
  const reused = new Map<string, RowLog>();
  for (const log of logs) if (isReused(log)) reused.set(`${log.space.name} ${log.id}`, log);
  const staying = new Map<RowLog, Confusion>();
  if (reused.size === 0) return staying;

  const findUndone = (log: RowLog) => (staying.has(log) ? undefined : log.undoneFrom);
  function findConfusion(child: RowLog): Confusion | undefined {
    const undone = findUndone(child);
    const row = undone === undefined ? child.changes[0]?.row : undone.previous;
    if (row == null) return undefined;
    for (const field of child.space.fields) {
      const id = field.references === null ? null : Row.idPart(row, field);
      const parent = id === null ? undefined : reused.get(`${field.references} ${formatId(id)}`);
      if (parent === undefined) continue;
      const meant = findOwner(parent, undone);
      const coming = findOwner(parent, findUndone(parent));
      if (meant !== null && coming !== null && meant !== coming) return { child, field, parent };
    }
    return undefined;
  }

  // A row that stays can confuse further references.
  let knownCount: number;
  do {
    knownCount = staying.size;
    for (const child of logs) {
      const confusion = findConfusion(child);
      if (confusion === undefined) continue;
      staying.set(findUndone(child) === undefined ? confusion.parent : child, confusion);
    }
  } while (staying.size > knownCount);
  return staying;
}

const isReused = ({ changes }: RowLog): boolean =>
  changes.some(({ kind }) => kind === 'ADDED') && changes.some(({ kind }) => kind === 'REMOVED');

/**
 * Numbers the rows that have had an id, and returns the number of its owner just before the transaction of a change, or else now.
 * Null if no row has the id then. A row that an undo has brought back keeps its number.
 */
function findOwner({ space, changes }: RowLog, before: PastChange | undefined): number | null {
  const removed: { readonly row: Row | null; readonly owner: number | null }[] = [];
  let owner = changes.at(-1)?.kind === 'ADDED' ? null : 0;
  for (const [place, change] of changes.toReversed().entries()) {
    if (before !== undefined && change.transaction >= before.transaction) break;
    if (change.kind === 'REMOVED') {
      removed.push({ row: change.previous, owner });
      owner = null;
      continue;
    }
    const restored = isUndo(change)
      ? removed.findLast(({ row }) => isSameRow(space, row, change.row))
      : undefined;
    if (restored !== undefined) owner = restored.owner;
    else if (change.kind === 'ADDED') owner = place + 1;
  }
  return owner;
}
