import { expect, test } from 'vitest';
import { parseConsoleAddress } from '../../../web/console/state/address.js';
import { buildPagerLinks, buildPagingArguments } from '../../../web/console/state/pages.js';

test.each([
  ['#page=3&size=25', { first: 25, offset: 50 }],
  ['#page=-1&size=7000', { first: 50 }],
  ['#page=99999999999', { first: 50 }],
  ['#page=3&after=c', { first: 50, after: 'c' }],
  ['#before=c', { last: 50, before: 'c' }],
  ['#before=end', { last: 50 }],
])('the address %s reads %j', (fragment, expected) => {
  expect(buildPagingArguments(parseConsoleAddress(fragment))).toEqual(expected);
});

const pageInfo = { hasNextPage: true, hasPreviousPage: true, startCursor: 'start', endCursor: 'stop' };
const pagesAt = (fragment: string, totalCount?: number) =>
  buildPagerLinks(parseConsoleAddress(fragment), {
    nodes: [],
    answeredBy: null,
    pageInfo,
    ...(totalCount && { totalCount }),
  });
const numbersAt = (fragment: string, totalCount?: number) =>
  pagesAt(fragment, totalCount).numbered.map(([number]) => number);

test('the first page, the last one and those nearby have numbers', () => {
  expect(numbersAt('#page=2', 120)).toEqual([1, 2, 3]);
  expect(numbersAt('#page=10', 1000)).toEqual([1, 8, 9, 10, 11, 12, 20]);
  expect(numbersAt('#page=99', 1000)).toEqual([1, 16, 17, 18, 19, 20]);
});

test('beyond the offset that every list allows, pages are reached by cursors and from the end', () => {
  const { previous, next, numbered } = pagesAt('#page=201', 1_000_000);
  expect(previous).toEqual({ page: '200', after: '', before: '' });
  expect(next).toEqual({ page: '202', after: 'stop', before: '' });
  expect(numbered.at(-1)).toEqual([20_000, { page: '20000', after: '', before: 'end' }]);
});

test('a list that cannot be counted has numbers up to its next page', () => {
  expect(numbersAt('#page=7&after=c')).toEqual([1, 6, 7, 8]);
  expect(pagesAt('#page=7&after=c').previous).toEqual({ page: '6', after: '', before: 'start' });
});

test('an address with only a cursor has no number, and goes on by cursors', () => {
  expect(pagesAt('#after=c', 1000)).toMatchObject({ current: null, next: { page: '1', after: 'stop' } });
});
