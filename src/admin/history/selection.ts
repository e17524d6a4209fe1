import { isDeepStrictEqual } from 'node:util';
import { formatFailure } from '../../import-export/failure.js';
import type { Transfer } from '../../import-export/file-job.js';
import { Row } from '../../records/model/row.js';
import type { Space, SpaceField } from '../../records/model/space.js';
import type { HistoryCursor, HistoryFilter, Reach } from '../../records/query/history.js';
import type { PastChange } from '../../records/store/changes/history.js';

/** Changes of one space, as the options of a command select them. */
export interface Selection {
  readonly space: Space;
  readonly filter: HistoryFilter;
  readonly kind?: PastChange['kind'] | undefined;
  readonly transaction?: string | undefined;
}

const pageSize = 500;

/** Up to `limit` changes, the newest first. Rejects like `Store.history`. */
export async function readChanges(
  source: Pick<Transfer, 'nextBatch'>,
  { space, filter, kind, transaction }: Selection,
  limit = Infinity,
): Promise<{ readonly changes: readonly PastChange[]; readonly reach: Reach }> {
  const isSelected = (change: PastChange) =>
    change.kind === (kind ?? change.kind) && change.transaction === (transaction ?? change.transaction);
  const changes: PastChange[] = [];
  for (let after: HistoryCursor | null = null; ;) {
    const store = await source.nextBatch();
    const page = await store.history(space, { filter, after, limit: pageSize });
    changes.push(...page.changes.filter(isSelected));
    after = page.next;
    if (after === null || changes.length >= limit)
      return { changes: changes.slice(0, limit), reach: page.reach };
  }
}

/** For `catch`: null if a space has no log. */
export function unlessUnrecorded(error: unknown): null {
  if (['CHANGES_NOT_RECORDED', 'NOT_AVAILABLE'].includes(String(formatFailure(error).extensions?.['code'])))
    return null;
  throw error;
}

/** A missing row has null in all fields. */
export const valueIn = (row: Row | null, field: SpaceField): unknown => row && Row.readOrDefault(row, field);

export const changedFields = ({ fields }: Space, a: Row | null, b: Row | null): readonly SpaceField[] =>
  fields.filter((field) => !isDeepStrictEqual(valueIn(a, field), valueIn(b, field)));

/** Times that the leader sets do not count. */
export const isSameRow = (space: Space, a: Row | null, b: Row | null): boolean =>
  changedFields(space, a, b).every(({ isUpdateTime }) => isUpdateTime);

export const isUndo = ({ author }: PastChange): boolean => author?.operation === 'undo';
