import type { Page, Row } from '../graphql/records.js';

/* What differs between two reads of a page. All functions are pure. */

/** `new` and `gone` also if a row has entered or left the filter, or has moved to another page. */
export type Mark = 'new' | 'changed' | 'gone';

export interface MarkedRow {
  readonly row: Row;
  readonly mark?: Mark;
  readonly markedUntil?: number;
}

const markMs = 4_000;
/** Rows that are gone keep their place while they are marked. This limits the length of a busy list. */
const maxGone = 10;

interface Update {
  readonly before: Page;
  readonly after: Page;
  /** True if the page ends at a cursor: rows then move in and out at its start. */
  readonly isBackward: boolean;
  readonly now: number;
}

/** The rows to show after another read. */
export function markRows(shown: readonly MarkedRow[], update: Update): readonly MarkedRow[] {
  const shifted = shiftedIds(update);
  const marked = (row: Row, mark: Mark): MarkedRow => ({ row, mark, markedUntil: update.now + markMs });
  const rows = update.after.nodes.map((row) => {
    const known = shown.find((each) => each.row.id === row.id && each.mark !== 'gone');
    if (known === undefined) return shifted.has(row.id) ? { row } : marked(row, 'new');
    return JSON.stringify(known.row) === JSON.stringify(row) ? known : marked(row, 'changed');
  });
  let place = 0;
  for (const each of shown) {
    const index = rows.findIndex(({ row }) => row.id === each.row.id);
    if (index >= 0) place = index + 1;
    else if (!shifted.has(each.row.id) && rows.length < update.after.nodes.length + maxGone)
      rows.splice(place++, 0, each.mark === 'gone' ? each : marked(each.row, 'gone'));
  }
  return rows;
}

/** The rows that have crossed the edge of a full page only because others came or went. */
function shiftedIds({ before, after, isBackward }: Update): ReadonlySet<string> {
  function atEdge(page: Page, other: Page): readonly string[] {
    if (other.pageInfo?.[isBackward ? 'hasPreviousPage' : 'hasNextPage'] !== true) return [];
    const ids = (isBackward ? page.nodes.toReversed() : page.nodes).map(({ id }) => id);
    return ids.slice(ids.findLastIndex((id) => other.nodes.some((row) => row.id === id)) + 1);
  }
  const [left, entered] = [atEdge(before, after), atEdge(after, before)];
  // If rows at the edge were replaced, the total tells the cause from the effect.
  const growth =
    left.length > 0 && entered.length > 0 ? (after.totalCount ?? 0) - (before.totalCount ?? 0) : 0;
  return new Set([...(growth < 0 ? [] : left), ...(growth > 0 ? [] : entered)]);
}

/** The current rows in the places of the held ones. Those that have left stay, and new ones follow, up to twice the page. */
export function holdRows(held: readonly MarkedRow[], current: readonly MarkedRow[]): readonly MarkedRow[] {
  const byId = new Map(
    current.flatMap((each) => (each.mark === 'gone' ? [] : [[each.row.id, each] as const])),
  );
  const added = [...byId.values()].filter((each) => !held.some(({ row }) => row.id === each.row.id));
  const kept = held.map(({ row }) => byId.get(row.id) ?? { row });
  return [...kept, ...added.slice(0, Math.max(0, 2 * byId.size - kept.length))];
}

export const expireMarks = (rows: readonly MarkedRow[], now: number): readonly MarkedRow[] =>
  rows.flatMap((each) => {
    if ((each.markedUntil ?? Infinity) > now) return each;
    return each.mark === 'gone' ? [] : { row: each.row };
  });

/** `Rows on this page: 1 new, 2 changed`; empty without marks. */
export function describeMarks(rows: readonly MarkedRow[]): string {
  const counts = (['new', 'changed', 'gone'] as const).flatMap((kind) => {
    const { length } = rows.filter(({ mark }) => mark === kind);
    return length === 0 ? [] : `${length} ${kind}`;
  });
  return counts.length === 0 ? '' : `Rows on this page: ${counts.join(', ')}`;
}
