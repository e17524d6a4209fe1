import { setImmediate } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { FilterTooExpensiveError, ShareExceededError } from '../../../src/records/model/errors.js';
import { findField } from '../../../src/records/model/space.js';
import { leaderMode, repeatableMode } from '../../../src/records/query/read-mode.js';
import { createRowRead, type Read } from '../../../src/records/query/read.js';
import type { Store } from '../../../src/records/store/store.js';
import {
  ClusterUnavailableError,
  NodeOutdatedError,
  NotAvailableError,
} from '../../../src/replicaset/errors.js';
import { NodeError } from '../../../src/tarantool/errors.js';
import { FakeRecords } from '../../support/fakes/fake-records.js';
import { FakeReplicaSet, type RecordedCall } from '../../support/fakes/fake-replica-set.js';
import { ManualClock } from '../../support/fakes/manual-clock.js';
import { commentsOf, createTrackerRows, createUserStores, declareTracker, toCount, upTo } from './tracker.js';

const { spaces, issues, comments } = declareTracker();

let clock: ManualClock;
let home: FakeReplicaSet;
let as: (subject: string) => Store;

beforeEach(() => {
  clock = new ManualClock();
  home = new FakeReplicaSet(clock, new FakeRecords(spaces, createTrackerRows(4)));
  as = createUserStores({ spaces, home, router: null, clock });
  vi.useFakeTimers({ toFake: ['setTimeout'] });
});
afterEach(() => void vi.useRealTimers());

const page = (issueId: number) => commentsOf(comments, issueId);
const count = (issueId: number) => toCount(page(issueId));
const issue = (id: number) => createRowRead(issues, id, leaderMode);
const comment = (id: number) => createRowRead(comments, id, leaderMode);
const readAll = (store: Store, reads: readonly Read[]) => Promise.all(reads.map((read) => store.read(read)));
const listSent = () => home.calls.map(({ reads }) => reads);
const isLong = ({ request }: RecordedCall): boolean => 'timeout' in request;
const missingIndex = { space: 'comments', fields: ['body'] };
const deferral = { results: [], is_deferred: true, missing_index: missingIndex };

/** Gives each of the next calls one of these answers. */
function answerWith(...answers: readonly object[]): void {
  const call = vi.spyOn(home.records, 'call');
  for (const answer of answers) call.mockReturnValueOnce({ status: 'ok', answers: [answer] });
}

test('rows, pages and counts share a call, and the lists of all parents a read', async () => {
  const results = await readAll(as('ann'), [
    page(1),
    count(1),
    page(2),
    count(2),
    count(1),
    comment(1),
    comment(3),
    issue(2),
  ]);
  expect(results).toMatchObject([
    { rows: [{ id: 1 }, { id: 2 }] },
    2,
    { rows: [] },
    0,
    2,
    { id: 1 },
    null,
    null,
  ]);
  const each = { field: 'issue_id', values: [1, 2] };
  expect(listSent()).toMatchObject([
    [
      { kind: 'rows', ids: [2], access: true },
      { kind: 'page', each, select: ['id'] },
      { kind: 'count', each },
      { kind: 'rows', ids: [1, 3], access: { $related: [{ space: 'issues' }] } },
    ],
  ]);
});

test('callers with different rules share a call, but no result', async () => {
  const results = await Promise.all(
    ['ann', 'bob'].map((name) => readAll(as(name), [count(1), comment(1), issue(1)])),
  );
  expect(results).toMatchObject([
    [2, { id: 1 }, { id: 1 }],
    [0, null, null],
  ]);
  expect(home.calls).toHaveLength(1);
});

test('a copy of a nested list with another filter is read by that filter', async () => {
  expect(await readAll(as('ann'), [count(1), { ...count(1), filter: {} }])).toEqual([2, 4]);
});

test('rows have the selected fields, and the fields of a rule that the gateway tests', async () => {
  const fields = [...comments.key, findField('body', comments)];
  const rows = await readAll(as('ann'), [
    { ...issue(1), fields: issues.key },
    { ...comment(1), fields },
  ]);
  expect(rows).toMatchObject([{ id: 1 }, { id: 1, body: 'comment 1' }]);
  expect(listSent()).toMatchObject([[{ select: ['id', 'owner'] }, { select: ['id', 'body'] }]]);
});

test('a read has 500 keys at most, and a call 200 reads', async () => {
  await readAll(as('ann'), upTo(501).map(issue));
  await readAll(
    as('ann'),
    upTo(201).map((limit) => ({ ...page(1), limit })),
  );
  expect(listSent()).toMatchObject([
    [{ ids: { length: 500 } }, { ids: [501] }],
    { length: 200 },
    { length: 1 },
  ]);
});

test('lists that a node stops or does not reach are completed', async () => {
  home.records.examinedPerCall = 3;
  const results = await readAll(as('ann'), [count(1), count(2), count(3), page(3)]);
  expect(results).toMatchObject([2, 0, 2, { rows: [{ id: 5 }, { id: 6 }] }]);
});

describe('a deferred list', () => {
  test('is sent again alone, in a long call', async () => {
    answerWith({ ...deferral, results: [2] });
    expect(await readAll(as('ann'), [1, 3, 2].map(count))).toEqual([2, 2, 0]);
    expect(home.calls.filter(isLong)).toMatchObject([{ reads: [{ each: { values: [3] } }] }]);
  });

  test('names its index at the deadline', async () => {
    answerWith(deferral, { results: [], is_timed_out: true, seconds: 3_600 });
    home.beforeCall = ({ request }) => clock.advance(1_000 * (Object(request).timeout ?? 0));
    await expect(as('ann').read(page(1))).rejects.toMatchObject({
      code: 'DEADLINE_EXCEEDED',
      message: expect.stringContaining('declare index: true for body'),
      details: missingIndex,
    });
  });

  test('does not blame its filter if a reply has taken nearly all of its time', async () => {
    answerWith({ ...deferral, seconds: 0.005 }, { results: [], is_timed_out: true });
    home.beforeCall = ({ deadlineAt }) => clock.advance(deadlineAt - 10 - clock.now());
    await expect(as('ann').read(page(1))).rejects.toThrow(
      /reads waited \d+ ms for a leader or for its reply/,
    );
  });

  test.each([
    ['blames its filter if its long call is late', () => {}, 'while rows were being examined'],
    [
      'does not blame its filter if the leader changes in its long call',
      () => home.elect('instance002'),
      'No reply',
    ],
  ])('%s', async (_name, meanwhile, message) => {
    answerWith(deferral);
    home.beforeCall = (call) => {
      if (!isLong(call)) return;
      const waitedMs = call.deadlineAt - clock.now();
      clock.advance(waitedMs);
      meanwhile();
      throw new ClusterUnavailableError({
        summary: 'No reply',
        term: 1,
        lastLeader: null,
        waitedMs,
        hasExpiredWithLeader: true,
      });
    };
    await expect(as('ann').read(page(1))).rejects.toThrow(message);
  });

  test('shares its long call with equal lists', async () => {
    answerWith(deferral);
    await Promise.all(upTo(5).map(() => as('ann').read(page(1))));
    expect(home.calls).toHaveLength(2);
  });

  test('is given up if a join only tries it', async () => {
    answerWith(deferral);
    await expect(as('ann').read({ ...page(1), isTentative: true })).rejects.toThrow(FilterTooExpensiveError);
  });
});

test.each([
  ['read', count(99), new NotAvailableError({ message: 'Add an index' })],
  ['read', count(99), new NodeOutdatedError('instance001')],
  [
    'key',
    issue(99),
    new NodeError('NODE_FAILURE', { node: 'instance001', outcome: 'not-applied', message: 'A bad row' }),
  ],
])('a failing %s fails no other caller (%#)', async (_name, read: Read, error) => {
  home.beforeCall = ({ reads }) => {
    if (JSON.stringify(reads).includes('99')) throw error;
  };
  const results = await Promise.allSettled([as('bob').read(read), readAll(as('ann'), [issue(1), count(1)])]);
  expect(results).toMatchObject([{ reason: error }, { value: [{ id: 1 }, 2] }]);
});

test('large rows count only for the operation that reads them', async () => {
  answerWith({
    results: [
      [1, 'ann', ''],
      [2, 'bob', 'x'.repeat(10_000)],
    ],
    bytes: 80 * 2 ** 20,
  });
  const results = await Promise.allSettled([as('ann').read(issue(1)), as('bob').read(issue(2))]);
  expect(results).toMatchObject([
    { value: { id: 1 } },
    { reason: { extensions: { limit: 'responseBytes' } } },
  ]);
});

test.each([{ results: [] }, { results: [1, 2] }, { results: ['x'] }])(
  'the answer %j is an error',
  async (answer) => {
    answerWith(answer);
    await expect(as('ann').read(count(1))).rejects.toThrow(TypeError);
  },
);

test.each([repeatableMode, { ...leaderMode, assurance: 'linearizable' } as const])(
  'with %j, each list is a read of its own, and only a linearizable list has a budget',
  async (mode) => {
    const expensive = { ...count(1), filter: { id: { ne: 1 } } };
    await readAll(as('ann'), [expensive]);
    await readAll(
      as('ann'),
      [page(1), page(2), expensive].map((read) => ({ ...read, mode })),
    );
    const [[usual] = [], ...others] = listSent();
    expect(usual).not.toHaveProperty('budget');
    expect(others).toMatchObject([[{ kind: 'page' }, { kind: 'page' }, { kind: 'count' }]]);
    expect(others.flat().map((read) => 'budget' in read)).toEqual([false, false, mode !== repeatableMode]);
    expect(others.flat().filter((read) => 'each' in read)).toEqual([]);
  },
);

async function advance(ms: number): Promise<void> {
  clock.advance(ms);
  vi.advanceTimersByTime(ms);
  // One turn of the event loop starts the wave, and the next follows its calls.
  await setImmediate();
  await setImmediate();
}

describe('while calls get no reply', () => {
  const never = new Promise<void>(() => {});

  test('a caller has two scans in flight, its other reads are served, and further scans are refused early', async () => {
    answerWith(...upTo(50).map(() => deferral));
    home.beforeCall = (call) => (isLong(call) ? never : undefined);
    const errors: unknown[] = [];
    for (const id of upTo(50))
      as('ann')
        .read(page(id))
        .catch((error: unknown) => errors.push(error));
    await advance(0);
    expect(await readAll(as('ann'), [issue(1), count(1)])).toMatchObject([{ id: 1 }, 2]);
    expect(home.calls.filter(isLong)).toHaveLength(2);

    await advance(1_000);
    expect(errors).toHaveLength(38);
    expect(errors[0]).toBeInstanceOf(ShareExceededError);
  });

  test('plain rows are read at once, and lists as soon as those calls count as stalled', async () => {
    home.beforeCall = () => (home.calls.length === 1 ? never : undefined);
    for (const number of upTo(100)) void as(`user ${number}`).read(count(1));
    await advance(0);
    const counting = as('ann').read(count(1));
    expect(await as('ann').read(issue(1))).toMatchObject({ id: 1 });
    expect(listSent()[1]).toMatchObject([{ kind: 'rows' }]);
    await advance(50);
    expect(await counting).toBe(2);
  });

  test('each operation waits for a leader with a call of its own', async () => {
    home.beforeCall = () => never;
    home.loseLeader();
    for (const id of upTo(100)) void readAll(as('ann'), [count(id), issue(id)]);
    await advance(0);
    expect(home.calls).toHaveLength(100);
  });
});
