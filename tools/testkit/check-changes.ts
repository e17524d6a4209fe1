import { isDeepStrictEqual } from 'node:util';
import { decodeList } from '../../src/records/query/cursor.js';

/** A row as a client has selected it. Lists and events must select the same fields. */
export interface SelectedRow {
  readonly id: string;
  readonly [field: string]: unknown;
}

/** An event of a subscription to changes. */
export interface Change {
  readonly cursor: string;
  readonly kind: 'ADDED' | 'UPDATED' | 'REMOVED';
  readonly id: string;
  readonly row: SelectedRow | null;
  readonly previous: SelectedRow | null;
}

export interface List {
  readonly rows: readonly SelectedRow[];
  /** The `changesCursor` of the first page. */
  readonly cursor: string;
  /** False for several pages: they can have changes from after the cursor. */
  readonly isSnapshot: boolean;
}

/** Writes that have each given `field` a unique value, in a row that the subscriber sees. */
interface Writes {
  readonly field: string;
  readonly acknowledged: readonly unknown[];
  /** Certainly not applied. */
  readonly rejected: readonly unknown[];
}

export interface ChangeHistory {
  readonly list: List;
  readonly changes: readonly Change[];
  /** The same list after the last write. */
  readonly finalRows: readonly SelectedRow[];
  readonly writes?: Writes | undefined;
  /** The filter of the subscriber. */
  readonly matches?: ((row: SelectedRow) => boolean) | undefined;
}

/**
 * Returns the violations of order, uniqueness and completeness in what one subscriber has received. The numbers in cursors have
 * gaps, so a missing event shows in the next `previous` of its row, in the final rows, or in the acknowledged writes.
 */
export function checkChanges(history: ChangeHistory): readonly string[] {
  return [...checkOrder(history), ...checkChangesByRow(history)];
}

/** For a sharded space, where only the changes of one row have an order. */
export function checkChangesByRow(history: ChangeHistory): readonly string[] {
  return [checkShapes, checkReplay, checkWrites].flatMap((check) => [...check(history)]);
}

export const numberOf = (cursor: string): number => Number([decodeList(cursor)[1]].flat()[0]);
const show = (value: unknown): string => JSON.stringify(value ?? null).slice(0, 200);
const nameOf = ({ cursor, kind, id }: Change): string => `change ${numberOf(cursor)} (${kind} ${id})`;

function* checkOrder({ list, changes }: ChangeHistory): Iterable<string> {
  for (const [index, change] of changes.entries()) {
    const last = numberOf((changes[index - 1] ?? list).cursor);
    if (!(numberOf(change.cursor) > last)) yield `${nameOf(change)} came after ${last}`;
  }
}

function* checkShapes({ changes, matches = () => true }: ChangeHistory): Iterable<string> {
  for (const change of changes) {
    const { kind, id, previous, row } = change;
    const rows = [previous, row].filter((each) => each !== null);
    const fitsKind = (previous === null) === (kind === 'ADDED') && (row === null) === (kind === 'REMOVED');
    if (!fitsKind || rows.some((each) => each.id !== id))
      yield `${nameOf(change)} has the rows ${show(rows)}`;
    if (!rows.every(matches)) yield `${nameOf(change)} is outside the filter`;
  }
}

function* checkReplay({ list, changes, finalRows }: ChangeHistory): Iterable<string> {
  const copy = new Map<string, SelectedRow | null>(list.rows.map((row) => [row.id, row]));
  const changed = new Set<string>();
  for (const change of changes) {
    const { id, previous, row } = change;
    if ((list.isSnapshot || changed.has(id)) && !isDeepStrictEqual(previous, copy.get(id) ?? null)) {
      yield `${nameOf(change)} has the previous row ${show(previous)}, not ${show(copy.get(id))}`;
    }
    copy.set(id, row);
    changed.add(id);
  }
  const stored = new Map(finalRows.map((row) => [row.id, row]));
  for (const id of new Set([...copy.keys(), ...stored.keys()])) {
    if (!isDeepStrictEqual(copy.get(id) ?? null, stored.get(id) ?? null)) {
      yield `row ${id} ends as ${show(copy.get(id))}, but the database has ${show(stored.get(id))}`;
    }
  }
}

function* checkWrites({ changes, writes }: ChangeHistory): Iterable<string> {
  if (writes === undefined) return;
  const { field, acknowledged, rejected } = writes;
  const counts = new Map<unknown, number>();
  for (const { previous, row } of changes) {
    if (row === null || row[field] === previous?.[field]) continue;
    counts.set(row[field], (counts.get(row[field]) ?? 0) + 1);
  }
  for (const value of acknowledged) {
    const count = counts.get(value) ?? 0;
    if (count !== 1) yield `the acknowledged write ${show(value)} has ${count} events`;
  }
  for (const value of rejected) if (counts.has(value)) yield `the rejected write ${show(value)} has an event`;
}
