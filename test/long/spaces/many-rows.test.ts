// @module-tag tarantool-2: that version has our own election.
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { createClient } from 'graphql-sse';
import { useCluster } from '../../support/cluster.js';
import { type TestGateway, startGateway } from '../../support/gateway.js';

const cluster = useCluster({
  adjust: (config) => {
    Object(config['roles_cfg'])['roles.records'].spaces.tasks = {
      fields: [
        { name: 'id', type: 'unsigned' },
        { name: 'title', type: 'string', unique: true },
        { name: 'slug', type: 'string', unique: true, is_nullable: true },
        { name: 'parent_id', type: 'unsigned', is_nullable: true, references: 'tasks' },
      ],
    };
  },
});
let gateway: TestGateway;
beforeAll(async () => {
  gateway = await startGateway(cluster());
});
afterAll(() => gateway?.stop());

async function post(query: string, variables = {}) {
  const request = {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ query, variables }),
  };
  return JSON.parse(await (await fetch(new URL('/graphql', gateway.url), request)).text());
}

/** Resolves to the titles of the rows, or to the code of the error and its entries. */
async function mutate(name: string, input: object): Promise<string[]> {
  const type = `${name[0]?.toUpperCase()}${name.slice(1)}Input`;
  const rows = name.endsWith('s') ? 'tasks' : 'task';
  const { data, errors } = await post(
    `mutation ($input: ${type}!) { ${name}(input: $input) { ${rows} { title } } }`,
    { input },
  );
  if (errors === undefined) return [data[name][rows]].flat().map(({ title }) => title);
  const { code, errors: entries = [] } = errors[0].extensions;
  return [code, ...entries.map((entry: Record<string, string>) => `${entry['field']} ${entry['code']}`)];
}

const add = (...ids: number[]) =>
  mutate('addTasks', { tasks: ids.map((id) => ({ id, title: `t${id}`, slug: `s${id}` })) });
const update = (...tasks: object[]) => mutate('updateTasks', { tasks });
const remove = (...tasks: object[]) => mutate('removeTasks', { tasks });

test('the changes of 100 rows are published, and none of a rejected mutation', async () => {
  const ids = Array.from({ length: 100 }, (_, index) => 100 + index);
  await add(...ids);
  const { data } = await post('{ tasks { changesCursor } }');
  await remove({ id: 100 }, { id: 999 });
  expect(await update(...ids.map((id) => ({ id, title: 't100', parentId: 999 })))).toHaveLength(1 + 100);
  await update(...ids.map((id) => ({ id, slug: null })));
  await remove(...ids.map((id) => ({ id })));

  const client = createClient({ url: new URL('/graphql/stream', gateway.url).href });
  onTestFinished(() => client.dispose());
  const query = `subscription { taskChanged(after: "${data.tasks.changesCursor}") { kind id } }`;
  const changes: unknown[] = [];
  for await (const event of client.iterate({ query }))
    if (changes.push(event.data?.['taskChanged']) === 200) break;
  expect(changes).toEqual(
    ['UPDATED', 'REMOVED'].flatMap((kind) => ids.map((id) => ({ kind, id: String(id) }))),
  );
});

const updateAndRemove = async (slug: string | null) => [
  await mutate('updateTasks', {
    tasks: [
      { id: 60, title: 'x' },
      { id: 61, title: 'y', expected: { slug } },
    ],
    idempotencyKey: 'u',
  }),
  await mutate('removeTasks', { tasks: [{ id: 61, expected: { slug } }], idempotencyKey: 'r' }),
];

test('the next leader returns the first result to a retry, and refuses another expected', async () => {
  await add(60, 61);
  expect(await updateAndRemove('s61')).toEqual([['x', 'y'], ['y']]);
  const leader = await cluster().waitForLeader();
  await cluster().kill(leader);
  await cluster().waitForLeader({ not: leader });
  expect(await updateAndRemove('s61')).toEqual([['x', 'y'], ['y']]);
  expect(await updateAndRemove(null)).toEqual([['IDEMPOTENCY_KEY_REUSED'], ['IDEMPOTENCY_KEY_REUSED']]);
});
