import { expect, test } from 'vitest';
import { useCluster } from '../../support/cluster.js';
import { employeesOn, waitForReplication } from '../../support/replication.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { readOnNode } from '../../support/reads.js';
import { remove } from '../../support/writes.js';

const cluster = useCluster();
const employees = { space: 'employees' };

/** The objects that our role creates, by name: spaces with fields, indexes with parts, functions, sequences. */
const madeByUs = `
  local made = {spaces = {}, indexes = {}, functions = {}, sequences = {}}
  for _, space in box.space._space:pairs() do
      if space.id >= 512 and space.name ~= 'election_terms' then
          made.spaces[space.name] = box.space[space.name]:format()
      end
  end
  for _, row in box.space._index:pairs() do
      local space = box.space[row.id]
      if row.id >= 512 and space.name ~= 'election_terms' then
          local fields = {}
          for _, part in ipairs(space.index[row.iid].parts) do
              table.insert(fields, space:format()[part.fieldno].name)
          end
          made.indexes[space.name .. '.' .. row.name] = table.concat(fields, ', ')
      end
  end
  for _, func in box.space._func:pairs() do
      if func.name:match('^employees%.') or func.name:match('^records%.') or func.name:match('^replicaset%.') then
          table.insert(made.functions, func.name)
      end
  end
  for _, sequence in box.space._sequence:pairs() do
      table.insert(made.sequences, sequence.name)
  end
  table.sort(made.functions)
  return made
`;

/** All definitions in the system spaces of a node, including users and privileges. */
const definitions = `
  local rows = {}
  for _, name in ipairs({'_schema', '_space', '_index', '_sequence', '_func', '_user', '_priv', '_cluster'}) do
      rows[name] = box.space[name]:select()
  end
  return rows
`;

/** The order in which a node wrote the first employees and the functions of the API to its log. */
const orderInLog = `
  local fio, xlog = require('fio'), require('xlog')
  local order = {}
  local files = fio.glob(fio.pathjoin(box.cfg.wal_dir, '*.xlog'))
  table.sort(files)
  for _, path in ipairs(files) do
      for _, row in xlog.pairs(path) do
          local space, tuple = row.BODY and row.BODY.space_id, row.BODY and row.BODY.tuple
          if tuple ~= nil and space == box.space.employees.id then
              table.insert(order, ('employee %d'):format(tuple[1]))
          elseif tuple ~= nil and space == box.space._schema.id and tuple[1] == 'employees_version' then
              table.insert(order, 'version')
          end
      end
  end
  return order
`;

test('a new cluster has its first employees before the version that admits clients, whose rows would get ids 1 and 2', async () => {
  const leader = await cluster().waitForLeader();
  expect(await cluster().evaluate(leader, orderInLog)).toEqual(['employee 1', 'employee 2', 'version']);
});

test('every node has the spaces, the indexes that orders and filters need, the functions, and two employees', async () => {
  await waitForReplication(cluster());
  for (const name of cluster().names) {
    expect(await cluster().evaluate(name, madeByUs)).toMatchObject({
      spaces: {
        employees: [
          { name: 'id', type: 'unsigned' },
          { name: 'name', type: 'string' },
          { name: 'position', type: 'string' },
          { name: 'salary', type: 'unsigned' },
        ],
        requests: expect.anything(),
      },
      indexes: {
        'employees.id': 'id',
        'employees.name:ci': 'name, id',
        'employees.position:ci': 'position, id',
        'employees.salary': 'salary, id',
        'requests.id': 'id',
        'requests.applied_at': 'applied_at, id',
      },
      functions: [
        'records.diagnosis',
        'records.get',
        'records.pages',
        'records.write',
        'replicaset.can_take_over',
        'replicaset.is_leader_down',
        'replicaset.is_transferring',
        'replicaset.start_election',
        'replicaset.status',
        'replicaset.transfer_leadership',
        'replicaset.yield_candidacy',
      ],
      sequences: ['employee_ids'],
    });
    expect(await employeesOn(cluster(), name)).toEqual([
      { id: 1, name: 'John Doe', position: 'Manager', salary: 5000 },
      { id: 2, name: 'Jane Smith', position: 'Developer', salary: 4000 },
    ]);
  }
});

test('a write is confirmed by a majority: by synchronous spaces on Tarantool 3, by the election in Lua on 2.6', async () => {
  // docs/decisions/0003: the synchronous queue of 2.6.0 survives neither concurrent writers nor a restart.
  const isSynchronous = cluster().tarantool.engine === 'tarantool3';
  for (const name of cluster().names) {
    for (const space of ['employees', 'requests']) {
      const flags = await cluster().evaluate(
        name,
        'return box.space._space.index.name:get(...).flags',
        space,
      );
      expect(flags).toEqual(isSynchronous ? { is_sync: true } : {});
    }
  }
});

test('a restart of all nodes does not change the schema or restore removed sample employees', async () => {
  const leader = await cluster().waitForLeader();
  for (const id of [1, 2]) await remove(cluster(), leader, id);
  await waitForReplication(cluster());
  const before = await Promise.all(cluster().names.map((name) => cluster().evaluate(name, definitions)));

  await restartAll();

  const after = await Promise.all(cluster().names.map((name) => cluster().evaluate(name, definitions)));
  expect(after).toEqual(before);
  for (const name of cluster().names) expect(await employeesOn(cluster(), name)).toEqual([]);
});

test('the next leader creates an index, a function and a privilege that an older version did not have', async () => {
  const leader = await cluster().waitForLeader();
  await cluster().evaluate(
    leader,
    `box.space.employees.index.salary:drop()
     box.schema.user.revoke('gateway', 'execute', 'function', 'records.pages', {if_exists = true})
     box.schema.func.drop('records.pages')`,
  );
  await cluster().kill(leader);
  await cluster().restart(leader);
  const next = await cluster().waitForLeader();
  for (const name of cluster().names) {
    await waitFor(`${name} has the index, function and privilege`, async () => {
      const made = await cluster().evaluate(name, madeByUs);
      const counted = await readOnNode(cluster(), name, { kind: 'count', ...employees, filter: {} });
      return 'employees.salary' in Object(made).indexes && counted.status === 'ok';
    });
  }
  const page = { ...employees, order: 'salary', descending: true, limit: 10, filter: {} };
  expect(await readOnNode(cluster(), next, { kind: 'page', ...page })).toMatchObject({ status: 'ok' });
});

test('the role public has no rights in a new cluster; what others grant to it stays, and is reported', async () => {
  const leader = await cluster().waitForLeader();
  expect(await cluster().call(leader, 'records.diagnosis', { op: 'diagnose' })).toMatchObject({
    public_rights: [],
  });
  await cluster().evaluate(
    leader,
    `box.schema.func.create('shop_status')
     box.schema.role.grant('public', 'execute', 'function', 'shop_status')`,
  );
  await restartAll();
  for (const name of cluster().names) {
    expect(await cluster().call(name, 'records.diagnosis', { op: 'diagnose' })).toMatchObject({
      public_rights: [{ privileges: 'execute', object: 'function', name: 'shop_status' }],
      rights: expect.not.arrayContaining([expect.objectContaining({ name: 'shop_status' })]),
    });
  }
});

/** Resolves when the next leader has updated the whole schema: its last step restores what is deleted here. */
async function restartAll(): Promise<void> {
  const leader = await cluster().waitForLeader();
  await cluster().evaluate(leader, "box.space._schema:delete('employees_version')");
  await waitForVersion(null);
  await cluster().killAll('SIGTERM');
  await cluster().restart(...cluster().names);
  await waitForVersion(1);
  await waitForReplication(cluster());
}

async function waitForVersion(version: number | null): Promise<void> {
  await waitFor(`the schema has the version ${version}`, async () => {
    const found = await Promise.all(cluster().names.map((name) => cluster().status(name)));
    return found.every(({ schemaVersion }) => schemaVersion === version);
  });
}
