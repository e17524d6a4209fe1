/* The leader checks and converts each value in Lua. It must go on sending heartbeats meanwhile. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';

const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'text', type: 'text', max: 1_000_000, is_nullable: true },
  { name: 'data', type: 'map', is_nullable: true },
];
const cluster = useCluster({
  adjust: withSettings({ spaces: { notes: { fields }, books: { fields, search: ['text'] } } }),
});

let gateway: TestGateway;
beforeAll(async () => {
  await waitForSchema(cluster());
  gateway = await startGateway(cluster());
});
afterAll(() => gateway.stop());

const readTerm = async () => (await cluster().status(await cluster().waitForLeader())).term;

const write = (mutation: 'Add' | 'Update', input: object) =>
  gateway.ask(
    `mutation ($input: ${mutation}NoteInput!) { ${mutation.toLowerCase()}Note(input: $input) { bookmark } }`,
    { input },
  );

test.for([
  { kind: 'English', first: 100, text: 'Some words.\n'.repeat(80_000) },
  { kind: 'Hindi', first: 200, text: 'क्षेत्र '.repeat(45_000) },
])('a burst of texts of 1 MB in $kind causes no election', async ({ first, text }) => {
  const term = await readTerm();
  await Promise.all(Array.from({ length: 12 }, (_, index) => write('Add', { id: first + index, text })));

  expect(await gateway.ask(`{ note(id: ${first}) { text } }`)).toEqual({ note: { text } });
  expect(await readTerm()).toBe(term);
});

const buildData = (name: string) => ({
  items: Array.from({ length: 15_000 }, (_, index) => ({ [name]: `${index}`.padEnd(55) })),
});

test('1 MB of JSON is written, published and read without an election', async () => {
  const term = await readTerm();
  await write('Add', { id: 1, data: buildData('a') });
  const { changesCursor } = Object(
    Object(await gateway.ask('{ notes(first: 1) { changesCursor } }'))['notes'],
  );
  const events = gateway.subscribe(
    `subscription { noteChanged(after: "${changesCursor}") { note { data } } }`,
  );

  const data = buildData('b');
  await write('Update', { id: 1, data });
  await waitFor('the change has arrived', () => events.length > 0);
  const reads = ['LEADER', 'LINEARIZABLE'].map((consistency) =>
    gateway.ask(`{ note(id: 1, read: { consistency: ${consistency} }) { data } }`),
  );

  const expected = JSON.stringify({ note: { data } });
  expect(
    [...events, ...(await Promise.all(reads))].map((result) => JSON.stringify(result) === expected),
  ).toEqual([true, true, true]);
  expect(await readTerm()).toBe(term);
});

test('1 MB of Chinese is indexed and searched without an election', async () => {
  const term = await readTerm();
  const text = `${'春眠不觉晓处处闻啼鸟'.repeat(32_000)}夜来风雨`;
  await gateway.ask('mutation ($input: AddBookInput!) { addBook(input: $input) { bookmark } }', {
    input: { id: 1, text },
  });
  const isIndexed = `
    local word_indexes = require('records.catalog.word_indexes')
    return not word_indexes.has_pending(word_indexes.all().books[1])`;
  await waitFor('the text is indexed', async () =>
    cluster().evaluate(await cluster().waitForLeader(), isIndexed),
  );

  const searches = ['鸟春眠', '鸟夜来风', '不觉晓处', '雨春'].map((words) =>
    gateway.ask(`{ books(filter: { search: "${words}" }) { totalCount } }`),
  );
  expect(await Promise.all(searches)).toEqual([1, 1, 1, 0].map((totalCount) => ({ books: { totalCount } })));
  expect(await readTerm()).toBe(term);
});
