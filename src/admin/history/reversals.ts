import { isDeepStrictEqual } from 'node:util';
import { getRowClass, Row } from '../../records/model/row.js';
import { listSpaceUniqueKeys, type Space, type SpaceField } from '../../records/model/space.js';
import type { VisiblePastChange } from '../../records/store/changes/history.js';
import { isSameRow, isUndo, readLoggedValue } from './selection.js';

/*
 * Works out the undo of one row, field by field, so that a later change of another field is kept. A logged change has the row before
 * it (`previous`) and after it (`row`). Adding or removing a row changes all its fields.
 */

/** The logged changes of one id, the newest first. */
export interface RowChanges {
  readonly space: Space;
  readonly id: string;
  readonly changes: readonly VisiblePastChange[];
}

/** For each field that a selected transaction has changed, the changes that are still in effect, the newest first. */
export type FieldHistories = ReadonlyMap<SpaceField, readonly VisiblePastChange[]>;

/** The undo of one row: it goes from its current values, `last.row`, to `wanted`. */
export interface Reversal {
  readonly space: Space;
  /** The oldest change that is undone. */
  readonly first: VisiblePastChange;
  /** The newest change of the row. */
  readonly last: VisiblePastChange;
  /** Null if the undo removes the row. */
  readonly wanted: Row | null;
  /** For each field that gets a former value, the change whose `previous` has that value. */
  readonly sources: ReadonlyMap<SpaceField, VisiblePastChange>;
  /** The newest undone change of a unique key. If that has ended a swap, its `previous` has the interim value of the swap. */
  readonly lastOfKey: VisiblePastChange;
}

function haveSameValue(field: SpaceField, a: Row | null, b: Row | null): boolean {
  if (a === null || b === null) return a === b;
  return isDeepStrictEqual(readLoggedValue(a, field), readLoggedValue(b, field));
}

const changesField = ({ previous, row }: VisiblePastChange, field: SpaceField): boolean =>
  !haveSameValue(field, previous, row);

/** An earlier undo and the changes that it has taken back cancel out, and are left out. */
function listChangesInEffect(
  field: SpaceField,
  changes: readonly VisiblePastChange[],
  isSelected: (change: VisiblePastChange) => boolean,
): readonly VisiblePastChange[] {
  const inEffect: VisiblePastChange[] = [];
  let laterUndo: VisiblePastChange | null = null;
  for (const change of changes) {
    if (!changesField(change, field)) continue;
    // An undo has taken back all changes since the one that had written its value.
    if (laterUndo !== null && !haveSameValue(field, change.row, laterUndo.row)) continue;

    laterUndo = isUndo(change) && !isSelected(change) ? change : null;
    if (laterUndo === null) inEffect.push(change);
  }
  return inEffect.slice(0, inEffect.findLastIndex(isSelected) + 1);
}

/** Each history ends with a change of `transactions`. A row that they have added, and that is gone again, has no history. */
export function listFieldHistories(
  { space, changes }: RowChanges,
  transactions: ReadonlySet<string>,
): FieldHistories {
  const isSelected = (change: VisiblePastChange) => transactions.has(change.transaction);
  const histories = new Map<SpaceField, readonly VisiblePastChange[]>();
  const oldest = changes.findLast(isSelected);
  if (oldest === undefined || (oldest.previous === null && changes[0]?.row === null)) return histories;

  for (const field of space.fields.filter(({ isSetOnUpdate }) => !isSetOnUpdate)) {
    const history = listChangesInEffect(field, changes, isSelected);
    if (history.length > 0) histories.set(field, history);
  }
  return histories;
}

/** True if each field already has the value from before its selected changes, by whatever changes. */
export const hasFormerValues = ({ changes }: RowChanges, histories: FieldHistories): boolean =>
  [...histories].every(([field, history]) =>
    haveSameValue(field, changes[0]?.row ?? null, history.at(-1)?.previous ?? null),
  );

/** The `undone` changes must be the newest of their fields. Returns null if the row stays as it is. */
export function buildReversal(
  { space, changes }: RowChanges,
  histories: FieldHistories,
  undone: ReadonlySet<VisiblePastChange>,
): Reversal | null {
  const undoneChanges = changes.filter((change) => undone.has(change));
  const [last] = changes;
  const first = undoneChanges.at(-1);
  if (last === undefined || first === undefined) return null;

  const sources = new Map<SpaceField, VisiblePastChange>();
  for (const [field, history] of histories) {
    const source = history.findLast((change) => undone.has(change));
    if (source !== undefined && !haveSameValue(field, source.previous, last.row)) sources.set(field, source);
  }
  const wanted = first.previous && mergeValues(space, last.row ?? first.previous, sources);
  if (isSameRow(space, wanted, last.row)) return null;

  const keyFields = [
    ...listSpaceUniqueKeys(space).flat(),
    ...space.conditionalKeys.flatMap(({ fields, comparedFields }) => [...fields, ...comparedFields]),
  ];
  const lastOfKey = undoneChanges.find((change) => keyFields.some((field) => changesField(change, field)));
  return { space, first, last, wanted, sources, lastOfKey: lastOfKey ?? first };
}

function mergeValues(space: Space, base: Row, sources: Reversal['sources']): Row {
  const SpaceRow = getRowClass(space);
  return new SpaceRow(space.fields.map((field) => Row.raw(sources.get(field)?.previous ?? base, field)));
}
