// @module-tag tarantool-2: both versions must pass these tests.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { run } from '../../support/adopted.js';
import { useCluster } from '../../support/cluster.js';
import { type TestGateway, startGateway } from '../../support/gateway.js';
import { readOnNode } from '../../support/reads.js';

/* Spaces that were created by hand, and are handed over with `existing: false`. */

const id = { name: 'id', type: 'unsigned' };
const title = { name: 'title', type: 'string' };

const cluster = useCluster({
  adjust: (config) => {
    Object(config['roles_cfg'])['roles.records'].spaces = { departments: { fields: [id, title] } };
  },
});
let gateway: TestGateway;

/** As the tutorial does it; then spaces that differ from their declarations below. */
const createByHand = `
  box.schema.space.create('employees')
  box.space.employees:format({
      {name = 'id', type = 'unsigned'},
      {name = 'name', type = 'string'},
      {name = 'position', type = 'string'},
      {name = 'salary', type = 'unsigned'},
  })
  box.space.employees:create_index('primary', {parts = {'id'}})
  box.space.employees:create_index('name', {parts = {'name', 'id'}, unique = false})
  box.space.employees:insert({1, 'John Doe', 'Manager', 5000})
  box.space.employees:insert({2, 'Jane Smith', 'Developer', 4000})

  local function create(name, field, index)
      local space = box.schema.space.create(name, {format = {{name = 'id', type = 'unsigned'}, field}})
      space:create_index('primary')
      space:insert({1, '7'})
      if index then space:create_index(field.name, index) end
  end
  create('badges', {name = 'department_id', type = 'any'})
  box.space.badges:replace({1, 7})
  box.space.badges:format({{name = 'id', type = 'unsigned'}, {name = 'department_id', type = 'unsigned'}})
  create('desks', {name = 'height', type = 'string'})
  create('rooms', {name = 'name', type = 'string'})
  create('tools', {name = 'title', type = 'string'}, {parts = {'title'}})
  create('visits', {name = 'title', type = 'string'})
`;

const differences = [
  'spaces.badges.fields[1]: department_id of row 1 refers to no row of departments',
  'spaces.desks.fields[1]: declared as unsigned, but it is stored as string; add another field',
  'spaces.rooms.fields[1]: the space has rows without title; give it is_nullable: true, a default, or its former name as renamed_from',
  'spaces.tools.fields[1]: needs a unique tree index of the fields 2, 1, but title is a TREE index of 2',
  'spaces.visits.fields[2]: the space has rows without at; give it is_nullable: true, a default, or its former name as renamed_from',
];

const definitions = `
  local found = {}
  for _, name in ipairs({'desks', 'rooms', 'tools', 'visits'}) do
      local space = box.space[name]
      found[name] = {space:format(), space:select(), box.space._index:select({space.id})}
  end
  return found
`;
let before: unknown;

beforeAll(async () => {
  const leader = await cluster().waitForLeader();
  await cluster().evaluate(leader, createByHand);
  // These writes have not waited for the followers, and any node can lead after the restart.
  for (const name of cluster().names)
    await waitFor(`${name} has the last row`, () =>
      cluster().evaluate(name, 'return box.space.visits:get(1) ~= nil'),
    );
  before = await cluster().evaluate(leader, definitions);
  await cluster().reconfigure((config) => {
    const { spaces } = Object(config['roles_cfg'])['roles.records'];
    spaces.departments = { fields: [id, title] };
    spaces.badges = { fields: [id, { name: 'department_id', type: 'unsigned', references: 'departments' }] };
    spaces.desks = { fields: [id, { name: 'height', type: 'unsigned' }] };
    spaces.rooms = { fields: [id, title] };
    spaces.tools = { fields: [id, { ...title, index: true }] };
    spaces.visits = { fields: [id, title, { name: 'at', type: 'unsigned' }] };
    for (const name of Object.keys(spaces)) spaces[name].existing = false;
  });
  await cluster().killAll('SIGTERM');
  await cluster().restart(...cluster().names);
  await waitForSchema(cluster());
  gateway = await startGateway(cluster());
});
afterAll(() => gateway?.stop());

test('a space with the declared format has the API, with its rows', async () => {
  expect(
    await gateway.ask('{ employees(orderBy: {field: SALARY}) { nodes { id name position salary } } }'),
  ).toEqual({
    employees: {
      nodes: [
        { id: '2', name: 'Jane Smith', position: 'Developer', salary: 4000 },
        { id: '1', name: 'John Doe', position: 'Manager', salary: 5000 },
      ],
    },
  });
  const added =
    'mutation { addEmployee(input: {name: "Ada", position: "Analyst", salary: 1}) { employee { id } } }';
  expect(await gateway.ask(added)).toEqual({ addEmployee: { employee: { id: '3' } } });
  expect(await gateway.ask('{ departments { totalCount } }')).toEqual({ departments: { totalCount: 0 } });
});

test('its writes are confirmed by a majority', async () => {
  const leader = await cluster().waitForLeader();
  expect(await cluster().call(leader, 'records.diagnosis', { op: 'diagnose' })).toMatchObject({
    spaces: expect.arrayContaining([{ name: 'employees', is_synchronous: true }]),
  });
});

test('a space that differs from its declaration is reported with both sides', async () => {
  const leader = await cluster().waitForLeader();
  const reply = await cluster().call(leader, 'records.diagnosis', { op: 'diagnose' });
  expect(Object(reply).schema.problems).toEqual(differences);
  const log = await readFile(join(cluster().dataDirectory(leader), 'node.log'), 'utf8');
  for (const difference of differences) expect(log).toContain(`roles_cfg["roles.records"].${difference}`);

  const { code, output } = await run(['check', '--json'], { CLUSTER_CONFIG: cluster().definition.path });
  expect(code).toBe(1);
  const { findings } = JSON.parse(output);
  expect(findings.filter(({ item }: { item: string }) => item === 'schema')).toMatchObject(
    differences.map((text) => ({ level: 'error', text })),
  );
});

test('it is neither altered nor served; clients get a clear error', async () => {
  const leader = await cluster().waitForLeader();
  expect(await cluster().evaluate(leader, definitions)).toEqual(before);
  for (const query of [
    '{ desks { nodes { height } } }',
    'mutation { addRoom(input: {title: "Blue"}) { room { id } } }',
  ])
    await expect(gateway.ask(query)).rejects.toMatchObject({ codes: ['NODE_OUTDATED'] });
});

test('every node says in its reply what keeps a space from being served', async () => {
  const request = { space: 'desks', filter: {} };
  for (const name of cluster().names) {
    const differs = 'declared as unsigned, but it is stored as string; add another field';
    await expect(readOnNode(cluster(), name, { kind: 'count', ...request })).rejects.toMatchObject({
      code: 'UNSUPPORTED',
      message: `spaces.desks.fields[1]: ${differs}`,
    });
    const { declaration_problems: problems } = Object(await cluster().call(name, 'replicaset.status'));
    expect(problems).toContainEqual({ space: 'desks', path: 'spaces.desks.fields[1]', message: differs });
  }
});
