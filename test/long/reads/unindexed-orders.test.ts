import { afterAll, beforeAll, expect, test } from 'vitest';
import { z } from 'zod';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { existing, fieldsOf } from '../../support/existing-spaces.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';

/* Orders without an index, on values that the table of cases cannot store. */

const spaces = {
  samples: existing(
    fieldsOf('id:unsigned size:integer? level:integer ratio:number? code:uuid? is_ok:boolean', {
      level: { default: 5 },
      is_ok: { default: true },
    }),
  ),
  notes: {
    fields: fieldsOf('id:unsigned body:string stars:unsigned', {
      body: { max: 100_000 },
      stars: { default: 3 },
    }),
  },
  scores: { fields: fieldsOf('id:unsigned points:unsigned') },
};

const scoreCount = 2_500;
const createRows = `
  local null, uuid = box.NULL, require('uuid').fromstr
  local samples = box.schema.space.create('samples')
  samples:create_index('primary')
  samples:insert({1, 9007199254740993LL, 7, math.huge, uuid('f0000000-0000-4000-8000-000000000000'), true})
  samples:insert({2, '8', 'high', 0 / 0, 'none', 'no'})
  samples:insert({3})
  samples:insert({4, {1}, {1}, 'half', uuid('0f000000-0000-4000-8000-000000000000'), false})
  samples:insert({5, 9007199254740992LL, 2, -1.5, null, 1})
  samples:insert({6, -1, 5, 0 / 0, 7, false})

  local long = ('x'):rep(90000)
  box.atomic(function()
    box.space.notes:insert({1, long .. 'c', 4})
    box.space.notes:insert({2, long .. 'a', 3})
    box.space.notes:insert({3, long .. 'b', 1})
    for id = 1, ${scoreCount} do box.space.scores:insert({id, 10000 - id}) end
  end)`;

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
let gateway: TestGateway;
beforeAll(async () => {
  await waitForSchema(cluster());
  await cluster().evaluate('a1', createRows);
  gateway = await startGateway(cluster());
});
afterAll(() => gateway.stop());

const edge = z.object({ cursor: z.string(), node: z.object({ id: z.coerce.number() }) });
const page = z.object({ list: z.object({ edges: z.array(edge) }) });

/** Reads a list row by row, so that the cursor of each row is used. */
async function walk(list: string, orderBy: string): Promise<readonly number[]> {
  const query = `query ($after: String) { list: ${list}(first: 1, after: $after, orderBy: ${orderBy}) { edges { cursor node { id } } } }`;
  const ids: number[] = [];
  let after: string | null = null;
  while (true) {
    const data = await gateway.ask(query, { after });
    const [next] = page.parse(data).list.edges;
    if (next === undefined) return ids;

    expect(ids).not.toContain(next.node.id);
    ids.push(next.node.id);
    after = next.cursor;
  }
}

test.each([
  ['a value of another type sorts as null', 'samples', 'SIZE', [2, 3, 4, 6, 5, 1]],
  ['null sorts as the default', 'samples', 'LEVEL', [2, 4, 5, 3, 6, 1]],
  ['booleans have a default', 'samples', 'IS_OK', [2, 5, 4, 6, 1, 3]],
  ['NaN is the smallest number', 'samples', 'RATIO', [3, 4, 2, 6, 5, 1]],
  ['UUIDs sort like their strings', 'samples', 'CODE', [2, 3, 5, 6, 4, 1]],
  ['long strings differ only at their ends', 'notes', 'BODY', [2, 3, 1]],
])('cursors continue where %s', async (_, list, field, ids) => {
  expect(await walk(list, `{ field: ${field} }`)).toEqual(ids);
  expect(await walk(list, `{ field: ${field}, direction: DESC }`)).toEqual(ids.toReversed());
});

test('thenBy treats defaults and values of another type like the first field', async () => {
  const orderBy = '{ field: CODE, thenBy: { field: LEVEL, direction: DESC } }';
  expect(await walk('samples', orderBy)).toEqual([3, 6, 5, 2, 4, 1]);
});

test('an export keeps the order over its pages', async () => {
  const options = new URLSearchParams({ 'order-by': '{"field":"POINTS"}', columns: 'id' });
  const response = await fetch(`${gateway.url}/export/scores.csv?${options.toString()}`);
  const [, ...ids] = (await response.text()).trim().split('\r\n');
  expect(ids.map(Number)).toEqual(Array.from({ length: scoreCount }, (_, index) => scoreCount - index));
});

test('a live list follows a field that it orders by, but does not select', async () => {
  const events = gateway.subscribe(
    'subscription { live { notes(first: 1, orderBy: { field: STARS }) { nodes { id } } } }',
  );
  const expectFirst = (id: string) =>
    waitFor(`note ${id} is first`, () => JSON.stringify(events.at(-1) ?? null).includes(`"id":"${id}"`));

  await expectFirst('3');
  await gateway.ask('mutation { updateNote(input: { id: 3, stars: 9 }) { bookmark } }');
  await expectFirst('2');
  await gateway.ask('mutation { updateNote(input: { id: 1, stars: 0 }) { bookmark } }');
  await expectFirst('1');
});
