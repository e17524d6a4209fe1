import type { ListPage, ApiRow } from '../graphql/records.js';

/* Compares two reads of one page of a list, and marks the rows that differ, so that the table can highlight them for a few seconds. */

/** How a row differs from the previous read. `new` and `gone` also cover a row that enters or leaves the filter, or moves between pages. */
export type Mark = 'new' | 'changed' | 'gone';

export interface MarkedRow {
  readonly row: ApiRow;
  /** Missing if the row is not highlighted. */
  readonly mark?: Mark;
  /** The time at which the mark expires. */
  readonly markedUntil?: number;
}

const markDurationMs = 4_000;
/** Rows that are gone keep their place while they are marked. This limit keeps a busy list from growing. */
const maxGoneRows = 10;

interface PageUpdate {
  readonly before: ListPage;
  readonly after: ListPage;
  /** True if the page ends at a cursor. Rows then shift in and out at its start, instead of its end. */
  readonly isBackward: boolean;
  readonly now: number;
}

const withMark = (row: ApiRow, mark: Mark, now: number): MarkedRow => ({
  row,
  mark,
  markedUntil: now + markDurationMs,
});

const markAsGone = (previous: MarkedRow, now: number): MarkedRow =>
  previous.mark === 'gone' ? previous : withMark(previous.row, 'gone', now);

/** Returns `previous` itself if the row is unchanged, so that its mark keeps its time. */
function markDifference(row: ApiRow, previous: MarkedRow, now: number): MarkedRow {
  if (previous.mark === 'gone') return withMark(row, 'new', now);
  const isUnchanged = JSON.stringify(previous.row) === JSON.stringify(row);
  return isUnchanged ? previous : withMark(row, 'changed', now);
}

/**
 * Returns the rows to display after the page was read again: the rows of `update.after`, with their marks. Displayed rows that the page
 * no longer has stay in between, marked as `gone`.
 */
export function markRows(displayedRows: readonly MarkedRow[], update: PageUpdate): readonly MarkedRow[] {
  const shiftedIds = findShiftedIds(update);

  const rows = update.after.nodes.map((row) => {
    const previous = displayedRows.find((entry) => entry.row.id === row.id && entry.mark !== 'gone');
    if (previous === undefined) return shiftedIds.has(row.id) ? { row } : withMark(row, 'new', update.now);
    return markDifference(row, previous, update.now);
  });

  // Inserts each row that is gone below the row that was displayed above it.
  const maxLength = rows.length + maxGoneRows;
  let insertAt = 0;
  for (const previous of displayedRows) {
    const currentIndex = rows.findIndex(({ row }) => row.id === previous.row.id);
    if (currentIndex >= 0) {
      insertAt = currentIndex + 1;
    } else if (!shiftedIds.has(previous.row.id) && rows.length < maxLength) {
      rows.splice(insertAt, 0, markAsGone(previous, update.now));
      insertAt += 1;
    }
  }
  return rows;
}

/**
 * Returns the ids of the rows that have only shifted, and so get no mark. On a full page, an insertion pushes the last row out to the
 * next page, and a removal pulls a row in from there.
 */
function findShiftedIds({ before, after, isBackward }: PageUpdate): ReadonlySet<string> {
  /**
   * Returns the ids in `page` that lie beyond the last row that both pages share. Empty if the list ends with `otherPage`, because
   * there is then no further page to which these rows can belong.
   */
  function findIdsBeyond(page: ListPage, otherPage: ListPage): readonly string[] {
    const listContinues = isBackward ? otherPage.pageInfo?.hasPreviousPage : otherPage.pageInfo?.hasNextPage;
    if (listContinues !== true) return [];

    const rows = isBackward ? page.nodes.toReversed() : page.nodes;
    const lastSharedIndex = rows.findLastIndex(({ id }) => otherPage.nodes.some((row) => row.id === id));
    return rows.slice(lastSharedIndex + 1).map(({ id }) => id);
  }

  const pushedOutIds = findIdsBeyond(before, after);
  const pulledInIds = findIdsBeyond(after, before);

  // If rows have both left and entered at the edge, the total count tells which of them only shifted. In a list that has grown, the
  // entering rows are really new. In a list that has shrunk, the leaving rows are really gone.
  if (pushedOutIds.length > 0 && pulledInIds.length > 0) {
    const growth = (after.totalCount ?? 0) - (before.totalCount ?? 0);
    if (growth > 0) return new Set(pushedOutIds);
    if (growth < 0) return new Set(pulledInIds);
  }
  return new Set([...pushedOutIds, ...pulledInIds]);
}

/**
 * Like `markRows`, but keeps the displayed rows in their order, so that no row moves while the user edits. New rows are appended. Of the
 * rows that have left the page, the first `maxDeparted` stay, and get their values from `update.after.departed`.
 */
export function holdRows(
  displayedRows: readonly MarkedRow[],
  update: PageUpdate,
  maxDeparted: number,
): readonly MarkedRow[] {
  const { nodes, departed } = update.after;
  const pageIds = new Set(nodes.map(({ id }) => id));
  const readRows = new Map([...(departed?.nodes ?? []), ...nodes].map((row) => [row.id, row]));
  const shiftedIds = findShiftedIds(update);

  const rows: MarkedRow[] = [];
  let departedCount = 0;
  for (const previous of displayedRows) {
    const { id } = previous.row;
    const row = readRows.get(id);
    const isRemoved = row === undefined && (previous.mark === 'gone' || departed?.ids.includes(id) === true);
    if (!isRemoved && !pageIds.has(id)) {
      departedCount += 1;
      if (departedCount > maxDeparted) continue;
    }

    if (isRemoved) rows.push(markAsGone(previous, update.now));
    // A row that has only just left the page is not in the result yet.
    else rows.push(row === undefined ? previous : markDifference(row, previous, update.now));
  }

  const newRows = nodes.filter(({ id }) => !displayedRows.some(({ row }) => row.id === id));
  const markNewRow = (row: ApiRow) => (shiftedIds.has(row.id) ? { row } : withMark(row, 'new', update.now));
  return [...rows, ...newRows.map(markNewRow)];
}

/** Returns the rows without their expired marks. A row that is gone disappears with its mark. */
export function expireMarks(rows: readonly MarkedRow[], now: number): readonly MarkedRow[] {
  const remainingRows: MarkedRow[] = [];
  for (const entry of rows) {
    const hasExpired = (entry.markedUntil ?? Infinity) <= now;
    if (!hasExpired) remainingRows.push(entry);
    else if (entry.mark !== 'gone') remainingRows.push({ row: entry.row });
  }
  return remainingRows;
}

/** Returns a summary such as `Rows on this page: 1 new, 2 changed`. Empty if no row is marked. */
export function describeMarks(rows: readonly MarkedRow[]): string {
  const phrases: string[] = [];
  for (const mark of ['new', 'changed', 'gone']) {
    const count = rows.filter((row) => row.mark === mark).length;
    if (count > 0) phrases.push(`${count} ${mark}`);
  }
  return phrases.length === 0 ? '' : `Rows on this page: ${phrases.join(', ')}`;
}
