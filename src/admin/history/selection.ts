import { isDeepStrictEqual } from 'node:util';
import { formatFailure } from '../../import-export/failure.js';
import { formatId } from '../../records/model/ids.js';
import { readFormerValue } from '../../records/model/logged-values.js';
import { fitsDeclaredType, Row } from '../../records/model/row.js';
import type { Space, SpaceField } from '../../records/model/space.js';
import type { HistoryCursor, HistoryFilter } from '../../records/query/history.js';
import type { ChainLink, HistoryPage, VisiblePastChange } from '../../records/store/changes/history.js';
import type { Store } from '../../records/store/store.js';

/* Reads the change log of a space and compares logged rows, for the commands `history`, `undo` and `erase`. */

/** The changes of one space that the options of a command select. An absent `kind` or `transaction` matches all changes. */
export interface ChangeSelection {
  readonly space: Space;
  readonly filter: HistoryFilter;
  readonly kind?: VisiblePastChange['kind'] | undefined;
  readonly transaction?: string | undefined;
}

export interface HistorySource {
  /** Provides a store with a fresh deadline for each page. */
  beginBatch(): Promise<Pick<Store, 'history'>>;
}

const pageSize = 500;

/**
 * Reads up to `limit` selected changes, the newest first. `reach` tells how far back the log goes. Rejects like `Store.history`.
 */
export async function readChanges(
  source: HistorySource,
  { space, filter, kind, transaction }: ChangeSelection,
  limit = Infinity,
): Promise<Omit<HistoryPage, 'next'>> {
  function isSelected(change: VisiblePastChange): boolean {
    if (kind !== undefined && change.kind !== kind) return false;
    return transaction === undefined || change.transaction === transaction;
  }

  const changes: VisiblePastChange[] = [];
  const chainLinks: ChainLink[] = [];
  let after: HistoryCursor | null = null;
  for (;;) {
    const store = await source.beginBatch();
    const page = await store.history(space, { filter, after, limit: pageSize });
    changes.push(...page.changes.filter(isSelected));
    chainLinks.push(...page.chainLinks);
    after = page.next;
    if (after === null || changes.length >= limit)
      return { changes: changes.slice(0, limit), reach: page.reach, chainLinks };
  }
}

/** Handles a failure of `readChanges`: returns null if the space has no change log, and throws any other error again. */
export function ignoreMissingLog(error: unknown): null {
  const code = formatFailure(error).extensions?.['code'];
  if (code === 'CHANGES_NOT_RECORDED' || code === 'NOT_AVAILABLE') return null;
  throw error;
}

/** Returns the value of a field, or its default. Returns null if there is no row. */
export const readLoggedValue = (row: Row | null, field: SpaceField): unknown =>
  row && readFormerValue(row, field);

export const listChangedFields = ({ fields }: Space, a: Row | null, b: Row | null): readonly SpaceField[] =>
  fields.filter((field) => !isDeepStrictEqual(readLoggedValue(a, field), readLoggedValue(b, field)));

/** True if two rows have equal values, ignoring the fields that the leader sets at each update. */
export const isSameRow = (space: Space, a: Row | null, b: Row | null): boolean =>
  listChangedFields(space, a, b).every(({ isSetOnUpdate }) => isSetOnUpdate);

/** Returns the rows that a row refers to, each as `SPACE ID`. */
export function listReferencedRows({ fields }: Space, row: Row | null): readonly string[] {
  return fields.flatMap((field) => {
    if (row === null || field.references === null) return [];
    // Another program can have stored a value that is no id.
    const id = fitsDeclaredType(Row.readOrDefault(row, field), field) ? Row.idPart(row, field) : null;
    return id === null ? [] : [`${field.references} ${formatId(id)}`];
  });
}

/** True if the command `undo` has made the change. */
export const isUndo = ({ author }: VisiblePastChange): boolean => author?.operation === 'undo';

/** Orders the ids of transactions by time, the oldest first. An id is a time and a number, and a number with more digits is larger. */
export function compareTransactions(a: string, b: string): number {
  if (a === b) return 0;
  const timeLength = a.indexOf('-');
  const haveSameTime = timeLength > 0 && b.startsWith(a.slice(0, timeLength + 1));
  if (haveSameTime && a.length !== b.length) return a.length - b.length;
  return a < b ? -1 : 1;
}
