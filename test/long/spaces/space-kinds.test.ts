import { afterAll, beforeAll, expect, test } from 'vitest';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';
import { findSpace } from '../../../src/records/model/space.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { type TestGateway, startGateway } from '../../support/gateway.js';
import { findTestTarantool } from '../../support/tarantool.js';
import { expectReadAndWritten } from './space-kinds-client.js';
import { createSpace, declarationOf, insertRow, kinds } from './space-kinds.js';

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

test.each(built)('$name is read and written', async (kind) => {
  const space = findSpace(kind.name, cluster().definition.spaces);
  await cluster().evaluate(node, insertRow, kind);
  await expectReadAndWritten(space, { gateway });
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
