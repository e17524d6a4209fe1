import { toCanonicalIdKey, type Id } from '../../model/ids.js';
import { readRowId, type Row } from '../../model/row.js';
import type { Space, SpaceField } from '../../model/space.js';
import type { ChangeLogEntry } from '../../protocol/changes.js';
import type { RowFilter } from '../../query/filter.js';
import type { StoredValue } from '../../values/stored-value.js';
import { readJoinValue, testRow, type RowTestScope } from '../row-tests.js';

/* The versions that some changes have given to related rows, and what these versions matched. */

/** A change in the log of a related space. `previous` is null for an addition, and `row` for a removal. */
export type RelatedChange = Pick<ChangeLogEntry, 'previous' | 'row' | 'at' | 'transactionNumber'> & {
  readonly space: Space;
};

/** Which versions of a changed row must match: the one before its first change, any of them, or every one. */
export type CountedVersions = 'original' | 'any' | 'every';

const negations = { original: 'original', any: 'every', every: 'any' } as const;

/** A `not` has been true at some time unless its condition has been true all the time, and the other way around. */
export const negateVersions = (versions: CountedVersions): CountedVersions => negations[versions];

interface ChangedRow {
  readonly id: Id;
  /** The row before and after each change, oldest first. Null where the row did not exist. */
  readonly history: (Row | null)[];
}

export interface PastRows {
  readonly space: Space;
  readonly changedRows: readonly ChangedRow[];
  readonly versions: CountedVersions;
}

/** Returns each changed row once. All changes must belong to `space`. */
export function listChangedRows(space: Space, changes: readonly RelatedChange[]): readonly ChangedRow[] {
  const rowsById = new Map<string | number, ChangedRow>();
  for (const { previous, row } of changes) {
    const version = previous ?? row;
    if (version === null) continue;
    const id = readRowId(space, version);
    const key = toCanonicalIdKey(space, id);
    const changedRow = rowsById.getOrInsertComputed(key, () => ({ id, history: [] }));
    changedRow.history.push(previous, row);
  }
  return [...rowsById.values()];
}

/** Resolves to the values by which the counted versions of a changed row were joined, and matched a filter. Rejects like a read. */
export async function findMatchingJoinValues(
  { space, changedRows, versions }: PastRows,
  { filter, joinField }: { readonly filter: RowFilter; readonly joinField: SpaceField },
  scope: RowTestScope,
): Promise<ReadonlySet<StoredValue>> {
  const readValueIfMatching = async (row: Row | null): Promise<StoredValue> => {
    const matches = row !== null && (await testRow(space, filter, row, scope));
    return matches ? readJoinValue(row, joinField) : null;
  };

  const findValues = async ({ history }: ChangedRow): Promise<readonly StoredValue[]> => {
    const counted = versions === 'original' ? history.slice(0, 1) : history;
    const values = new Set(await Promise.all(counted.map(readValueIfMatching)));
    const isInterrupted = versions === 'every' && values.size > 1;
    return isInterrupted ? [] : [...values];
  };

  const values = await Promise.all(changedRows.map(findValues));
  return new Set(values.flat().filter((value) => value !== null));
}

/** Returns, for each transaction among the changes, the changes of that transaction and of all later ones. The longest list is first. */
export function listChangesSinceEachTransaction(
  changes: readonly RelatedChange[],
): readonly (readonly RelatedChange[])[] {
  const sorted = changes.toSorted(compareCommitOrder);
  const firstChanges = sorted.filter((change, index) => {
    const preceding = sorted[index - 1];
    return preceding === undefined || compareCommitOrder(preceding, change) < 0;
  });
  return firstChanges.map((first) => changes.filter((change) => compareCommitOrder(change, first) >= 0));
}

/** The logs of different spaces have only the time and the number of a transaction in common. */
const compareCommitOrder = (a: RelatedChange, b: RelatedChange): number =>
  a.at - b.at || (a.transactionNumber ?? 0) - (b.transactionNumber ?? 0);
