import { useLayoutEffect, useState } from 'preact/hooks';
import type { SpaceDescription } from '../../../spaces.js';
import { onTokenChange } from '../../../token-store.js';
import { fieldValueOf, type Row, type Value } from '../../graphql/records.js';
import type { Edit, Edits } from '../../state/record-form.js';
import { inputText } from '../../state/values.js';
import { readDraft, writeDraft } from '../drafts.js';
import { type CellPlace, hasText, writeCell } from './write-cell.js';

/*
 * What was typed into cells. A text is a draft until it is stored, so it outlives its list and a reload. Cells are written
 * one after another, while the user types on.
 */

export interface CellState {
  /** The listed row, or a newer one that a write has returned. */
  readonly row: Row;
  /** Null if nothing is unsaved. */
  readonly edit: Edit | null;
  /** Why the edit was not saved; null while it is being saved. */
  readonly problem: string | null;
}

/* By cell: the row after its last write, with the values that a list can still have; the last write in the queue. */
const replies = new Map<string, { readonly row: Row; readonly outdated: readonly Value[] }>();
const pending = new Map<string, Promise<void>>();
const listeners = new Set<() => void>();
let queue = Promise.resolve();

const draftNameOf = ({ many }: SpaceDescription): string => `${many} cells`;
const editsOf = (space: SpaceDescription): Edits => readDraft(draftNameOf(space)).edits;
const keyOf = ({ space, row, field }: CellPlace): string => `${space.many} ${field.name} ${row.id}`;
const problemAt = (key: string, edit: Edit) => (pending.has(key) ? null : (edit.problem ?? 'Not saved yet.'));

function setEdit(space: SpaceDescription, key: string, edit: Edit | null): void {
  const { [key]: _replaced, ...others } = editsOf(space);
  const edits = edit === null ? others : { ...others, [key]: edit };
  writeDraft(draftNameOf(space), Object.keys(edits).length === 0 ? null : { edits });
  for (const listener of listeners) listener();
}

export function stateOf(place: CellPlace): CellState {
  const key = keyOf(place);
  const reply = replies.get(key);
  const isBehind = reply?.outdated.includes(fieldValueOf(place.row, place.field)) === true;
  // The list has caught up. If it has the former value again, that is another change.
  if (!isBehind) replies.delete(key);
  const edit = editsOf(place.space)[key] ?? null;
  return { row: isBehind ? reply.row : place.row, edit, problem: edit && problemAt(key, edit) };
}

/** The cells of a space whose texts are not stored. */
export const unsavedIn = (space: SpaceDescription) =>
  Object.entries(editsOf(space)).map(([key, edit]) => {
    const [, name = '', ...id] = key.split(' ');
    return {
      name,
      id: id.join(' '),
      ...edit,
      problem: problemAt(key, edit),
      discard: () => setEdit(space, key, null),
    };
  });

export const discardCell = (place: CellPlace): void => setEdit(place.space, keyOf(place), null);

/** The value that a text typed over `shown` replaces. A write of this cell can have ended while the user typed. */
function seenAt(place: CellPlace, shown: CellState): Value {
  const { row, edit } = stateOf(place);
  if (edit !== null) return edit.seen;
  return fieldValueOf(shown.edit === null ? shown.row : row, place.field);
}

/** Keeps a text without sending it. Returns false if the cell had it before. */
export function keepCell(place: CellPlace, text: string, shown: CellState): boolean {
  const key = keyOf(place);
  const before = shown.edit === null ? shown.row : stateOf(place).row;
  const isChange = pending.has(key) || text !== inputText(before, place.field);
  setEdit(place.space, key, isChange ? { text, seen: seenAt(place, shown) } : null);
  return isChange;
}

/** Queues the write. `shown` is the state in which the user began to type: a later change of another user is a conflict. */
export function saveCell(place: CellPlace, text: string, shown: CellState): void {
  if (keepCell(place, text, shown)) enqueue(place);
}

/** The cells that wait for the user, also those outside of `rows`. A conflict needs a decision of its own. */
export const savableIn = (space: SpaceDescription, rows: readonly Row[]) =>
  unsavedIn(space).flatMap(({ id, name, text, seen, problem, isConflict }) => {
    const field = space.fields.find((each) => each.name === name);
    if (!field?.can.update || problem === null || isConflict) return [];
    const listed = rows.find((row) => row.id === id);
    const place = { space, field, row: listed ?? { id, [name]: seen } };
    const row = listed && stateOf(place).row;
    return {
      place,
      /** True if a write has succeeded whose response was lost, as by a reload. */
      isStored: row !== undefined && fieldValueOf(row, field) !== seen && hasText(row, field, text),
      save(): void {
        setEdit(space, keyOf(place), { text, seen });
        enqueue(place);
      },
    };
  });

function enqueue(place: CellPlace): void {
  const key = keyOf(place);
  const ended = new AbortController();
  const { signal } = ended;
  // Nothing is sent in the name of the next user.
  const stopWatching = onTokenChange(() => ended.abort());
  addEventListener('beforeunload', (event) => event.preventDefault(), { signal });
  const written = queue
    .then(() => write(place, signal))
    .catch((error: unknown) => (signal.aborted ? undefined : reportError(error)))
    .finally(() => {
      if (pending.get(key) === written) pending.delete(key);
      ended.abort();
      stopWatching();
      for (const listener of listeners) listener();
    });
  queue = written;
  pending.set(key, written);
}

async function write(place: CellPlace, signal: AbortSignal): Promise<void> {
  const { space, field } = place;
  const key = keyOf(place);
  const edit = editsOf(space)[key];
  // An earlier write in the queue has taken this text, or was refused with it.
  if (edit === undefined || edit.problem !== undefined || signal.aborted) return;
  const { row, problem } = await writeCell(place, edit, signal);
  signal.throwIfAborted();
  const latest = editsOf(space)[key];
  const isLatest = latest?.text === edit.text;
  if (problem !== null && isLatest) setEdit(space, key, { ...latest, problem });
  if (row === null) return;
  const outdated = [...(replies.get(key)?.outdated ?? []), fieldValueOf(place.row, field), edit.seen];
  const seen = fieldValueOf(row, field);
  replies.set(key, { row, outdated: outdated.filter((value) => value !== seen) });
  // A text that was typed meanwhile must not overwrite a conflict that the user has not seen.
  if (latest === undefined || (problem !== null && !isLatest)) return;
  if (problem === null) setEdit(space, key, isLatest ? null : { ...latest, seen });
  else setEdit(space, key, { ...latest, seen, problem, isConflict: true });
}

/** Renders again when a cell changes its state. Rows that were read again, with another `rowsKey`, are newer than all replies. */
export function useCellEdits(rowsKey?: string): void {
  const [, setChanges] = useState(0);
  useLayoutEffect(() => {
    const listener = () => setChanges((before) => before + 1);
    listeners.add(listener);
    if (replies.size > 0) listener();
    if (rowsKey !== undefined) replies.clear();
    return () => void listeners.delete(listener);
  }, [rowsKey]);
}
