import { beforeEach, describe, expect, test } from 'vitest';
import { decodeBookmark } from '../../../src/records/bookmark.js';
import { IdempotencyKeyReusedError, IdsExhaustedError, RecordError } from '../../../src/records/errors.js';
import { findSpace } from '../../../src/records/space.js';
import { RecordWriter, type NewRow } from '../../../src/records/writer.js';
import { ClusterUnavailableError, OutcomeUnknownError } from '../../../src/replicaset/errors.js';
import type { Reply } from '../../../src/tarantool/reply.js';
import { FakeRecords } from '../../support/fakes/fake-records.js';
import { FakeReplicaSet } from '../../support/fakes/fake-replica-set.js';
import { ManualClock } from '../../support/fakes/manual-clock.js';
import { declare } from '../../support/spaces.js';

const id = { name: 'id', type: 'unsigned' };
const spaces = declare({
  office_rooms: { fields: [id, { name: 'room_title', type: 'string', unique: true }] },
  desks: {
    fields: [
      id,
      { name: 'office_room_id', type: 'unsigned', references: 'office_rooms' },
      { name: 'colour', type: 'string', is_nullable: true },
    ],
  },
});
const rooms = findSpace('office_rooms', spaces);
const desks = findSpace('desks', spaces);

let clock: ManualClock;
let replicaSet: FakeReplicaSet;
let writer: RecordWriter;

beforeEach(() => {
  clock = new ManualClock();
  const records = new FakeRecords(spaces, {
    office_rooms: [
      [1, 'Blue'],
      [2, 'Red'],
    ],
    desks: [[7, 1, null]],
  });
  replicaSet = new FakeReplicaSet(clock, records);
  writer = new RecordWriter(replicaSet, clock);
});

const callWith = (idempotencyKey: string, repeatableBy: string | null = null) => ({
  idempotencyKey,
  repeatableBy,
  deadlineAt: clock.now() + 1500,
});
const newRows = (...values: readonly NewRow['values'][]): readonly NewRow[] =>
  values.map((each, index) => ({ values: each, path: `input.rows[${index}]` }));
/** Every write gets this reply. */
const respondWith = (reply: Reply) => (replicaSet.records.call = () => reply);

const byId = (value: number) => ({ id: value, expected: {} });

test('a write carries its key, and its deadline as wall-clock time for older nodes', async () => {
  // Without the last fields if they have no value: an older node does not know them.
  await writer.add(desks, newRows([null, 1, null], [9, 2, 'red']), callWith('abc', 'ada'));
  expect(replicaSet.writes[0]).toMatchObject({
    fn: 'records.write',
    argument: {
      space: 'desks',
      request_id: 'abc',
      repeatable_by: 'ada',
      deadline: clock.date().getTime() + 1500,
      operation: 'add',
      arguments: {
        rows: [
          [null, 1],
          [9, 2, 'red'],
        ],
      },
    },
  });
});

test('results are rows: as added, as changed, as removed', async () => {
  const { result: added } = await writer.add(rooms, newRows([9, 'Green'], [8, 'Pink']), callWith('a'));
  expect(added).toMatchObject([
    { id: 9, roomTitle: 'Green' },
    { id: 8, roomTitle: 'Pink' },
  ]);
  const update = { id: 7, changes: { colour: 'red' }, expected: { colour: null } };
  const { result: changed } = await writer.update(desks, update, callWith('b'));
  expect(changed).toMatchObject({ id: 7, officeRoomId: 1, colour: 'red' });
  expect((await writer.remove(desks, byId(7), callWith('c'))).result).toMatchObject({ id: 7, colour: 'red' });
  const repaint = [8, 9].map((room) => ({ id: room, changes: { room_title: `Room ${room}` }, expected: {} }));
  const { result: all } = await writer.updateAll(rooms, repaint, {
    ...callWith('d'),
    mutation: 'number',
    args: {},
  });
  expect(all).toMatchObject([{ roomTitle: 'Room 8' }, { roomTitle: 'Room 9' }]);
});

test('a repetition gets the first result and its bookmark; with the key of another request it is rejected', async () => {
  const appliedAt = clock.date().getTime();
  const first = await writer.remove(desks, byId(7), callWith('abc', 'ada'));
  expect(decodeBookmark(first.bookmark, '')).toEqual({ requestId: 'abc', appliedAt });
  clock.advance(500);
  expect(await writer.remove(desks, byId(7), callWith('abc', 'ada'))).toEqual(first);
  await expect(writer.remove(desks, byId(8), callWith('abc', 'ada'))).rejects.toThrow(
    IdempotencyKeyReusedError,
  );
  await expect(writer.remove(desks, byId(7), callWith('abc', 'bob'))).rejects.toThrow(
    IdempotencyKeyReusedError,
  );
});

describe('a rejection has its code, the id of the row, and the path of the input', () => {
  test.each<[string, () => Promise<unknown>, Partial<RecordError>]>([
    [
      'an id that is taken',
      () => writer.add(rooms, newRows([3, 'Green'], [2, 'Pink']), callWith('a')),
      {
        code: 'OFFICE_ROOM_EXISTS',
        id: '2',
        field: 'input.rows[1].id',
        message: 'OfficeRoom 2 exists already',
      },
    ],
    [
      'a unique value that another row has',
      () => writer.add(rooms, newRows([3, 'Blue']), callWith('a')),
      {
        code: 'OFFICE_ROOM_EXISTS',
        id: '1',
        field: 'input.rows[0].roomTitle',
        message: 'OfficeRoom 1 has the same roomTitle',
      },
    ],
    [
      'a reference to nothing',
      () => writer.update(desks, { id: 7, changes: { office_room_id: 5 }, expected: {} }, callWith('a')),
      {
        code: 'OFFICE_ROOM_NOT_FOUND',
        id: '5',
        field: 'input.officeRoomId',
        message: 'OfficeRoom 5 does not exist',
      },
    ],
    [
      'a row that does not exist',
      () => writer.remove(desks, byId(8), callWith('a')),
      { code: 'DESK_NOT_FOUND', id: '8', field: 'input.id' },
    ],
    [
      'a row that is not as expected',
      () => writer.update(desks, { id: 7, changes: {}, expected: { colour: 'red' } }, callWith('a')),
      { code: 'DESK_CHANGED', id: '7', field: 'input.expected' },
    ],
    [
      'a row that others refer to',
      () => writer.remove(rooms, byId(1), callWith('a')),
      { code: 'OFFICE_ROOM_IN_USE', id: '1', field: 'input.id' },
    ],
  ])('%s', async (_name, write, expected) => {
    await expect(write()).rejects.toMatchObject({ name: 'RecordError', ...expected });
  });
});

test('a cluster without ids left is an error of its own', async () => {
  respondWith({ status: 'rejected', code: 'IDS_EXHAUSTED' });
  await expect(writer.add(rooms, newRows([null, 'Green']), callWith('a'))).rejects.toThrow(IdsExhaustedError);
});

test('an unknown outcome names the key to repeat the mutation with; other failures are those of the replica set', async () => {
  const unknown = new OutcomeUnknownError({ message: 'Connection lost', node: 'instance001' });
  const unavailable = new ClusterUnavailableError({
    summary: 'No leader',
    term: 7,
    lastLeader: null,
    waitedMs: 5,
  });
  const failures: Error[] = [unknown, unavailable];
  replicaSet.beforeCall = () => Promise.reject(failures.shift());
  await expect(writer.remove(desks, byId(7), callWith('abc'))).rejects.toMatchObject({
    name: 'MutationOutcomeUnknownError',
    idempotencyKey: 'abc',
    cause: unknown,
  });
  await expect(writer.remove(desks, byId(7), callWith('abc'))).rejects.toBe(unavailable);
});

test.each<[string, Reply]>([
  ['without its row', { status: 'ok', rows: [], applied_at: 5 }],
  ['without its place in the order of writes', { status: 'ok', rows: [[7, 1]] }],
  ['with an unknown rejection', { status: 'rejected', code: 'LATER' }],
])('a reply %s is an error', async (_name, reply) => {
  respondWith(reply);
  await expect(writer.remove(desks, byId(7), callWith('a'))).rejects.toThrow(
    /Not one row|without its place|LATER/,
  );
});
