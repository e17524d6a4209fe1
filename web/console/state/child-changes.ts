import { camelCaseToWords, isSerialId, type SpaceDescription } from '../../spaces.js';
import { type ApiRow, getCellValue } from '../graphql/records.js';
import type { ChildList } from '../graphql/row-queries.js';
import { rebaseEdits } from './record-dialog.js';
import type { Edits } from './record-form.js';
import { formatFieldTitle, formatValue } from './values.js';
import { planPutBack } from './versions.js';

/* The unsaved changes of stored children, such as the lines of an order, in the form of their parent. */

export interface ChildChange {
  /** The child as the user saw it. A removal expects these values. */
  readonly row: ApiRow;
  /** The edits stay while the child is marked as removed, so that taking the removal back loses nothing. */
  readonly edits: Edits;
  readonly isRemoved: boolean;
  /** Set if saving changes the reference of the row: `in` to the parent of the form, `out` to null. Never set for a removal. */
  readonly move?: 'in' | 'out' | undefined;
  /** Says what another user has changed in the child. Set after a conflict. */
  readonly conflict?: string;
}

/** The changes by the name of their list. A list that has an entry, even an empty one, is open in the form. */
export type ChildChanges = Readonly<Record<string, readonly ChildChange[]>>;

/** The stored children of one list. */
export interface LoadedChildren {
  readonly rows: readonly ApiRow[];
  /** False if the list has more children than a form loads. */
  readonly isComplete: boolean;
  /** The changed rows that exist, but are not among `rows`. */
  readonly outsideRows?: readonly ApiRow[];
}

const isChanged = ({ isRemoved, move, edits }: ChildChange): boolean =>
  isRemoved || move !== undefined || Object.keys(edits).length > 0;

/** Returns the changes of a list with the new state of one child. A child that is as it was stored has no entry. */
export function withChildChange(changes: readonly ChildChange[], next: ChildChange): readonly ChildChange[] {
  const others = changes.filter(({ row }) => row.id !== next.row.id);
  return isChanged(next) ? [...others, next] : others;
}

/** True for the edits of a new child that replaces a stored child which another user has removed. */
export const isReadded = (edits: Edits): boolean =>
  Object.values(edits).some(({ formerValue }) => formerValue !== undefined);

/** Returns the names of the edited fields that another user has changed. `rebased` is the result of `rebaseEdits` for `edits`. */
export const listConflictingNames = (edits: Edits, rebased: Edits): readonly string[] =>
  Object.keys(rebased).filter((name) => rebased[name]?.seen !== edits[name]?.seen);

/** Returns the changes that overwrite nothing of another user. */
export const dropConflictingChanges = (changes: ChildChanges): ChildChanges =>
  filterLists(changes, ({ conflict }) => conflict === undefined);

/** Returns the new children that the user has added. */
export const dropReaddedChildren = (children: Lists<Edits>): Lists<Edits> =>
  filterLists(children, (edits) => !isReadded(edits));

type Lists<Item> = Readonly<Record<string, readonly Item[]>>;

function filterLists<Item>(lists: Lists<Item>, isKept: (item: Item) => boolean): Lists<Item> {
  return Object.fromEntries(Object.entries(lists).map(([name, items]) => [name, items.filter(isKept)]));
}

interface Selection {
  readonly rows: readonly ApiRow[];
  readonly changes: readonly ChildChange[];
  /** The words that a child must have in its values. */
  readonly search: string;
  readonly limit: number;
}

/** Returns the first `limit` children that match the search, and all changed children: saving must write nothing that is out of sight. */
export function selectShownChildren(space: SpaceDescription, { rows, changes, search, limit }: Selection) {
  const words = search.toLowerCase().match(/\S+/g) ?? [];
  const hasAllWords = (row: ApiRow) => {
    const text = [row.id, ...space.fields.map((field) => formatValue(row, field))].join(' ').toLowerCase();
    return words.every((word) => text.includes(word));
  };
  const matches = words.length === 0 ? rows : rows.filter(hasAllWords);
  const firstMatches = new Set(matches.slice(0, limit));

  const changesById = new Map(changes.map((change) => [change.row.id, change]));
  const loaded = rows
    .filter((row) => firstMatches.has(row) || changesById.has(row.id))
    .map((row): ChildChange => changesById.get(row.id) ?? { row, edits: {}, isRemoved: false });
  const notLoaded = changes.filter((change) => !loaded.includes(change));

  const hiddenMatches = matches.slice(limit).filter(({ id }) => !changesById.has(id));
  return { shown: [...loaded, ...notLoaded], hiddenCount: hiddenMatches.length };
}

/**
 * Bases the changes of a list on its current children, after a conflict. An edited child that is gone becomes a new child with the typed
 * texts (`readded`). If the user may not add children, its change stays, and is refused until the user takes it back.
 */
export function rebaseChildChanges(
  { space, can, reference }: ChildList,
  changes: readonly ChildChange[],
  current: LoadedChildren,
): { readonly changes: readonly ChildChange[]; readonly readded: readonly Edits[] } {
  const rebased: ChildChange[] = [];
  const readded: Edits[] = [];
  for (const change of changes) {
    const row = current.rows.find(({ id }) => id === change.row.id);
    const outsideRow = current.outsideRows?.find(({ id }) => id === change.row.id);
    const isOutAlready = change.move === 'out' && row === undefined && current.isComplete;
    if (isOutAlready && Object.keys(change.edits).length === 0) continue;

    if (change.move === 'in' && outsideRow !== undefined) {
      const spaceWithReference = { ...space, fields: [...space.fields, reference] };
      rebased.push(rebaseChange(spaceWithReference, change, outsideRow));
    } else if (row !== undefined) {
      // Another user may have put the same row in.
      const move = change.move === 'in' ? undefined : change.move;
      rebased.push(rebaseChange(space, { ...change, move }, row));
    } else if (outsideRow !== undefined) {
      rebased.push({ ...change, conflict: `This ${camelCaseToWords(space.one)} was moved elsewhere.` });
    } else if (!current.isComplete || change.move !== undefined || (!change.isRemoved && !can.add)) {
      rebased.push({ ...change, conflict: `This ${camelCaseToWords(space.one)} was not found.` });
    } else if (!change.isRemoved) {
      // A child that the user can no longer see may still have its generated id.
      const fields = space.fields.filter((field) => !isSerialId(field));
      const { edits } = planPutBack({ ...space, fields }, { version: change.row, current: null });
      readded.push({ ...edits, ...change.edits });
    }
  }
  return { changes: rebased.filter(isChanged), readded };
}

function rebaseChange(space: SpaceDescription, change: ChildChange, row: ApiRow): ChildChange {
  const newValues = space.fields
    .filter((field) => getCellValue(row, field) !== getCellValue(change.row, field))
    .map((field) => `${formatFieldTitle(field)}: ${formatValue(row, field)}.`);
  if (newValues.length === 0) return change;

  const edits = rebaseEdits(space, { row, edits: change.edits });
  return { ...change, row, edits, conflict: `Changed in the meantime. ${newValues.join(' ')}` };
}
