// @module-tag tarantool-2: both versions must pass these tests.
import { expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster } from '../../support/cluster.js';
import { write, writeRequest } from '../../support/writes.js';

/* An id is never given twice. The tests build on each other. */

const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'title', type: 'string' },
];
const cluster = useCluster({
  adjust: (config) => {
    Object(config['roles_cfg'])['roles.records'].spaces = { employees: { fields }, movies: { fields } };
  },
});

const change = async (operation: 'add' | 'remove', space: string, operands: object): Promise<number> => {
  const request = writeRequest(operation, operands, { space });
  const reply = await waitFor(`${operation} in ${space} is applied`, async () => {
    const leader = await cluster().waitForLeader();
    const result = await write(cluster(), leader, request);
    return result.status === 'ok' && result;
  });
  return Number(Object(reply).rows[0][0]);
};
const add = (space: string, id: number | null = null): Promise<number> =>
  change('add', space, { rows: [[id, 'A']] });
const remove = (space: string, id: number): Promise<number> => change('remove', space, { id });

/** One transaction, which a majority holds: the leader must not complete the schema between two statements. */
async function evaluateInTransaction(statements: string): Promise<void> {
  const leader = await cluster().waitForLeader();
  await cluster().evaluate(leader, `box.begin() ${statements} require('replicaset.leadership').commit()`);
}

async function redeclare(spaces: object): Promise<void> {
  await cluster().reconfigure((config) => {
    Object(config['roles_cfg'])['roles.records'].spaces = spaces;
  });
  await cluster().killAll('SIGTERM');
  await cluster().restart(...cluster().names);
}

test('not in a space that others have handed over: ids go on behind its last row', async () => {
  const leader = await cluster().waitForLeader();
  await cluster().evaluate(
    leader,
    `local visits = box.schema.space.create('visits', {
         format = {{name = 'id', type = 'unsigned'}, {name = 'title', type = 'string'}},
     })
     visits:create_index('pk')
     for _, id in ipairs({1, 2, 10}) do visits:insert({id, 'A'}) end`,
  );
  // These writes have not waited for the followers, and any node can lead after the restart.
  for (const name of cluster().names)
    await waitFor(`${name} has the last row`, () =>
      cluster().evaluate(name, 'return box.space.visits:get(10) ~= nil'),
    );
  await redeclare({ employees: { fields }, movies: { fields }, visits: { existing: false, fields } });
  expect(await add('visits')).toBe(11);
});

test('not after the newest row was removed, and another node leads', async () => {
  expect([await add('movies'), await add('movies')]).toEqual([1, 2]);
  await remove('movies', 2);
  const leader = await cluster().waitForLeader();
  await cluster().kill(leader);
  await cluster().restart(leader);
  expect(await add('movies')).toBe(3);
});

test('not after a client has chosen it, also if the removal was rolled back once', async () => {
  await add('movies', 5);
  const operands = {
    writes: [5, 999].map((id) => ({ space: 'movies', operation: 'remove', arguments: { id } })),
  };
  const batch = { ...writeRequest('remove', operands), operation: 'batch', space: undefined };
  expect(await cluster().call(await cluster().waitForLeader(), 'records.write', batch)).toMatchObject({
    code: 'MOVIE_NOT_FOUND',
  });
  await remove('movies', 5);
  const leader = await cluster().waitForLeader();
  await cluster().kill(leader);
  await cluster().restart(leader);
  expect([await add('movies'), await add('movies')]).toEqual([4, 6]);
});

test('not after clients have chosen and removed more ids than are recorded', async () => {
  const ids = Array.from({ length: 100 }, (_, index) => 8 + index);
  await change('add', 'movies', { rows: ids.map((id) => [id, 'A']) });
  await add('movies', 200);
  for (const id of [200, ...ids]) await remove('movies', id);
  expect(await add('movies')).toBe(201);
});

test('not after `singular` was changed, nor with the sequence of version 0.3.0', async () => {
  // As version 0.3.0 left them: a name of its own rule, and one that was changed since.
  await evaluateInTransaction(
    `box.space._schema:delete('movies_sequence')
     box.space._schema:delete('employees_sequence')
     box.space._schema:delete('records_owns_movies')
     box.space._schema:delete('records_owns_employees')
     box.space._schema:delete('records_upgrades')
     box.space._schema:replace({'employees_sample'})
     box.sequence.movie_ids:drop()
     box.sequence.employee_ids:drop()
     box.schema.sequence.create('movy_ids', {max = 2 ^ 53 - 1}):set(300)
     box.schema.sequence.create('worker_ids', {max = 2 ^ 53 - 1}):set(400)`,
  );
  await redeclare({ employees: { fields }, movies: { fields } });
  expect([await add('movies'), await add('employees')]).toEqual([301, 401]);
  await remove('movies', 301);
  await redeclare({ employees: { fields }, movies: { singular: 'film', fields } });
  expect(await add('movies')).toBe(302);
});
