import { beforeEach, describe, expect, test } from 'vitest';
import { ScanTooLongError, ScanUnfinishedError } from '../../../src/records/model/errors.js';
import { digestReadResult } from '../../../src/records/protocol/repeated-reads.js';
import type { RowFilter } from '../../../src/records/query/filter.js';
import { repeatableMode } from '../../../src/records/query/read-mode.js';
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

const replyOf = (...answers: readonly object[]): Reply => ({ status: 'ok', answers });

describe('rows by id', () => {
  test('are read 500 at a time; null for those that do not exist', async () => {
    const ids = Array.from({ length: 1001 }, (_, index) => 1001 - index);
    const found = await Promise.all(ids.map((id) => store.read(createRowRead(things, id, leaderMode))));
    expect(found.map((row) => row?.id)).toEqual(ids.map((id) => (id <= 50 ? id : undefined)));
    const asked = replicaSet.calls.flatMap(({ reads }) => reads.map((read) => Object(read).ids.length));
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
    const results = [
      [7, 3],
      [8, 3, 10n ** 17n, 'blue', '2', 'new'],
    ];
    respondWith(replyOf({ results }));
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
    records.call = (request, now) =>
      Object(request).reads[0].ids.length > 2 ? tooLarge : call(request, now);
    const found = await Promise.all(
      [1, 2, 3, 4, 5].map((id) => store.read(createRowRead(things, id, leaderMode))),
    );
    expect(found.map((row) => row?.id)).toEqual([1, 2, 3, 4, 5]);
  });

  test('fail a list, and no list that is read together with it', async () => {
    const { records } = replicaSet;
    const call = records.call.bind(records);
    records.call = (request, now) =>
      JSON.stringify(request).includes('"limit":10') ? tooLarge : call(request, now);
    const [large, small] = await Promise.allSettled([scan(), scan({ limit: 2 })]);
    expect(large).toMatchObject({ reason: limited('replyBytes', 1000) });
    expect(small).toMatchObject({ status: 'fulfilled' });
  });

  test('fail an operation that has read too much, and no other', async () => {
    respondWith(replyOf({ results: [[[1, 1]]], bytes: 20 * 2 ** 20 }));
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

  test('shares calls with others: up to 200 reads each', async () => {
    const starts = Array.from({ length: 210 }, (_, index) => index);
    const lists = await Promise.all(starts.map((start) => idsOf(scan({ after: [start], limit: 1 }))));
    expect(lists).toEqual(starts.map((start) => (start < 50 ? [start + 1] : [])));
    expect(replicaSet.calls.map(({ reads }) => reads.length)).toEqual([200, 10]);
  });

  test('does not wait for another that takes many calls', async () => {
    replicaSet.records.examinedPerCall = 3;
    const long = scan({ filter: none });
    await scan({ limit: 1 });
    expect(replicaSet.calls.length).toBeLessThan(5);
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
    replicaSet.beforeCall = () => clock.advance(200);
    await expect(scan({ filter: none })).rejects.toThrow(ScanUnfinishedError);
    expect(replicaSet.calls).toHaveLength(5);
  });

  test('does not blame its filter if one call has waited until the deadline', async () => {
    replicaSet.records.examinedPerCall = 3;
    replicaSet.beforeCall = () => clock.advance(1_000);
    await expect(scan({ filter: none })).rejects.toThrow(
      'reads waited 1000 ms for a leader or for its reply',
    );
  });

  test('fails if a node does not continue', async () => {
    respondWith(replyOf({ results: [[]], scanned_to: [7] }));
    await expect(scan()).rejects.toThrow('A scan that makes no progress');
    expect(replicaSet.calls).toHaveLength(2);
  });
});

test('a list that a node refuses fails no list that is read together with it', async () => {
  replicaSet.beforeCall = () => {
    if (JSON.stringify(replicaSet.calls.at(-1)?.reads).includes('gt'))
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

describe('a linearizable list that a node defers', () => {
  const deferral = replyOf({ results: [], is_deferred: true });

  test('is sent again with a timeout', async () => {
    respondWith(deferral, replyOf({ results: [7] }));
    expect(await countOf(none, linearizableMode)).toBe(7);
    expect(replicaSet.calls.map(({ request }) => 'timeout' in request)).toEqual([false, true]);
  });

  test('fails if it examines too many rows', async () => {
    respondWith(deferral, replyOf({ results: [], exceeded: 'rows', max: 50 }));
    await expect(countOf(none, linearizableMode)).rejects.toEqual(new ScanTooLongError(50));
  });

  test('fails if its rows are too large', async () => {
    respondWith(deferral, replyOf({ results: [], exceeded: 'bytes', max: 1000 }));
    await expect(scan({}, linearizableMode)).rejects.toMatchObject(limited('replyBytes', 1000));
  });
});

test('rows and pages with digests share a call, and each row gets its digest', async () => {
  const [first, second] = rows;
  respondWith(
    replyOf({ results: [null, first], digests: ['a'] }, { results: [[first, second]], digests: ['a', 'b'] }),
  );
  const results = await Promise.all([
    store.read(createRowRead(things, 99, repeatableMode)),
    store.read(createRowRead(things, 1, repeatableMode)),
    scan({}, repeatableMode),
  ]);
  expect(results.map(digestReadResult)).toEqual(['', 'a', 'ab']);
  expect(replicaSet.calls).toMatchObject([{ request: { digests: true } }]);
});

test('a client that disconnects cancels a call that is only its own, but not a shared one', async () => {
  const { signal } = new AbortController();
  const own = store.during({ ...operation, signal });
  const later = store.during({ deadlineAt: operation.deadlineAt + 1 });
  await Promise.all([own.read(byId), own.read(createRowRead(things, 1, leaderMode))]);
  await Promise.all([own.read(byId), later.read(byId)]);
  expect(replicaSet.calls).toMatchObject([
    { signal, deadlineAt: operation.deadlineAt },
    { signal: null, deadlineAt: operation.deadlineAt + 1 },
  ]);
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
    const expected = { target: mode.target, ...operation, request: options };
    expect(replicaSet.calls).toMatchObject([
      { reads: [{ kind: 'rows' }], ...expected },
      { reads: [{ kind: 'page' }], ...expected },
      { reads: [{ kind: 'count' }], ...expected },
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
  ['without answers', { status: 'ok' }],
  ['with no answer', replyOf()],
  ['without rows', replyOf({ results: [null] })],
  ['with a row that is no list', replyOf({ results: [[{ id: 5432 }]] })],
  ['with an unknown rejection', { status: 'rejected', code: 'EMPLOYEE_NOT_FOUND' }],
])('a reply %s is an error, which has no values for the log', async (_name, reply) => {
  respondWith(reply);
  await expect(scan()).rejects.toThrow(/^[^\d]+$/);
});
