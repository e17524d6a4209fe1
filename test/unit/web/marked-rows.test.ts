import { expect, test } from 'vitest';
import type { ListPage } from '../../../web/console/graphql/records.js';
import { expireMarks, holdRows, type MarkedRow, markRows } from '../../../web/console/state/marked-rows.js';

/** Three rows of a list that has a row for each letter. */
function pageOf(list: string, end: 'first' | 'last' = 'first'): ListPage {
  const rows = Array.from(list, (id) => ({ id }));
  const hasMore = rows.length > 3;
  return {
    nodes: end === 'first' ? rows.slice(0, 3) : rows.slice(-3),
    pageInfo: {
      hasNextPage: hasMore && end === 'first',
      hasPreviousPage: hasMore && end === 'last',
      startCursor: null,
      endCursor: null,
    },
    totalCount: rows.length,
    answeredBy: null,
  };
}

const textOf = (rows: readonly MarkedRow[]): string =>
  rows.map(({ row, mark }) => (mark === undefined ? row.id : `${row.id}:${mark}`)).join(' ');

test.each([
  ['first', 'ab', 'abc', 'a b c:new'],
  ['first', 'bcd', 'abcd', 'a:new b c'],
  ['first', 'abcd', 'acd', 'a b:gone c d'],
  ['first', 'abcde', 'abde', 'a b c:gone d'],
  ['first', 'abde', 'abcde', 'a b c:new'],
  ['last', 'abce', 'abcde', 'c d:new e'],
  ['last', 'abcde', 'abce', 'b c d:gone e'],
] as const)('the %s rows of %s, which becomes %s, are %s', (end, from, to, expected) => {
  const [before, after] = [pageOf(from, end), pageOf(to, end)];
  const shown = before.nodes.map((row) => ({ row }));
  const rows = markRows(shown, { before, after, isBackward: end === 'last', now: 0 });
  expect(textOf(expireMarks(rows, 1_000))).toBe(expected);
  expect(expireMarks(rows, 60_000)).toEqual(after.nodes.map((row) => ({ row })));
});

test('at most ten rows stay after they are gone', () => {
  let [rows, before]: [readonly MarkedRow[], ListPage] = [[], pageOf('')];
  for (const id of 'abcdefghijklmnop') {
    rows = markRows(rows, { before, after: pageOf(id), isBackward: false, now: 0 });
    before = pageOf(id);
  }
  expect(rows).toHaveLength(11);
});

const rowsOf = (ids: string) => Array.from(ids, (id) => ({ row: { id } }));

const hold = (shown: string, after: ListPage) =>
  holdRows(rowsOf(shown), { before: pageOf(shown), after, isBackward: false, now: 0 }, 3);

test('held rows keep their places, and all new rows follow', () => {
  expect(textOf(hold('abc', pageOf('dcb')))).toBe('a b c d:new');
});

test('only a limited number of held rows stay after they have left the page', () => {
  const rows = hold('abcde', pageOf('xyz'));
  expect(rows.map(({ row }) => row.id).join('')).toBe('abcxyz');
});

test('a held row that has left the page gets its current values, or is gone', () => {
  const departed = { ids: ['a', 'b'], nodes: [{ id: 'a', price: 2 }] };
  const rows = hold('abc', { ...pageOf('c'), departed });
  expect(textOf(rows)).toBe('a:changed b:gone c');
  expect(rows[0]?.row).toEqual({ id: 'a', price: 2 });
});
