import { afterAll, beforeAll, expect, test } from 'vitest';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { existing, fieldsOf } from '../../support/existing-spaces.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { run } from '../../support/adopted.js';

/* A client's error says what the client can do. Advice for the operator or the author of code goes to the log, and to `check`. */

const spaces = {
  orders: existing(fieldsOf('order_no:unsigned title:string')),
  hashes: { ...existing(fieldsOf('id:unsigned')), singular: 'hash', read_only: true },
  logins: existing(fieldsOf('id:string name:string', { name: { unique: true } })),
  files: existing(fieldsOf('id:string')),
  tokens: existing(fieldsOf('id:unsigned token:string')),
};

const createSpaces = `
  box.schema.space.create('orders'):create_index('primary')
  box.schema.space.create('hashes'):create_index('primary', {type = 'hash'})
  box.schema.space.create('logins'):create_index('primary', {parts = {{1, 'string'}}})
  box.schema.space.create('files', {format = {{'id', 'string'}, {'size', 'unsigned'}}}):create_index('primary', {parts = {{1, 'string'}}})
  box.schema.space.create('tokens'):create_index('primary', {parts = {{2, 'string'}}})`;

const operations = `import { mutation, query, t } from 'employee-gateway';
export const costly = query({ returns: t.int, cost: 1 }, (_, db) => db.orders.count());
export const numerous = query({ returns: t.list(t.int, { max: 1 }) }, () => [1, 2]);
export const rereading = mutation({ returns: t.int, writes: ['orders'] }, async (_, db) => {
  await db.orders.add({ orderNo: 9, title: 'a' });
  return db.orders.count();
});`;

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
const log: string[] = [];
let gateway: TestGateway;

beforeAll(async () => {
  await writeOperations(cluster().definition.path, operations);
  await waitForSchema(cluster());
  await cluster().evaluate('a1', createSpaces);
  const logOutput = { write: (line: string) => log.push(line) };
  gateway = await startGateway(cluster(), { LOG_LEVEL: 'warn' }, { logOutput });
});
afterAll(() => gateway?.stop());

const addOrder = 'mutation { addOrder(input: { title: "a" }) { order { id } } }';
const listAdvice = (text: string) =>
  log.filter((line) => line.includes('A request has failed') && line.includes(text));

test.each([
  [
    addOrder,
    /^The database generates no orderNo for a new row of orders: give it in the input$/,
    'orders_seq',
  ],
  ['{ hashes(last: 1) { nodes { id } } }', /page with first and after$/, 'box.space.hashes:create_index'],
  [
    'mutation { addLogin(input: { id: "a", name: "a" }) { bookmark } }',
    /ask the operator/,
    'logins:create_index',
  ],
  [
    'mutation { addFile(input: { id: "a" }) { bookmark } }',
    /ask the operator/,
    '{name: size, type: unsigned}',
  ],
  ['{ token(id: 1) { token } }', /ask the operator/, 'needs key: [token]'],
])('%s tells the client %s, and logs %s once', async (query, message, advice) => {
  for (let attempt = 0; attempt < 2; attempt++) {
    const failure = await gateway.ask(query).catch((error: unknown) => error);
    expect(failure).toMatchObject({ codes: ['NOT_AVAILABLE'], message: expect.stringMatching(message) });
    expect(String(failure)).not.toMatch(/box\.|config\.yaml|employee-gateway/);
  }
  expect(listAdvice(advice)).toHaveLength(1);
});

test.each([
  ['{ costly }', 'raise or remove the option cost'],
  ['{ numerous }', 'raise max'],
  ['mutation { rereading }', 'give the mutation a second function'],
])('the custom code of %s logs %s, and does not send it', async (query, advice) => {
  const failure = String(await gateway.ask(query).catch((error: unknown) => error));
  expect(failure).toContain('ask the operator');
  expect(failure).not.toContain(advice);
  expect(listAdvice(advice)).toHaveLength(1);
});

test('an export over HTTP gets no advice for the operator', async () => {
  const text = await (await fetch(`${gateway.url}/export/tokens.csv`)).text();
  expect(text).toContain('ask the operator');
});

test('check prints the statement that attaches a sequence', async () => {
  const { output } = await run(['check'], { CLUSTER_CONFIG: cluster().definition.path });
  const statements = [...output.matchAll(/To generate ids, run on the leader: (.*)/g)].map(
    ([, line]) => line,
  );
  expect(statements).toHaveLength(1);
  await cluster().evaluate('a1', String(statements[0]));
  expect(await gateway.ask(addOrder)).toEqual({ addOrder: { order: { id: '1' } } });
});
