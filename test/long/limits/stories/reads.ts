import { expect } from 'vitest';
import { pageBytes, pointCount, smallBoxPoints } from '../project.js';
import {
  badInput,
  exceeded,
  graphql,
  joined,
  mebibyte,
  nest,
  times,
  type Request,
  type Story,
} from '../story.js';

const countPoints = (filter: object): Request =>
  graphql('query ($filter: PointFilter) { points(filter: $filter) { totalCount } }', { filter });
const countFolders = (filter: object): Request =>
  graphql('query ($filter: FolderFilter) { folders(filter: $filter) { totalCount } }', { filter });
const countInCode = (filter: object): Request =>
  graphql('query ($filter: JSON!) { countPoints(filter: $filter) }', { filter });

const pointsCounted = (totalCount: number) => ({ data: { points: { totalCount } } });

/** An `or` of lists that have the ids from 1 to `count`. */
const listsOfIds = (count: number, listLength: number) => ({
  or: times(Math.ceil(count / listLength), (list) => {
    const before = (list - 1) * listLength;
    return { id: { in: times(Math.min(listLength, count - before), (number) => before + number) } };
  }),
});

const pageText = (id: number): string =>
  String(id)
    .padStart(5, '0')
    .repeat(pageBytes / 5);
const countPages = (bytes: number): number => Math.floor(bytes / pageBytes);

/** Lists of 10 pages, which begin again after the last page. */
const listsOfPages = (bytes: number): string =>
  joined(countPages(bytes) / 10, (list) => {
    const before = ((list - 1) * 10) % 400;
    return `a${list}: pages(first: 10, filter: { id: { gt: ${before} } }) { nodes { text } }`;
  });

const orderFields = ['PARITY', 'IS_LAST', 'BOX_ID', 'NUMBER'];

const listOfGroups = (number: number) =>
  `a${number}: points(filter: { id: { gt: ${number}, lte: ${number + 50_000} } }) { groups(by: [NUMBER], first: 1) { count } }`;

export const readStories: readonly Story[] = [
  {
    stated: 'A page has at most 200 rows',
    max: 200,
    farAbove: 2_000_000_000,
    request: (size) => graphql(`{ points(first: ${size}) { nodes { number } } }`),
    outcome: (size) => ({ data: { points: { nodes: times(size, (number) => ({ number })) } } }),
    refusal: badInput('200'),
  },
  {
    stated: 'a response, or the rows read for it',
    variant: 'rows',
    max: 32 * mebibyte,
    below: 330 * pageBytes,
    farAbove: 2_000 * pageBytes,
    request: (size) => graphql(`{ ${listsOfPages(size)} }`),
    outcome: () => ({ data: { a33: { nodes: times(10, (number) => ({ text: pageText(320 + number) })) } } }),
    refusal: exceeded('responseBytes', 32 * mebibyte),
    isLargeRead: true,
  },
  {
    stated: 'a response, or the rows read for it',
    variant: 'aliases of one value',
    max: 32 * mebibyte,
    below: 330 * pageBytes,
    farAbove: 5_000 * pageBytes,
    request: (size) =>
      graphql(
        `{ pages(first: 10) { nodes { ${joined(countPages(size) / 10, (number) => `a${number}: text`)} } } }`,
      ),
    outcome: () => ({ data: { pages: { nodes: times(10, (id) => ({ a33: pageText(id) })) } } }),
    refusal: exceeded('responseBytes', 32 * mebibyte),
  },
  {
    stated: 'skipped rows',
    max: 10_000,
    farAbove: 2_000_000_000,
    request: (size) =>
      graphql(`{ points(filter: { parity: { eq: 0 } }, offset: ${size}, first: 1) { nodes { number } } }`),
    outcome: (size) => ({ data: { points: { nodes: [{ number: 2 * (size + 1) }] } } }),
    refusal: exceeded('offset', 10_000),
    isLargeRead: true,
  },
  {
    stated: 'fields of an order',
    max: 4,
    farAbove: 100,
    request: (size) => {
      const fields = times(size, (number) => orderFields[number - 1] ?? 'ID');
      const order = fields.reduceRight<object | undefined>((thenBy, field) => ({ field, thenBy }), undefined);
      return graphql(
        'query ($order: PointOrder) { points(orderBy: $order, first: 1) { nodes { number } } }',
        { order },
      );
    },
    outcome: () => ({ data: { points: { nodes: [{ number: 2 }] } } }),
    refusal: badInput('4 fields'),
    isLargeRead: true,
  },
  {
    stated: 'levels of a walk in a tree',
    max: 1_000,
    farAbove: 10_000,
    request: (size) => graphql(`{ folder(id: ${size + 1}) { ancestors { totalCount } } }`),
    outcome: (totalCount) => ({ data: { folder: { ancestors: { totalCount } } } }),
    refusal: exceeded('treeDepth', 1_000),
    isLargeRead: true,
  },
  {
    stated: 'a derived number',
    variant: 'an integer',
    max: 64,
    // The size is each of two factors. A third one is 4.
    below: 1_518_500_249,
    farAbove: 2 ** 31 - 1,
    rows: (size, id) => [{ space: 'factors', first: id, last: id, row: `{id, ${size}, ${size}}` }],
    request: (_size, id) => graphql(`{ factor(id: ${id}) { whole } }`),
    outcome: (size) => ({ data: { factor: { whole: String(4n * BigInt(size) ** 2n) } } }),
    refusal: exceeded('derivedValue', 64),
  },
  {
    stated: 'a derived number',
    variant: 'a decimal',
    max: 37,
    farAbove: 60,
    rows: (size, id) => {
      const factors = `require('decimal').new(('9'):rep(30)), require('decimal').new('1' .. ('0'):rep(${size - 30}))`;
      return [{ space: 'factors', first: id, last: id, row: `{id, 0, 0, ${factors}}` }];
    },
    request: (_size, id) => graphql(`{ factor(id: ${id}) { exact } }`),
    outcome: (size) => ({ data: { factor: { exact: '9'.repeat(30).padEnd(size, '0') } } }),
    refusal: exceeded('derivedValue', 37),
  },
  {
    stated: 'values of one `in`',
    max: 100,
    farAbove: 300_000,
    request: (size) => countPoints({ number: { in: times(size, (number) => number) } }),
    outcome: pointsCounted,
    refusal: badInput('100'),
  },
  {
    stated: 'values of one `in`',
    variant: 'in custom code',
    max: 1_000,
    farAbove: 300_000,
    request: (size) => countInCode({ number: { in: times(size, (number) => number) } }),
    outcome: (size) => ({ data: { countPoints: size } }),
    refusal: badInput('1000'),
  },
  {
    stated: 'filters inside',
    variant: 'filters',
    max: 100,
    farAbove: 100_000,
    request: (size) => countPoints({ or: times(size, (eq) => ({ id: { eq } })) }),
    outcome: pointsCounted,
    refusal: badInput('100 filters at most'),
  },
  {
    stated: 'filters inside',
    variant: 'values',
    max: 1_000,
    farAbove: 10_000,
    request: (size) => countPoints(listsOfIds(size, 100)),
    outcome: pointsCounted,
    refusal: badInput('1000 values at most'),
  },
  {
    stated: 'filters inside',
    variant: 'values in custom code',
    max: 2_500,
    farAbove: 100_000,
    request: (size) => countInCode(listsOfIds(size, 1_000)),
    outcome: (size) => ({ data: { countPoints: size } }),
    refusal: badInput('2500 values at most'),
  },
  {
    stated: 'depth |',
    variant: 'levels',
    max: 10,
    farAbove: 120,
    request: (size) => countPoints(nest<object>(size, { number: { lte: 7 } }, (not) => ({ not }))),
    outcome: () => pointsCounted(7),
    refusal: badInput('10 levels deep at most'),
  },
  {
    stated: 'depth |',
    variant: 'relations',
    max: 3,
    farAbove: 120,
    request: (size) => countFolders(nest<object>(size, { id: { lte: 7 } }, (parent) => ({ parent }))),
    outcome: () => ({ data: { folders: { totalCount: 7 } } }),
    refusal: badInput('3 relations deep at most'),
  },
  {
    stated: 'characters of a full-text search',
    max: 200,
    farAbove: 4_000_000,
    request: (size) => countFolders({ search: 'fold'.padStart(size, 'folder ') }),
    outcome: () => ({ data: { folders: { totalCount: 10_001 } } }),
    refusal: badInput('200 characters long at most'),
  },
  {
    stated: 'fields in `by`',
    max: 3,
    farAbove: 100_000,
    request: (size) =>
      graphql('query ($by: [PointGroupField!]) { points { groups(by: $by) { count } } }', {
        by: times(size, (number) => orderFields[(number - 1) % orderFields.length]),
      }),
    outcome: () => {
      const [small, large] = [smallBoxPoints / 2, (pointCount - smallBoxPoints) / 2];
      const counts = [small - 1, large - 1, 1, 1, small, large];
      return { data: { points: { groups: counts.map((count) => ({ count })) } } };
    },
    refusal: badInput('3'),
    isLargeRead: true,
  },
  {
    stated: 'groups in a result',
    max: 2_000,
    farAbove: 90_000,
    request: (size) =>
      graphql(`{ points(filter: { id: { lte: ${size} } }) { groups(by: [NUMBER]) { by { number } } } }`),
    outcome: (size) => ({ data: { points: { groups: times(size, (number) => ({ by: { number } })) } } }),
    refusal: exceeded('groups', 2_000),
    isLargeRead: true,
  },
  {
    stated: 'groups before `first` and `offset` apply',
    variant: 'groups',
    max: 100_000,
    farAbove: pointCount,
    request: (size) =>
      graphql(
        `{ points(filter: { id: { lte: ${size} } }) { groups(by: [NUMBER], offset: 99999, first: 2) { by { number } } } }`,
      ),
    outcome: (number) => ({ data: { points: { groups: [{ by: { number } }] } } }),
    refusal: exceeded('formedGroups', 100_000),
    isLargeRead: true,
  },
  {
    stated: 'groups before `first` and `offset` apply',
    variant: 'keys',
    max: 16 * mebibyte,
    below: 16 * mebibyte,
    farAbove: 400 * pageBytes,
    request: (size) =>
      graphql(
        `{ pages(filter: { id: { lte: ${countPages(size)} } }) { groups(by: [TEXT], first: 1) { by { text } } } }`,
      ),
    outcome: () => ({ data: { pages: { groups: [{ by: { text: pageText(1) } }] } } }),
    refusal: { ...exceeded('formedGroups', 100_000), message: '16 MiB of keys' },
    isLargeRead: true,
  },
  {
    stated: 'memory of all groups of an operation',
    max: 96 * mebibyte,
    // The size is the number of lists, each of 50,000 groups that need 15 MB. The queue of scans can refuse many more lists first.
    below: 6,
    farAbove: 15,
    request: (size) => graphql(`{ ${joined(size, listOfGroups)} }`),
    outcome: (size) => ({ data: { [`a${size}`]: { groups: [{ count: 1 }] } } }),
    refusal: exceeded('groupBytes', 96 * mebibyte),
    capFactor: 2,
    isLargeRead: true,
  },
  {
    stated: 'a sum of `Float` values',
    variant: 'the range of a Float',
    max: Number.MAX_VALUE,
    // The size is the number of rows, each with 1e307.
    below: 17,
    farAbove: 1_000,
    rows: (size, first) => [
      {
        space: 'factors',
        first,
        last: first + size - 1,
        row: `{id, 0, 0, box.NULL, box.NULL, require('ffi').cast('double', 1e307)}`,
      },
    ],
    request: (_size, first) =>
      graphql(`{ factors(filter: { id: { gte: ${first} } }) { groups { sum { weight } } } }`),
    outcome: () => ({ data: { factors: { groups: [{ sum: { weight: expect.closeTo(1.7e308, -300) } }] } } }),
    refusal: exceeded('floatSum', Number.MAX_VALUE),
  },
  {
    stated: 'read can examine 10,000 rows',
    max: 10_000,
    below: 9_999,
    farAbove: pointCount,
    request: (size) =>
      graphql(
        `{ points(filter: { id: { lte: ${size} }, number: { gt: 0 } }, read: { consistency: LINEARIZABLE }) { totalCount } }`,
      ),
    outcome: pointsCounted,
    refusal: exceeded('examinedRows', 10_000),
    isLargeRead: true,
  },
  {
    stated: 'and return 6 MiB',
    max: 6 * mebibyte,
    below: 6 * mebibyte,
    farAbove: 200 * pageBytes,
    request: (size) =>
      graphql(
        `{ pages(first: ${countPages(size)}, read: { consistency: LINEARIZABLE }) { nodes { text } } }`,
      ),
    outcome: (size) => ({
      data: { pages: { nodes: times(countPages(size), (id) => ({ text: pageText(id) })) } },
    }),
    refusal: exceeded('replyBytes', 6 * mebibyte),
    isLargeRead: true,
  },
  {
    stated: 'values of a claim',
    max: 500,
    farAbove: 2_000,
    request: (size) => ({
      ...graphql('{ tenants { nodes { id } } }'),
      claims: { tenants: times(size, (id) => id) },
    }),
    outcome: () => ({ data: { tenants: { nodes: [{ id: '1' }, { id: '500' }] } } }),
    refusal: exceeded('claimValues', 500),
  },
];
