import { isDeepStrictEqual } from 'node:util';
import { formatFailure } from '../../import-export/failure.js';
import type { Transfer } from '../../import-export/file-job.js';
import { Row } from '../../records/model/row.js';
import type { Space, SpaceField } from '../../records/model/space.js';
import type { HistoryCursor, HistoryFilter, Reach } from '../../records/query/history.js';
import type { PastChange } from '../../records/store/changes/history.js';

/* Reads the change log of a space and compares logged rows, for the commands `history`, `undo` and `erase`. */

/** The changes of one space that the options of a command select. An absent `kind` or `transaction` matches all changes. */
export interface Selection {
  readonly space: Space;
  readonly filter: HistoryFilter;
  readonly kind?: PastChange['kind'] | undefined;
  readonly transaction?: string | undefined;
}

const pageSize = 500;

/** Reads up to `limit` selected changes, the newest first. `reach` tells how far back the log goes. Rejects like `Store.history`. */
export async function readChanges(
  source: Pick<Transfer, 'nextBatch'>,
  { space, filter, kind, transaction }: Selection,
  limit = Infinity,
): Promise<{ readonly changes: readonly PastChange[]; readonly reach: Reach }> {
  function isSelected(change: PastChange): boolean {
    if (kind !== undefined && change.kind !== kind) return false;
    return transaction === undefined || change.transaction === transaction;
  }

  const changes: PastChange[] = [];
  let after: HistoryCursor | null = null;
  for (;;) {
    const store = await source.nextBatch();
    const page = await store.history(space, { filter, after, limit: pageSize });
    changes.push(...page.changes.filter(isSelected));
    after = page.next;
    if (after === null || changes.length >= limit)
      return { changes: changes.slice(0, limit), reach: page.reach };
  }
}

/** Handles a failure of `readChanges`: returns null if the space has no change log, and throws any other error again. */
export function unlessUnrecorded(error: unknown): null {
  const code = formatFailure(error).extensions?.['code'];
  if (code === 'CHANGES_NOT_RECORDED' || code === 'NOT_AVAILABLE') return null;
  throw error;
}

/** Returns the value of a field, or its default. Returns null if there is no row. */
export const valueIn = (row: Row | null, field: SpaceField): unknown => row && Row.readOrDefault(row, field);

export const changedFields = ({ fields }: Space, a: Row | null, b: Row | null): readonly SpaceField[] =>
  fields.filter((field) => !isDeepStrictEqual(valueIn(a, field), valueIn(b, field)));

/** True if two rows have equal values, ignoring the timestamps that the leader sets at each update. */
export const isSameRow = (space: Space, a: Row | null, b: Row | null): boolean =>
  changedFields(space, a, b).every(({ isUpdateTime }) => isUpdateTime);

/** True if the command `undo` has made the change. */
export const isUndo = ({ author }: PastChange): boolean => author?.operation === 'undo';
