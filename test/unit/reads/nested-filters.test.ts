import { expect, test } from 'vitest';
import { parsePassedFilter } from '../../../src/extensions/database/inputs.js';
import { parsePageRequest } from '../../../src/records/api/page.js';
import { Row } from '../../../src/records/model/row.js';
import { findSpace } from '../../../src/records/model/space.js';
import { encodeCursor } from '../../../src/records/query/cursor.js';
import { createRowMatcher, needsBudget } from '../../../src/records/query/filter.js';
import type { OrderBy } from '../../../src/records/query/order.js';
import { parseFilter } from '../../../src/records/query/parse-filter.js';
import { spaces as library } from '../../support/library.js';
import { declare } from '../../support/spaces.js';
import { spaceWith } from '../spaces/declared.js';

const things = spaceWith(
  { name: 'size', type: 'unsigned', is_nullable: true, index: true },
  { name: 'label', type: 'string', index: true },
  { name: 'parent_id', type: 'unsigned', references: 'things', is_nullable: true },
);
const nested = (key: string, depth: number): object => (depth === 0 ? {} : { [key]: nested(key, depth - 1) });
const times = <T>(length: number, item: T): T[] => Array.from({ length }, () => item);

test.each<[string, number, (size: number) => object]>([
  ['10 levels', 10, (size) => nested('not', size)],
  ['3 relations', 3, (size) => nested('parent', size)],
  ['100 filters', 100, (size) => ({ or: times(size, {}) })],
  ['1000 values', 10, (size) => ({ or: times(size, { size: { in: times(100, 1) } }) })],
])('a filter has up to %s', (limit, max, filterOf) => {
  expect(() => parseFilter(things, filterOf(max))).not.toThrow();
  expect(() => parseFilter(things, filterOf(max + 1))).toThrow(limit);
});

test('an error has the path of its condition', () => {
  expect(() => parseFilter(things, { or: [{}, { parent: { id: { in: ['x'] } } }] })).toThrow(
    'filter.or[1].parent.id.in[0] must',
  );
});

test.each([
  [{ size: { eq: null } }, 'size.eq'],
  [{ size: { gt: 1, lt: null } }, 'size.lt'],
  [{ size: null }, 'size'],
  [{ id: { in: null } }, 'id.in'],
  [{ parent: null }, 'parent'],
  [{ or: null }, 'or'],
  [{ not: null }, 'not'],
])('null in %j is refused at any depth', (filter, path) => {
  expect(() => parseFilter(things, filter)).toThrow(new RegExp(`^filter.${path} has no value.*isNull`));
  expect(() => parseFilter(things, { or: [{ parent: filter }] })).toThrow(`filter.or[0].parent.${path} has`);
});

test('null for an id of several parts is refused', () => {
  const copies = findSpace('copies', library);
  expect(() => parseFilter(copies, { id: { eq: null } })).toThrow('filter.id.eq has no value');
});

test.each([{ size: {} }, { id: {} }, { not: undefined }])(
  'the empty input %j is ignored at any depth',
  (empty) => {
    for (const filter of [
      { not: empty },
      { parent: empty },
      { or: [empty, empty] },
      { not: { things: { and: [empty] } } },
    ])
      expect(parseFilter(things, filter)).toEqual({});
    const filled = { label: { eq: 'a' } };
    expect(parseFilter(things, { or: [empty, filled] })).toEqual(filled);
    expect(parseFilter(things, { not: { ...empty, ...filled } })).toMatchObject({ $not: filled });
  },
);

test('ids without an order have no ranges', () => {
  const keys = findSpace('keys', declare({ keys: { fields: [{ name: 'id', type: 'uuid' }] } }));
  for (const space of [keys, findSpace('copies', library)])
    expect(() => parseFilter(space, { id: { gt: '1' } })).toThrow('filter.id.gt cannot compare');
});

test('a field keeps the name of a combination', () => {
  const space = spaceWith({ name: 'not', type: 'unsigned' });
  expect(parseFilter(space, { not_: { not: { eq: 1 } } })).toEqual({ $not: { not: { eq: 1 } } });
});

test.each<[object, number[], hasBudget: boolean]>([
  [{ size: { gt: 1 }, label: { contains: 'b' } }, [2], false],
  [{ size: { ne: 1 } }, [2, 3], true],
  [{ label: { gt: 'b' } }, [3], true],
  [{ not: { size: { gt: 1 } } }, [1, 3], true],
  [{ or: [{ id: { gte: '3' } }, { size: { eq: 1 } }] }, [1, 3], true],
  [{ id: { ne: '1' }, and: [{ id: { ne: '2' } }] }, [3], true],
  [{ and: [{ not: { size: { eq: 1 } } }, { not: { label: { eq: 'b' } } }] }, [3], true],
  [{ and: [], not: undefined }, [1, 2, 3], false],
  [{ or: [] }, [], true],
])('%j matches the changes of %j', (given, ids, hasBudget) => {
  const rows = [new Row([1, 1, 'a']), new Row([2, 2, 'b']), new Row([3, null, 'c'])];
  const filter = parseFilter(things, given, null);
  expect(rows.filter((row) => createRowMatcher(things, filter)(row)).map(({ id }) => id)).toEqual(ids);
  expect(needsBudget(things, filter)).toBe(hasBudget);
});

test.each([{ or: [{ parent: { sise: {} } }] }, { not: undefined }, { and: [null] }, { not: [] }])(
  'the mistake in %j of an own operation is not ignored',
  (filter) => expect(() => parsePassedFilter(things, filter, [things])).toThrow(TypeError),
);

/** From `SIZE`, `-LABEL`. */
const orderOf = ([name, ...others]: string[]): OrderBy | null =>
  name === undefined
    ? null
    : {
        field: name.replace('-', ''),
        direction: name.startsWith('-') ? 'DESC' : 'ASC',
        thenBy: orderOf(others),
      };
const request = (order: string, after: string | null = null) =>
  parsePageRequest(things, { orderBy: orderOf(order.split(' ')), after });

test('a cursor belongs to its order, and to the exact reverse', () => {
  const cursor = encodeCursor([1, 'a', 7], request('SIZE -LABEL').scope);
  expect(request('-SIZE LABEL', cursor).after).toEqual([1, 'a', 7]);
  for (const other of ['SIZE', 'SIZE LABEL']) expect(() => request(other, cursor)).toThrow('the same order');
});

test('thenBy is dropped if it changes nothing, and refused if it repeats a field or has too many', () => {
  expect(request('SIZE ID LABEL').scope.order).toBe(request('SIZE').scope.order);
  expect(() => request('SIZE -SIZE')).toThrow('orderBy.thenBy.field must not repeat SIZE');
  expect(() => request('SIZE LABEL PARENT_ID ID SIZE')).toThrow('4 fields at most');
});
