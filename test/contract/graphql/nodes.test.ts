import { describe, expect, test } from 'vitest';
import type { HttpSettings } from '../../../src/http/settings.js';
import { FakeRecords } from '../../support/fakes/fake-records.js';
import { withPermissions } from '../../support/fakes/identities.js';
import { declare } from '../../support/spaces.js';
import { recordsWith, spaces } from '../http/departments.js';
import { startGateway } from '../http/gateway-under-test.js';

/* `node` and `_entities` return rows of any type. The table of cases reads them from real nodes. */

const start = (permissions: readonly string[], settings: Partial<HttpSettings> = {}) =>
  startGateway({
    spaces,
    rows: recordsWith([[1, 'Sales', 1]], [[1, 'Ann', 5000, null, 1, null]]),
    authenticator: withPermissions(...permissions),
    settings: { federation: true, ...settings },
  });

const both = ['employees:read', 'departments:read'];

describe.each([
  {
    root: 'node',
    field: (type: string, id: number) => `node(nodeId: "${type}:${id}")`,
    wrap: (row: unknown) => row,
  },
  {
    root: '_entities',
    field: (type: string, id: number) =>
      `_entities(representations: [{ __typename: "${type}", id: "${id}" }])`,
    wrap: (row: unknown) => [row],
  },
])('$root', ({ root, field, wrap }) => {
  test('needs the permission of the type, and reveals no row without it', async () => {
    await using gateway = await start(['departments:read']);
    const ask = async (type: string, id: number) =>
      (await gateway.post(`{ row: ${field(type, id)} { __typename } }`)).body;
    expect(await ask('Department', 1)).toEqual({ data: { row: wrap({ __typename: 'Department' }) } });
    const refused = await ask('Employee', 1);
    expect(refused).toMatchObject({
      data: { row: wrap(null) },
      errors: [
        { extensions: { code: 'FORBIDDEN', coordinate: `Query.${root}`, permission: 'employees:read' } },
      ],
    });
    expect(await ask('Employee', 2)).toEqual(refused);
  });

  test('hides private fields and relations', async () => {
    await using gateway = await start(['employees:read']);
    const { body } = await gateway.post(
      `{ row: ${field('Employee', 1)} { ... on Employee { name salary department { title } } } }`,
    );
    expect(body.data).toEqual({ row: wrap({ name: 'Ann', salary: null, department: null }) });
    expect(body.errors?.map(({ extensions }) => extensions['permission'])).toEqual([
      'salaries:read',
      'departments:read',
    ]);
  });

  const bySalary = 'employees(filter: { salary: { gt: 4000 } }) { totalCount }';
  test.each([
    ['in a fragment', `... on Department { ${bySalary} }`],
    ['in a fragment of the interface', `... on Node { ... on Department { ${bySalary} } }`],
    ['further down', `... on Employee { department { ... on Node { ... on Department { ${bySalary} } } } }`],
    [
      'behind a field of another type with the same key',
      `... on Employee { same: employees { totalCount } } ... on Department { same: ${bySalary} }`,
    ],
  ])('refuses a filter by a private field %s', async (_, selection) => {
    await using gateway = await start(both);
    const { status, body } = await gateway.post(`{ ${field('Department', 1)} { ${selection} } }`);
    expect([status, body.errors?.[0]?.extensions['permission']]).toEqual([403, 'salaries:read']);
  });

  test('costs as much as its most expensive type', async () => {
    await using gateway = await start(both, { limits: { cost: 100 } });
    const list = 'employees(first: 200) { nodes { name } }';
    const costOf = async (query: string) =>
      (await gateway.post(query)).body.errors?.[0]?.extensions['actual'];
    const cost = await costOf(`{ department(id: 1) { ${list} } }`);
    expect(cost).toBeGreaterThan(400);
    const selection = `... on Employee { name } ... on Department { ${list} }`;
    expect(await costOf(`{ ${field('Department', 1)} { ${selection} } }`)).toBe(cost);
  });

  test.each(['Topology', 'employees', ''])('refuses the type %j', async (type) => {
    await using gateway = await start(both);
    const { body } = await gateway.post(`{ ${field(type, 1)} { __typename } }`);
    expect(body.errors).toMatchObject([{ extensions: { code: 'BAD_USER_INPUT' } }]);
  });
});

test('a field of another type hides neither the permission nor the cost of a field with its key', async () => {
  await using gateway = await start(both, { limits: { cost: 300 } });
  const codeOf = async (args: string) => {
    const decoy = '... on Node { ... on Employee { same: employees(first: 1) { nodes { id } } } }';
    const { body } = await gateway.post(
      `{ department(id: 1) { ${decoy} same: employees(${args}) { nodes { id } } } }`,
    );
    return body.errors?.[0]?.extensions['code'];
  };
  expect(await codeOf('first: 2')).toBeUndefined();
  expect(await codeOf('orderBy: { field: SALARY }')).toBe('FORBIDDEN');
  expect(await codeOf('first: 200')).toBe('LIMIT_EXCEEDED');
});

const listOf = (length: number) =>
  Array.from({ length }, (_, at) => ({ __typename: 'Employee', id: at + 1 }));

test('500 entities are read with one call, count for the cost, and fail one by one', async () => {
  await using gateway = await start(both, { limits: { cost: 1_100 } });
  const query = 'query ($all: [_Any!]!) { _entities(representations: $all) { ... on Employee { name } } }';
  let calls = 0;
  gateway.replicaSet.beforeCall = () => void (calls += 1);
  const { body } = await gateway.post(query, {
    all: [...listOf(500), { __typename: 'Employee', id: 'x' }, 7],
  });
  expect(calls).toBe(1);
  expect(body.data).toEqual({ _entities: [{ name: 'Ann' }, ...Array.from({ length: 501 }, () => null)] });
  expect(body.errors?.map(({ path, extensions }) => [path?.[1], extensions['field']])).toEqual([
    [500, 'representations[500].id'],
    [501, 'representations[501]'],
  ]);
  const refused = await gateway.post(query, { all: listOf(600) });
  expect(refused.body.errors?.[0]?.extensions).toMatchObject({ limit: 'cost', actual: 1_200 });
});

test.each([
  [{ introspection: true }, [], undefined],
  [{ introspection: false }, both, 'FORBIDDEN'],
  [{ introspection: false }, ['subgraph:compose'], undefined],
  [{ federation: false }, ['subgraph:compose'], 'GRAPHQL_VALIDATION_FAILED'],
])('_service with %j and the permissions %j: %s', async (settings, permissions, code) => {
  await using gateway = await start(permissions, settings);
  const { body } = await gateway.post('{ _service { sdl } }');
  expect(body.errors?.[0]?.extensions['code']).toBe(code);
  expect(JSON.stringify(body).includes('extend type Employee @key')).toBe(code === undefined);
});

test('the names give way to a space nodes and to a field node_id, for all types alike', async () => {
  const id = { name: 'id', type: 'unsigned' };
  const taken = declare({
    nodes: { fields: [id] },
    edges: { fields: [id, { name: 'node_id', type: 'unsigned', references: 'nodes' }] },
  });
  const rows = new FakeRecords(taken, { nodes: [[7]], edges: [[1, 7]] });
  await using gateway = await startGateway({ spaces: taken, rows });
  const { body } = await gateway.post(
    '{ node(id: 7) { nodeId_ } node_(nodeId_: "Edge:1") { ... on Node_ { nodeId_ } ... on Edge { nodeId } } }',
  );
  expect(body).toEqual({ data: { node: { nodeId_: 'Node:7' }, node_: { nodeId_: 'Edge:1', nodeId: '7' } } });
});
