import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { ShardedCluster } from '../../support/sharded-cluster.js';

/* Serializable own mutations with shards. The ids 1 to 14 are on `shard-a`, and 15 to 29 on `shard-b`. */

const id = { name: 'id', type: 'unsigned' };
const spaces = {
  rooms: { sharding_key: ['id'], fields: [id], rows: [[1], [2], [20]] },
  seats: {
    sharding_key: ['room_id'],
    key: ['room_id', 'number'],
    fields: [
      { name: 'room_id', type: 'unsigned', references: 'rooms' },
      { name: 'number', type: 'unsigned' },
    ],
  },
};
const operations = `
import { mutation, OperationError, t } from 'employee-gateway';
export const book = mutation(
  { args: { room: t.id, other: t.optional(t.id), all: t.optional(t.boolean) }, returns: t.int, writes: ['seats'] },
  async ({ room, other, all }, db) => {
    if (other) await db.rooms.get(other);
    const number = await db.seats.count(all ? {} : { roomId: { eq: room } });
    if (number === 12) throw new OperationError('FULL', 'The room is full');
    db.seats.add({ roomId: room, number });
  },
  ({ seats }) => seats[0].number,
);`;

let cluster: ShardedCluster;
let gateway: TestGateway;

beforeAll(async () => {
  cluster = await ShardedCluster.prepare({ spaces });
  await mkdir(join(cluster.nodes.directory, 'operations'));
  await writeFile(join(cluster.nodes.directory, 'operations/own.js'), operations);
  await cluster.start();
  gateway = await startGateway(cluster.nodes, { RATE_LIMIT: '0' });
});
afterAll(async () => {
  await gateway.stop();
  await cluster.nodes.stop();
});

const book = (args: string): Promise<unknown> =>
  gateway.ask(`mutation { book(${args}) }`).then(
    (data) => Object(data).book,
    (error: Error) => error.message,
  );

test('a limit holds on the shard of its rows, whatever the key, also while their bucket moves', async () => {
  const booking = Promise.all(Array.from({ length: 30 }, () => book('room: 20')));
  await cluster.moveBucket(21, 'shard-a');
  await cluster.moveBucket(21, 'shard-b');
  const results = await booking;
  expect(results.filter((each) => each === 'The room is full')).toHaveLength(18);
  expect(new Set(results).size).toBe(13);
});

test('a read of another shard fails the mutation, and one of the same shard does not', async () => {
  expect(await book('room: 1, other: 2')).toBe(0);
  for (let round = 0; round < 10; round++) {
    expect(await book('room: 1, other: 20')).toMatch(
      /read of rooms needs a different shard.*ask the operator/,
    );
    expect(await book('room: 1, all: true')).toMatch(
      /read of seats needs a different shard.*ask the operator/,
    );
  }
});
