import { afterAll, beforeAll, expect, test } from 'vitest';
import { parseDeclaration } from '../../src/records/declaration.js';
import { conditionOf, ordersOf } from '../../src/records/order.js';
import { changeableFieldsOf, findSpace, type Space, type SpaceField } from '../../src/records/space.js';
import { useCluster, withSettings } from '../support/cluster.js';
import { type TestGateway, startGateway } from '../support/gateway.js';
import { findTestTarantool } from '../support/tarantool.js';
import { createSpace, declarationOf, insertRow, kinds, valuesOf } from './space-kinds.js';

/* The spaces of public applications, read and written through GraphQL. `bucket_id` is an ordinary field: there is no vshard. */

const { engine } = await findTestTarantool();
const built = kinds.filter(
  ({ fields }) => engine === 'tarantool3' || fields.every(({ type }) => type !== 'datetime'),
);
const node = 'instance001';
const cluster = useCluster({ names: [node] });
let gateway: TestGateway;
let before: unknown;

const readDefinitions = () =>
  cluster().evaluate(
    node,
    `local found = {}
     for i, name in ipairs(...) do
       local id = box.space[name].id
       found[i] = {box.space._space:get(id), box.space._index:select(id), box.space._space_sequence:select(id)}
     end
     return found`,
    built.map(({ name }) => name),
  );

beforeAll(async () => {
  for (const kind of built) await cluster().evaluate(node, createSpace, kind);
  before = await readDefinitions();
  await cluster().kill(node, 'SIGTERM');
  await cluster().reconfigure(
    withSettings({ spaces: Object.fromEntries(built.map((kind) => [kind.name, declarationOf(kind)])) }),
  );
  await cluster().restart(node);
  await cluster().waitForLeader();
  gateway = await startGateway(cluster());
});
afterAll(() => gateway?.stop());

const ask = async (query: string, variables = {}) => Object(await gateway.ask(query, variables)).result;
const rowOf = (fields: readonly SpaceField[], n: number) =>
  Object.fromEntries(fields.map(({ graphqlName, type }) => [graphqlName, valuesOf(n)[type]]));

function clientOf({ names: { one, many, type }, fields }: Space) {
  const all = `{ id ${fields.map(({ graphqlName }) => graphqlName).join(' ')} }`;
  /** Reads one row per page. */
  async function list(variables: object = {}): Promise<{ id: string }[]> {
    const { nodes, pageInfo } = await ask(
      `query ($after: String, $orderBy: ${type}Order, $filter: ${type}Filter) {
         result: ${many}(first: 1, after: $after, orderBy: $orderBy, filter: $filter) {
           nodes ${all} pageInfo { endCursor hasNextPage hasPreviousPage } } }`,
      variables,
    );
    return [
      ...nodes,
      ...(pageInfo.hasNextPage ? await list({ ...variables, after: pageInfo.endCursor }) : []),
    ];
  }
  async function write(verb: string, input: object) {
    const field = `${verb.toLowerCase()}${type}(input: $input) { ${one} ${all} }`;
    return (await ask(`mutation ($input: ${verb}${type}Input!) { result: ${field} }`, { input }))[one];
  }
  return {
    list,
    write,
    get: (id: unknown) => ask(`query ($id: ID!) { result: ${one}(id: $id) ${all} }`, { id }),
  };
}

test.each(built)('$name is read and written', async (kind) => {
  const space = findSpace(kind.name, cluster().definition.spaces);
  const { get, list, write } = clientOf(space);
  await cluster().evaluate(node, insertRow, kind);
  const [own] = await list();
  const add = (key: string) => write('Add', { ...rowOf(space.fields, 1), idempotencyKey: kind.name + key });
  const rows = [own, await add('a'), await write('Add', rowOf(space.fields, 2))];
  expect(rows).toMatchObject([0, 1, 2].map((n) => rowOf(space.fields, n)));
  expect(await add('a')).toEqual(rows[1]);
  await expect(add('b')).rejects.toMatchObject({ codes: [`${space.names.code}_EXISTS`] });
  expect(await get(rows[1].id)).toEqual(rows[1]);
  expect(new Set(await list())).toEqual(new Set(rows));

  for (const [field, orders] of ordersOf(space)) {
    const [order] = orders;
    if (order === undefined || order.field.isKey || conditionOf(orders) !== null) continue;
    const name = order.field.graphqlName;
    expect(await list({ orderBy: { field, direction: 'DESC' } })).toEqual(rows.toReversed());
    expect(await list({ filter: { [name]: { eq: rows[1][name] } } })).toEqual([rows[1]]);
  }

  for (const { id } of rows.slice(1)) await write('Remove', { id });
  const changeable = changeableFieldsOf(space);
  if (changeable.length > 0)
    await write('Update', { id: own?.id, ...rowOf(changeable, 3), expected: rowOf(changeable, 0) });
  expect(await list()).toEqual([{ ...own, ...rowOf(changeable, 3) }]);
  const last = 'local row = box.space[...]:select({}, {limit = 1})[1] return row[#row]';
  expect(await cluster().evaluate(node, last, kind.name)).toBe('undeclared');
});

test('no space was altered', async () => {
  expect(await readDefinitions()).toEqual(before);
});

test('all 157 can be declared under their own names', () => {
  const parsed = kinds.map((kind) =>
    parseDeclaration({ [kind.name.replace(/^app\d+_/, '')]: declarationOf(kind) }),
  );
  expect(parsed).toHaveLength(157);
  // A GraphQL schema has a type Subscription: this one needs `singular`.
  expect(parsed.flatMap(({ problems }) => problems)).toEqual([
    expect.stringMatching(/^spaces.subscription: /),
  ]);
});
