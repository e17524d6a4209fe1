import { OperatorError } from '../../base/errors.js';
import type { Transfer } from '../../import-export/file-job.js';
import type { Row } from '../../records/model/row.js';
import { declaredOf, type Space } from '../../records/model/space.js';
import type { PastChange } from '../../records/store/changes/history.js';
import { findConfusions, type Confusion, type RowLog } from './reused-ids.js';
import { isSameRow, isUndo, readChanges, unlessUnrecorded, type Selection } from './selection.js';

/** Takes one row from what `last` has left back to what `first` has found. */
export interface Reversal {
  readonly space: Space;
  readonly first: PastChange;
  readonly last: PastChange;
}

/** A row whose selected change stays, because of a `later` one. */
export interface Overtaken {
  readonly space: Space;
  readonly later: PastChange;
}

export interface UndoPlan {
  /** The newest first. */
  readonly selected: readonly PastChange[];
  readonly reversals: readonly Reversal[];
  readonly overtaken: readonly Overtaken[];
  /** The rows that stay because an id was reused. */
  readonly confusions: ReadonlyMap<RowLog, Confusion>;
  /** Spaces whose logs begin after a selected transaction. */
  readonly unknown: readonly Space[];
}

export const backupAdvice = 'take the rows from a backup: docs/backup.md#rows-from-a-backup';
/** Of one space, in memory: five times a log of the default size. */
const maxChanges = 1_000_000;

/** Changes nothing. Rejects with OperatorError if the log lacks a part, and like `readChanges`. */
export async function planUndo(source: Transfer, selection: Selection): Promise<UndoPlan> {
  const { changes, reach } = await readAll(source, selection);
  if (!reach.isWhole && (selection.filter.since ?? reach.at) <= reach.at)
    throw expired(selection.space, reach.at);
  // Otherwise a repetition would undo the first run.
  const takesUndo = selection.transaction !== undefined || selection.filter.operation !== undefined;
  const selected = changes.filter((change) => takesUndo || !isUndo(change));
  const [since, transactions] = [
    selected.at(-1)?.at,
    new Set(selected.map(({ transaction }) => transaction)),
  ];
  const overtaken: Overtaken[] = [];
  const unknown: Space[] = [];
  if (since === undefined) return { selected, reversals: [], overtaken, confusions: new Map(), unknown };
  const decided = new Map<RowLog, Reversal | undefined>();
  for (const space of declaredOf(source.context.spaces)) {
    const log = await readAll(source, { space, filter: { since } }).catch(unlessUnrecorded);
    if (log === null) continue;
    if (!log.reach.isWhole && log.reach.at >= since) {
      if (selected.some(({ at }) => at.getTime() === log.reach.at.getTime()))
        throw expired(space, log.reach.at);
      unknown.push(space);
    }
    for (const [id, ofRow] of byRow(log.changes)) {
      const { reversal, later } = decideRow(space, ofRow, transactions);
      decided.set({ space, id, changes: ofRow, undoneFrom: reversal?.first }, reversal);
      if (later !== undefined) overtaken.push({ space, later });
    }
  }
  const confusions = findConfusions([...decided.keys()]);
  for (const staying of confusions.keys()) decided.delete(staying);
  const reversals = [...decided.values()].filter((reversal) => reversal !== undefined);
  return { selected, reversals: reversals.toSorted(newestFirst), overtaken, confusions, unknown };
}

/** `changes` are those of one row, the newest first. Undoes those of `transactions`, back to the first `later` change of another. */
export function decideRow(
  space: Space,
  changes: readonly PastChange[],
  transactions: ReadonlySet<string>,
): { readonly reversal?: Reversal | undefined; readonly later?: PastChange | undefined } {
  const isSame = (a: Row | null, b: Row | null) => isSameRow(space, a, b);
  const [newest, own] = [changes[0], changes.filter(({ transaction }) => transactions.has(transaction))];
  if (newest === undefined || own.length === 0 || isSame(newest.row, own.at(-1)?.previous ?? null)) return {};
  let [reversal, state, later]: [Reversal | undefined, Row | null, PastChange | undefined] = [
    undefined,
    newest.row,
    undefined,
  ];
  // An undo hides the changes below it, down to the one that has left the same row.
  let isUndone = false;
  for (const change of changes.slice(0, changes.findLastIndex((each) => each === own.at(-1)) + 1)) {
    const isOwn = transactions.has(change.transaction);
    later = isOwn ? later : change;
    if (isUndone && !isSame(change.row, state)) continue;
    if (!isOwn && !isUndo(change)) return { reversal, later };
    isUndone = !isOwn;
    if (isUndone) continue;
    state = change.previous;
    reversal = isSame(state, newest.row) ? undefined : { space, first: change, last: newest };
  }
  return { reversal };
}

function byRow(changes: readonly PastChange[]): ReadonlyMap<string, readonly PastChange[]> {
  const rows = new Map<string, PastChange[]>();
  for (const change of changes) {
    if (!rows.has(change.id)) rows.set(change.id, []);
    rows.get(change.id)?.push(change);
  }
  return rows;
}

/** Keeps the rows of a transaction together: its id begins with its time. */
const newestFirst = ({ first: a }: Reversal, { first: b }: Reversal): number =>
  Number(a.transaction < b.transaction) - Number(a.transaction > b.transaction);

async function readAll(source: Transfer, selection: Selection) {
  const log = await readChanges(source, selection, maxChanges + 1);
  if (log.changes.length <= maxChanges) return log;
  throw new OperatorError(`${selection.space.name} has more than ${maxChanges} changes since then`, [
    backupAdvice,
  ]);
}

const expired = ({ name }: Space, at: Date): OperatorError =>
  new OperatorError(`Nothing was undone: the log of ${name} has only the changes after ${at.toISOString()}`, [
    `give a later --since, or ${backupAdvice}`,
  ]);
