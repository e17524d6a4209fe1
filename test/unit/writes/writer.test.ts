import { beforeEach, describe, expect, test } from 'vitest';
import { IdempotencyKeyReusedError, IdsExhaustedError } from '../../../src/records/model/errors.js';
import { findSpace, type Space } from '../../../src/records/model/space.js';
import type { WriteAttempt } from '../../../src/records/protocol/writes.js';
import { decodeBookmark } from '../../../src/records/query/bookmark.js';
import type {
  FieldValues,
  WriteOrigin,
  WriteStep,
  Write,
  CommittedWrite,
} from '../../../src/records/query/write.js';
import { createWriter } from '../../../src/records/store/writer.js';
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
let write: (given: Write, attempt: WriteAttempt) => Promise<CommittedWrite>;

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
  const writer = createWriter({ home: replicaSet }, null);
  write = (given, attempt) => writer(given, attempt, { deadlineAt: clock.now() + 1500 });
});

const callWith = (idempotencyKey: string, repeatableBy: string | null = null) => ({
  idempotencyKey,
  repeatableBy,
  permissions: { has: () => true },
  author: { subject: 'ann', operation: 'test' },
});
function writeOf(origin: WriteOrigin, space: Space, steps: readonly WriteStep[]): Write {
  if ('name' in origin) return { mode: 'code', origin, spaces: [space], steps, reads: [] };
  return { mode: 'client', origin, spaces: [space], steps };
}
const add = (space: Space, ...rows: readonly WriteStep<'add'>['values'][]) =>
  writeOf(
    { kind: 'list' },
    space,
    rows.map((values, index) => ({ kind: 'add', space, path: `input.rows[${index}]`, values })),
  );
const update = (space: Space, row: { id: number; changes: FieldValues; expected: FieldValues }) =>
  writeOf({ kind: 'row' }, space, [{ kind: 'update', space, path: 'input', ...row }]);
const remove = (space: Space, value: number) =>
  writeOf({ kind: 'row' }, space, [{ kind: 'remove', space, path: 'input', id: value, expected: {} }]);
/** Every write gets this reply. */
const respondWith = (reply: Reply) => (replicaSet.records.call = () => reply);

test('a write carries its key and its sender', async () => {
  // Without the last fields if they have no value: a node with an older declaration does not know them.
  await write(add(desks, [null, 1, null], [9, 2, 'red']), callWith('abc', 'ada'));
  expect(replicaSet.writes[0]).toMatchObject({
    request: {
      op: 'write',
      space: 'desks',
      request_id: 'abc',
      repeatable_by: 'ada',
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
  const { rows: added } = await write(add(rooms, [9, 'Green'], [8, 'Pink']), callWith('a'));
  expect(added).toMatchObject([
    { id: 9, roomTitle: 'Green' },
    { id: 8, roomTitle: 'Pink' },
  ]);
  const paint = { id: 7, changes: { colour: 'red' }, expected: { colour: null } };
  const { rows: changed } = await write(update(desks, paint), callWith('b'));
  expect(changed).toMatchObject([{ id: 7, officeRoomId: 1, colour: 'red' }]);
  expect((await write(remove(desks, 7), callWith('c'))).rows).toMatchObject([{ id: 7, colour: 'red' }]);
});

test('a repetition gets the first result and its bookmark; with the key of another request it is rejected', async () => {
  const appliedAt = clock.date().getTime();
  const first = await write(remove(desks, 7), callWith('abc', 'ada'));
  expect(decodeBookmark(first.bookmark, '')).toEqual({ requestId: 'abc', appliedAt });
  clock.advance(500);
  expect(await write(remove(desks, 7), callWith('abc', 'ada'))).toEqual(first);
  await expect(write(remove(desks, 8), callWith('abc', 'ada'))).rejects.toThrow(IdempotencyKeyReusedError);
  await expect(write(remove(desks, 7), callWith('abc', 'bob'))).rejects.toThrow(IdempotencyKeyReusedError);
});

describe('a rejection has its code, the id of the row, and the path of the input', () => {
  test.each<[string, () => Promise<unknown>, object]>([
    [
      'an id that is taken',
      () => write(add(rooms, [3, 'Green'], [2, 'Pink']), callWith('a')),
      {
        code: 'OFFICE_ROOM_EXISTS',
        id: '2',
        field: 'input.rows[1].id',
        message: 'OfficeRoom 2 exists already',
      },
    ],
    [
      'a unique value that another row has',
      () => write(add(rooms, [3, 'Blue']), callWith('a')),
      {
        code: 'OFFICE_ROOM_EXISTS',
        id: '1',
        field: 'input.rows[0].roomTitle',
        message: 'OfficeRoom 1 has the same roomTitle',
      },
    ],
    [
      'a reference to nothing',
      () => write(update(desks, { id: 7, changes: { office_room_id: 5 }, expected: {} }), callWith('a')),
      {
        code: 'OFFICE_ROOM_NOT_FOUND',
        id: '5',
        field: 'input.officeRoomId',
        message: 'OfficeRoom 5 does not exist',
      },
    ],
    [
      'a row that does not exist',
      () => write(remove(desks, 8), callWith('a')),
      { code: 'DESK_NOT_FOUND', id: '8', field: 'input.id' },
    ],
    [
      'a row that is not as expected',
      () => write(update(desks, { id: 7, changes: {}, expected: { colour: 'red' } }), callWith('a')),
      { code: 'DESK_CHANGED', id: '7', field: 'input.expected' },
    ],
    [
      'a row that others refer to',
      () => write(remove(rooms, 1), callWith('a')),
      { code: 'OFFICE_ROOM_IN_USE', id: '1', field: 'input.id' },
    ],
  ])('%s', async (_name, send, expected) => {
    await expect(send()).rejects.toMatchObject({ name: 'RecordError', ...expected });
  });
});

test('a cluster without ids left is an error of its own', async () => {
  respondWith({ status: 'rejected', code: 'IDS_EXHAUSTED' });
  await expect(write(add(rooms, [null, 'Green']), callWith('a'))).rejects.toThrow(IdsExhaustedError);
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
  await expect(write(remove(desks, 7), callWith('abc'))).rejects.toMatchObject({
    name: 'MutationOutcomeUnknownError',
    details: { idempotencyKey: 'abc' },
    cause: unknown,
  });
  await expect(write(remove(desks, 7), callWith('abc'))).rejects.toBe(unavailable);
});

test.each<[string, Reply]>([
  ['without its row', { status: 'ok', rows: [], applied_at: 5 }],
  ['without its place in the order of writes', { status: 'ok', rows: [[7, 1]] }],
  ['with an unknown rejection', { status: 'rejected', code: 'LATER' }],
])('a reply %s is an error', async (_name, reply) => {
  respondWith(reply);
  await expect(write(remove(desks, 7), callWith('a'))).rejects.toThrow(
    /one row for each|valid applied_at|LATER/,
  );
});
