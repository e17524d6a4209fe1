import { beforeEach, describe, expect, test } from 'vitest';
import { readConnection } from '../../../src/records/api/connection.js';
import { parsePageRequest, type PageArgs } from '../../../src/records/api/page.js';
import { FakeRecords } from '../../support/fakes/fake-records.js';
import { FakeReplicaSet } from '../../support/fakes/fake-replica-set.js';
import { ManualClock } from '../../support/fakes/manual-clock.js';
import { leaderMode } from '../../support/read-modes.js';
import { storesOn } from '../../support/store.js';
import { spaceWith } from '../spaces/declared.js';

/* That pages have the right rows is proved in page.properties.test.ts. */

const things = spaceWith(
  { name: 'name', type: 'string' },
  { name: 'box_id', type: 'unsigned', references: 'things', is_nullable: true },
);
const [, , boxId] = things.fields;

let replicaSet: FakeReplicaSet;
let read: (args: PageArgs, boxOf?: number) => ReturnType<typeof readConnection>;

beforeEach(() => {
  const clock = new ManualClock();
  const rows = Array.from({ length: 30 }, (_, index) => [index + 1, 'x', (index % 3) + 1] as const);
  replicaSet = new FakeReplicaSet(clock, new FakeRecords([things], { things: rows }));
  const open = storesOn(replicaSet, clock);
  read = (args, id) => {
    const reference = id === undefined || boxId === undefined ? null : { field: boxId, id };
    const request = parsePageRequest(things, args, { refersTo: reference });
    return readConnection(request, open({ deadlineAt: clock.now() + 1000 }), leaderMode);
  };
});

const idsOf = async (page: ReturnType<typeof read>) => (await page).nodes.map(({ id }) => id);
/** The cursor of the row with this id. */
const cursorOf = async (id: number, args: PageArgs = {}): Promise<string> => {
  const edges = (await read({ ...args, first: 200 })).edges();
  return edges.find(({ node }) => node.id === id)?.cursor ?? 'There is no such row';
};

describe('a page', () => {
  test('has 20 rows by default, by id', async () => {
    expect(await idsOf(read({}))).toEqual(Array.from({ length: 20 }, (_, index) => index + 1));
  });

  test('is empty between two neighbours, and knows that there are others', async () => {
    const { nodes, pageInfo } = await read({ after: await cursorOf(2), before: await cursorOf(3), last: 5 });
    expect(nodes).toEqual([]);
    expect(pageInfo).toMatchObject({ startCursor: null, endCursor: null });
    expect([await pageInfo.hasPreviousPage(), await pageInfo.hasNextPage()]).toEqual([false, true]);
  });

  test('can continue in the other direction with the same cursor', async () => {
    const after = await cursorOf(3);
    expect(await idsOf(read({ after, orderBy: { field: 'ID', direction: 'DESC' } }))).toEqual([2, 1]);
  });

  test('continues after a row that was removed', async () => {
    const after = await cursorOf(2);
    const { rows } = replicaSet.records.space('things');
    rows.delete(1);
    rows.delete(2);
    const { nodes, pageInfo } = await read({ first: 1, after });
    expect(nodes.map(({ id }) => id)).toEqual([3]);
    expect(await pageInfo.hasPreviousPage()).toBe(false);
  });

  test('costs one call; the far end and the total cost one more each, if they are selected', async () => {
    const after = await cursorOf(1);
    replicaSet.calls.length = 0;
    const page = await read({ first: 2, after });
    expect([page.edges().length, await page.pageInfo.hasNextPage()]).toEqual([2, true]);
    expect(replicaSet.calls.map(({ request }) => request.op)).toEqual(['read']);
    await page.pageInfo.hasPreviousPage();
    await page.totalCount();
    expect(replicaSet.calls.map(({ reads }) => reads[0]?.kind)).toEqual(['page', 'page', 'count']);
  });
});

describe('a page of the rows that refer to another', () => {
  test.each<[filter: object, ids: readonly number[]]>([
    [{}, [2, 5, 8]],
    [{ boxId: { eq: '2' } }, [2, 5, 8]],
    [{ boxId: { in: ['1', '2'] } }, [2, 5, 8]],
    [{ boxId: { isNull: false } }, [2, 5, 8]],
    [{ boxId: { eq: '1' } }, []],
    [{ boxId: { in: ['1', '3'] } }, []],
    [{ boxId: { isNull: true } }, []],
    [{ name: { eq: 'y' } }, []],
  ])('passes its filter, too: %j', async (filter, ids) => {
    expect(await idsOf(read({ first: 3, filter }, 2))).toEqual(ids);
  });

  test('has cursors of its own', async () => {
    const cursor = (await read({ first: 1 }, 2)).pageInfo.endCursor;
    expect(await idsOf(read({ first: 1, after: cursor }, 2))).toEqual([5]);
    expect(() => read({ after: cursor }, 3)).toThrow('after must be a cursor from the same filter');
  });
});

test.each<[PageArgs, string]>([
  [{ first: 0 }, 'first must be from 1 to 200'],
  [{ first: 201 }, 'first must be from 1 to 200'],
  [{ last: -1 }, 'last must be from 1 to 200'],
  [{ first: 1, last: 1 }, 'last must not be given together with first'],
  [{ after: 'garbage' }, 'after must be a cursor from edges or pageInfo'],
  [{ before: '' }, 'before must be a cursor from edges or pageInfo'],
])('%j is rejected', (args, message) => {
  expect(() => parsePageRequest(things, args)).toThrow(message);
});
