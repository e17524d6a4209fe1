import { beforeEach, describe, expect, test } from 'vitest';
import { ScanTooLongError, ScanUnfinishedError } from '../../../src/records/model/errors.js';
import type { ScanRequest } from '../../../src/records/protocol/reads.js';
import type { RowFilter } from '../../../src/records/query/filter.js';
import { createFirstRowsRead, createRowRead, type Read } from '../../../src/records/query/read.js';
import type { Store } from '../../../src/records/store/store.js';
import { NodeOutdatedError } from '../../../src/replicaset/errors.js';
import type { Reply } from '../../../src/tarantool/reply.js';
import { FakeRecords } from '../../support/fakes/fake-records.js';
import { FakeReplicaSet } from '../../support/fakes/fake-replica-set.js';
import { ManualClock } from '../../support/fakes/manual-clock.js';
import { leaderMode, nodeMode, replicaMode } from '../../support/read-modes.js';
import { storesOn } from '../../support/store.js';
import { spaceWith } from '../spaces/declared.js';

const things = spaceWith(
  { name: 'size', type: 'unsigned' },
  { name: 'weight', type: 'number', is_nullable: true },
  { name: 'colour', type: 'string', default: 'red' },
  { name: 'price', type: 'decimal', default: 1.5 },
);
const rows = Array.from({ length: 50 }, (_, index) => [index + 1, (index + 1) % 5] as const);
const byId = createFirstRowsRead({ space: things, filter: {}, mode: leaderMode }, 10);
const linearizableMode = { ...leaderMode, assurance: 'linearizable' } as const;
const none: RowFilter = { size: { gt: 4 } };

let clock: ManualClock;
let replicaSet: FakeReplicaSet;
let store: Store;
let operation: { readonly deadlineAt: number };

beforeEach(() => {
  clock = new ManualClock();
  replicaSet = new FakeReplicaSet(clock, new FakeRecords([things], { things: rows }));
  // batches.test.ts has the reads from nodes that take batches.
  replicaSet.disableBatches();
  operation = { deadlineAt: clock.now() + 1000 };
  store = storesOn(replicaSet, clock)({ ...operation });
});

const scan = (changes: Partial<Read<'page'>> = {}, mode = leaderMode) =>
  store.read({ ...byId, ...changes, mode });
const countOf = (filter: RowFilter, mode = leaderMode) =>
  store.read({ kind: 'count', space: things, filter, mode });
const idsOf = async (scanning: ReturnType<typeof scan>) => (await scanning).rows.map(({ id }) => id);

/** Every call of the reader gets these replies, in turn; the last one for ever. */
function respondWith(...replies: readonly Reply[]): void {
  const left = [...replies];
  replicaSet.records.call = () => (left.length > 1 ? left.shift() : left[0]) ?? { status: 'ok' };
}

describe('rows by id', () => {
  test('are read 500 at a time; null for those that do not exist', async () => {
    const ids = Array.from({ length: 1001 }, (_, index) => 1001 - index);
    const found = await Promise.all(ids.map((id) => store.read(createRowRead(things, id, leaderMode))));
    expect(found.map((row) => row?.id)).toEqual(ids.map((id) => (id <= 50 ? id : undefined)));
    const asked = replicaSet.calls.map(({ argument }) => Object(argument).ids.length);
    expect(asked).toEqual([500, 500, 1]);
  });

  test('are null if they do not match the rule of their read', async () => {
    const reads = [2, 3, 52].map((id) => ({
      ...createRowRead(things, id, leaderMode),
      rule: { size: { eq: 2 } },
    }));
    expect(await Promise.all(reads.map((read) => store.read(read)))).toMatchObject([{ id: 2 }, null, null]);
  });

  test('have each field by its name in GraphQL, from nodes with fewer or more fields, too', async () => {
    respondWith({
      status: 'ok',
      rows: [
        [7, 3],
        [8, 3, 10n ** 17n, 'blue', '2', 'new'],
      ],
    });
    const found = await Promise.all([7, 8].map((id) => store.read(createRowRead(things, id, leaderMode))));
    expect(found).toMatchObject([
      { id: 7, size: 3, weight: null, colour: 'red', price: '1.5' },
      // GraphQL's Float takes no bigint.
      { id: 8, size: 3, weight: 1e17, colour: 'blue', price: '2' },
    ]);
  });
});

const limited = (limit: string, max: number) => ({ extensions: { code: 'LIMIT_EXCEEDED', limit, max } });
const tooLarge: Reply = { status: 'rejected', code: 'REPLY_TOO_LARGE', max: 1000 };

describe('rows that are too large for one reply', () => {
  test('are read by fewer ids at a time', async () => {
    const { records } = replicaSet;
    const call = records.call.bind(records);
    records.call = (fn, argument, now) =>
      Object(argument).ids.length > 2 ? tooLarge : call(fn, argument, now);
    const found = await Promise.all(
      [1, 2, 3, 4, 5].map((id) => store.read(createRowRead(things, id, leaderMode))),
    );
    expect(found.map((row) => row?.id)).toEqual([1, 2, 3, 4, 5]);
  });

  test('fail a list of an older node, and no list that is read together with it', async () => {
    const { records } = replicaSet;
    const call = records.call.bind(records);
    records.call = (fn, argument, now) =>
      Object(argument).some(({ limit }: ScanRequest) => limit === 10) ? tooLarge : call(fn, argument, now);
    const [large, small] = await Promise.allSettled([scan(), scan({ limit: 2 })]);
    expect(large).toMatchObject({ reason: limited('replyBytes', 1000) });
    expect(small).toMatchObject({ status: 'fulfilled' });
  });

  test('fail an operation that has read too much, and no other', async () => {
    const page = { rows: [[1, 1]], scanned_to: null, bytes: 20 * 2 ** 20 };
    respondWith({ status: 'ok', pages: [page] });
    const max = 32 * 2 ** 20;
    await scan();
    await expect(scan()).rejects.toMatchObject(limited('responseBytes', max));
    await store.during({ ...operation }).read(byId);
  });
});

describe('a list', () => {
  test('continues where a node stopped, until it is full', async () => {
    replicaSet.records.examinedPerCall = 3;
    expect(await idsOf(scan({ filter: { size: { eq: 0 } }, limit: 4 }))).toEqual([5, 10, 15, 20]);
    expect(replicaSet.calls).toHaveLength(7);
  });

  test('ends at its other bound', async () => {
    expect(await idsOf(scan({ descending: true, after: [7], before: [4] }))).toEqual([6, 5]);
  });

  test('shares calls with others: up to 50 pages each, and a node may return fewer', async () => {
    replicaSet.records.examinedPerCall = 40;
    const starts = Array.from({ length: 60 }, (_, index) => index);
    const lists = await Promise.all(starts.map((start) => idsOf(scan({ after: [start], limit: 1 }))));
    expect(lists).toEqual(starts.map((start) => (start < 50 ? [start + 1] : [])));
    expect(replicaSet.calls.map(({ argument }) => [argument].flat().length)).toEqual([50, 20]);
  });

  test('does not wait for another that takes many calls', async () => {
    replicaSet.records.examinedPerCall = 3;
    const { records } = replicaSet;
    const call = records.call.bind(records);
    // The first page takes all the time of a call.
    records.call = (fn, argument, time) => {
      const reply = call(fn, argument, time);
      return { ...reply, status: 'ok', pages: Object(reply)['pages'].slice(0, 1) };
    };
    const long = scan({ filter: none });
    await scan({ limit: 1 });
    expect(replicaSet.calls).toHaveLength(2);
    await long;
    expect(replicaSet.calls.length).toBeGreaterThan(10);
  });

  test('is not read if nothing can match', async () => {
    expect(await scan({ filter: { size: { in: [] } } })).toEqual({
      rows: [],
      answeredBy: null,
      position: null,
    });
    expect(await countOf({ size: { in: [] } })).toBe(0);
    expect(replicaSet.calls).toEqual([]);
  });

  test('fails if its deadline passes between two calls', async () => {
    replicaSet.records.examinedPerCall = 3;
    replicaSet.beforeCall = () => clock.advance(400);
    await expect(scan({ filter: none })).rejects.toThrow(ScanUnfinishedError);
    expect(replicaSet.calls).toHaveLength(3);
  });

  test('does not blame its filter if one call has waited until the deadline', async () => {
    replicaSet.records.examinedPerCall = 3;
    replicaSet.beforeCall = () => clock.advance(1_000);
    await expect(scan({ filter: none })).rejects.toThrow('reads waited 750 ms for a leader or for its reply');
  });

  test('fails if a node does not continue', async () => {
    respondWith({ status: 'ok', pages: [{ rows: [], scanned_to: [7] }] });
    await expect(scan()).rejects.toThrow('A scan that makes no progress');
    expect(replicaSet.calls).toHaveLength(2);
  });
});

test('a list that an older node refuses fails no list that is read together with it', async () => {
  replicaSet.beforeCall = () => {
    if (JSON.stringify(replicaSet.calls.at(-1)?.argument).includes('gt'))
      throw new NodeOutdatedError('instance001');
  };
  const results = await Promise.allSettled([scan({ filter: none }), scan()]);
  expect(results).toMatchObject([{ reason: expect.any(NodeOutdatedError) }, { status: 'fulfilled' }]);
});

test('a count is the sum of its parts', async () => {
  replicaSet.records.examinedPerCall = 7;
  expect(await countOf({ size: { eq: 0 } })).toBe(10);
  expect(replicaSet.calls).toHaveLength(8);
});

describe('linearizable lists and counts', () => {
  test('have a call each, and only those fail that examine too many rows', async () => {
    replicaSet.records.call = (_fn, argument) =>
      JSON.stringify(argument).includes('gt')
        ? { status: 'rejected', code: 'TOO_MANY_EXAMINED', max: 50 }
        : { status: 'ok', pages: [{ rows: [] }] };
    const count = countOf(none, linearizableMode);
    const lists = [scan({ filter: none }, linearizableMode), scan({ limit: 1 }, linearizableMode)];
    const [tooLong, list, counted] = await Promise.allSettled([...lists, count]);
    expect(list).toMatchObject({ status: 'fulfilled', value: { answeredBy: 'instance001' } });
    for (const result of [tooLong, counted]) {
      expect(result).toEqual({ status: 'rejected', reason: new ScanTooLongError(50) });
    }
  });

  test('fail if they come in parts: these are of several moments, and from an older node', async () => {
    replicaSet.records.examinedPerCall = 3;
    await expect(scan({ filter: none }, linearizableMode)).rejects.toThrow(NodeOutdatedError);
    await expect(countOf(none, linearizableMode)).rejects.toThrow(NodeOutdatedError);
    expect(replicaSet.calls).toHaveLength(2);
  });
});

describe('each read sends its consistency and bookmark', () => {
  const bookmark = { requestId: 'abc', appliedAt: 5 };
  const sent = { consistency: 'any', bookmark: { request_id: 'abc', applied_at: 5 } };
  test.each([
    [leaderMode, { consistency: 'leader' }],
    [linearizableMode, { consistency: 'linearizable' }],
    [replicaMode, { consistency: 'any' }],
    [{ ...replicaMode, bookmark }, sent],
    [{ ...nodeMode('instance002'), bookmark }, sent],
  ])('%j', async (mode, options) => {
    await store.read(createRowRead(things, 1, mode));
    await scan({}, mode);
    await countOf({}, mode);
    const expected = { target: mode.target, ...operation, options };
    expect(replicaSet.calls).toMatchObject([
      { fn: 'records.get', ...expected },
      { fn: 'records.pages', ...expected },
      { fn: 'records.count', ...expected },
    ]);
  });
});

test('a bookmark that the cluster does not know is bad input', async () => {
  respondWith({ status: 'rejected', code: 'BOOKMARK_UNKNOWN' });
  await expect(scan({}, replicaMode)).rejects.toMatchObject({
    name: 'BadInputError',
    field: 'read.bookmark',
  });
});

test.each<[string, Reply]>([
  ['without pages', { status: 'ok' }],
  ['with no page', { status: 'ok', pages: [] }],
  ['without rows', { status: 'ok', pages: [{}] }],
  ['with a row that is no list', { status: 'ok', pages: [{ rows: [{ id: 5432 }] }] }],
  ['with an unknown rejection', { status: 'rejected', code: 'EMPLOYEE_NOT_FOUND' }],
])('a reply %s is an error, which has no values for the log', async (_name, reply) => {
  respondWith(reply);
  await expect(scan()).rejects.toThrow(/^[^\d]+$/);
});

test.each([
  ['list', (filter: RowFilter) => scan({ filter })],
  ['count', (filter: RowFilter) => countOf(filter, leaderMode)],
])('a %s passes on the rest of its budget, until the node refuses it', async (_name, read) => {
  const parts = [
    { rows: [], count: 0, scanned_to: [5], examined: 500 },
    { too_expensive: { space: 'things', fields: ['colour'], can_index: false } },
  ];
  const budgets: number[] = [];
  replicaSet.records.call = (_fn, argument) => {
    const part = parts[budgets.push(Object([argument].flat()[0]).budget) - 1];
    return { status: 'ok', pages: [part], ...part };
  };
  await expect(read({ colour: { ne: 'red', contains: 'e' } })).rejects.toThrow(
    'no index can serve it on colour',
  );
  expect(budgets).toEqual([12_000, 11_500]);
});
