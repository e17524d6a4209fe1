import { createHash } from 'node:crypto';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { csvOf, download, linesOf, upload } from './imports.js';

const stockFields = ['a', 'b', 'c', 'd', 'e', 'f'];
const spaces = {
  dishes: {
    fields: fieldsOf(
      'id:unsigned name:string price:unsigned side_id:unsigned? cost:unsigned? edited_at:datetime',
      {
        name: { unique: true },
        side_id: { references: 'dishes' },
        cost: { permission: 'costs:read', write: true },
        edited_at: { default: 'now', on_update: 'now' },
      },
    ),
  },
  stocks: { fields: fieldsOf(`id:unsigned ${stockFields.map((name) => `${name}:unsigned`).join(' ')}`) },
};

const cluster = useCluster({ names: ['only'], adjust: withSettings({ spaces }) });
let gateway: GatewayWithTokens;
let ann: Caller;
let auditor: Caller;
beforeAll(async () => {
  gateway = await startWithTokens(cluster());
  ann = await gateway.as({ sub: 'ann' });
  auditor = await gateway.as({ sub: 'bob' }, 'costs:read', 'history:view');
});
afterAll(() => gateway?.stop());

let nextId = 1;

/** Stores three dishes with the price 10, and returns their ids and a file that raises the first price. */
async function addDishes() {
  const ids = [nextId++, nextId++, nextId++] as const;
  const toFile = (firstPrice: number) =>
    csvOf(
      'id,name,price',
      3,
      (number) => `${ids[number - 1]},dish ${ids[number - 1]},${number === 1 ? firstPrice : 10}`,
    );
  expect(await upload(ann, 'dishes.csv', toFile(10))).toMatchObject({ added: 3 });
  return { ids, file: toFile(11) };
}

async function mutate(mutation: string): Promise<void> {
  expect(await auditor.codesOf(`mutation { ${mutation} { bookmark } }`)).toEqual([]);
}

async function readDishes(ids: readonly number[]): Promise<readonly string[]> {
  const filter = encodeURIComponent(JSON.stringify({ id: { in: ids } }));
  return linesOf(await download(ann, `dishes.csv?columns=name,price&filter=${filter}`));
}

async function countUpdates(id: number): Promise<number> {
  const { data } = await auditor.post(`{ history: dishHistory(id: ${id}) { nodes { kind } } }`);
  return Object(data).history.nodes.length - 1;
}

const preview = async (path: string, file: string): Promise<string> =>
  `${path}&preview=${(await upload(ann, `${path}&dry-run`, file)).previewToken}`;

test.each([
  ['all required columns', (a: number, b: number) => `id,name,price\n${a},dish ${a},11\n${b},dish ${b},10`],
  ['some columns', (a: number, b: number) => `id,price\n${a},11\n${b},10`],
])('an unchanged row of a file with %s is not written', async (_name, toFile) => {
  const [changed, unchanged] = (await addDishes()).ids;
  expect(await upload(ann, 'dishes.csv?upsert', toFile(changed, unchanged))).toMatchObject({
    updated: 2,
    unchanged: 1,
  });
  expect([await countUpdates(changed), await countUpdates(unchanged)]).toEqual([1, 0]);
});

test.each([
  ['sideId', String],
  ['side.name', (id: number) => `dish ${id}`],
])('rows that refer to each other by %s are written only if that changes', async (column, refer) => {
  const [first, second] = (await addDishes()).ids;
  const file = `id,name,${column}\n${first},dish ${first},${refer(second)}\n${second},dish ${second},${refer(first)}`;
  for (let round = 0; round < 2; round++) {
    expect(await upload(ann, 'dishes.csv?upsert', file)).toMatchObject({ outcome: 'imported' });
    expect([await countUpdates(first), await countUpdates(second)]).toEqual([1, 1]);
  }
});

test('a hidden value is written even if it is the stored one', async () => {
  const [id] = (await addDishes()).ids;
  await mutate(`updateDish(input: { id: ${id}, cost: 7 })`);
  expect(await upload(ann, 'dishes.csv?upsert', `id,cost\n${id},7`)).toMatchObject({ unchanged: 0 });
  expect(await countUpdates(id)).toBe(2);
});

test.each(['', '&skip-invalid'])(
  'an import%s keeps what a colleague has changed since its preview',
  async (flag) => {
    const { ids, file } = await addDishes();
    const path = await preview('dishes.csv?upsert', file);
    await mutate(
      `updateDishes(input: { dishes: [{ id: ${ids[0]}, name: "soup ${ids[0]}" }, { id: ${ids[1]}, price: 99 }] })`,
    );

    expect(await upload(ann, path + flag, file)).toMatchObject({ outcome: 'imported', updated: 3 });
    expect(await readDishes(ids)).toEqual([`soup ${ids[0]},11`, `dish ${ids[1]},99`, `dish ${ids[2]},10`]);
  },
);

test.each([
  ['changed the same value', 2, 'changed', (id: number) => `updateDish(input: { id: ${id}, price: 12 })`],
  ['removed an unchanged row', 3, 'removed', (id: number) => `removeDish(input: { id: ${id + 1} })`],
])('an import is refused if a colleague has %s since its preview', async (_name, line, fate, toMutation) => {
  const { ids, file } = await addDishes();
  const path = await preview('dishes.csv?upsert', file);
  await mutate(toMutation(ids[0]));
  const stored = await readDishes(ids);

  const result = await upload(ann, `${path}&skip-invalid`, file);
  expect(result).toMatchObject({
    status: 422,
    problems: [{ line, message: expect.stringContaining(`${fate} since the preview`) }],
  });
  expect(await readDishes(ids)).toEqual(stored);
});

const drawBits = (id: number) =>
  Array.from(createHash('md5').update(String(id)).digest().subarray(0, 6), (byte) => byte % 2);

test('a preview with more differences than its token can list still protects the other values', async () => {
  const header = `id,${stockFields.join()}`;
  const rowCount = 6_000;
  await upload(
    ann,
    'stocks.csv',
    csvOf(header, rowCount, (id) => `${id},0,0,0,0,0,0`),
  );
  const file = csvOf(header, rowCount, (id) => `${id},${id === 1 ? '0,0,0,0,0,0' : drawBits(id).join()}`);
  const path = await preview('stocks.csv?upsert', file);
  expect(path.length).toBeLessThan(2_500);

  await mutate('updateStock(input: { id: 1, a: 5 })');
  expect(await upload(ann, path, file)).toMatchObject({ outcome: 'refused' });
  await mutate('updateStock(input: { id: 1, a: 0 })');
  expect(await upload(ann, path, file)).toMatchObject({ outcome: 'imported' });
});

test('a parameter that is no token is refused', async () => {
  expect(await upload(ann, 'dishes.csv?upsert&preview=abc', 'id\n1')).toMatchObject({ status: 400 });
});
