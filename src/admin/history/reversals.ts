import { isDeepStrictEqual } from 'node:util';
import { getRowClass, Row } from '../../records/model/row.js';
import { listSpaceUniqueKeys, type Space, type SpaceField } from '../../records/model/space.js';
import type { VisiblePastChange } from '../../records/store/changes/history.js';
import { isSameRow, readLoggedValue } from './selection.js';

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

/** A row without its undone changes, in terms of the log, from which the leader takes the values. */
export interface FormerVersion {
  /** The oldest change that is undone. */
  readonly first: VisiblePastChange;
  /** For each field that gets a former value, the change whose `previous` has that value. */
  readonly sources: ReadonlyMap<SpaceField, VisiblePastChange>;
}

/** The undo of one row: it goes from `current` to `wanted`. */
export interface Reversal extends FormerVersion {
  readonly space: Space;
  /** The newest change of the row when the undo was planned. */
  readonly last: VisiblePastChange;
  /** What an earlier commit of this undo has written. Null if the row is still `last.row`. */
  readonly applied: FormerVersion | null;
  /** Null if the row does not exist. */
  readonly current: Row | null;
  /** Null if the undo removes the row. */
  readonly wanted: Row | null;
  /** The newest undone change of a unique key. If that has ended a swap, its `previous` has the interim value of the swap. */
  readonly lastOfKey: VisiblePastChange;
}

export function haveSameValue(field: SpaceField, a: Row | null, b: Row | null): boolean {
  if (a === null || b === null) return a === b;
  return isDeepStrictEqual(readLoggedValue(a, field), readLoggedValue(b, field));
}

export const changesField = ({ previous, row }: VisiblePastChange, field: SpaceField): boolean =>
  !haveSameValue(field, previous, row);

/** True if each field already has the value from before its selected changes, by whatever changes. */
export const hasFormerValues = ({ changes }: RowChanges, histories: FieldHistories): boolean =>
  [...histories].every(([field, history]) =>
    haveSameValue(field, changes[0]?.row ?? null, history.at(-1)?.previous ?? null),
  );

/** For each change of a row that is undone, the newest first: the fields in which it is still in effect. */
export type UndoneChanges = ReadonlyMap<VisiblePastChange, readonly SpaceField[]>;

/**
 * The `undone` changes must be the newest of their fields, apart from those that `earlier` and its predecessors have taken back. Returns
 * null if the row stays as it is.
 */
export function buildReversal(
  { space, changes }: RowChanges,
  undone: UndoneChanges,
  earlier: Reversal | undefined,
): Reversal | null {
  const undoneChanges = [...undone.keys()];
  const [last] = changes;
  const first = undoneChanges.at(-1);
  if (last === undefined || first === undefined) return null;

  const oldestChanges = new Map<SpaceField, VisiblePastChange>();
  for (const [change, fields] of undone) for (const field of fields) oldestChanges.set(field, change);
  const current = earlier === undefined ? last.row : earlier.wanted;
  const sources = new Map(earlier?.sources);
  for (const [field, source] of oldestChanges) {
    if (!haveSameValue(field, source.previous, current)) sources.set(field, source);
  }
  const wanted = first.previous && mergeValues(space, last.row ?? first.previous, sources);
  if (isSameRow(space, wanted, current)) return null;

  const keyFields = [
    ...listSpaceUniqueKeys(space).flat(),
    ...space.conditionalKeys.flatMap(({ fields, comparedFields }) => [...fields, ...comparedFields]),
  ];
  const lastOfKey = undoneChanges.find((change) => keyFields.some((field) => changesField(change, field)));
  const applied = earlier === undefined ? null : { first: earlier.first, sources: earlier.sources };
  return { space, first, last, applied, current, wanted, sources, lastOfKey: lastOfKey ?? first };
}

function mergeValues(space: Space, base: Row, sources: Reversal['sources']): Row {
  const SpaceRow = getRowClass(space);
  return new SpaceRow(space.fields.map((field) => Row.raw(sources.get(field)?.previous ?? base, field)));
}
