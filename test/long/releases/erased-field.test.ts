import { beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { callerOf } from '../../support/callers.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { patience, useProject } from './project.js';

/* `removed` leaves no copy of a value. The values to erase contain SECRET. */

const entries = process.env['FULL_SIZE'] ? 100_000 : 2_000;
const long = { max: 700_000 };
const clients = (text: string, more: object) => ({
  clients: { fields: fieldsOf(text, { fax: long, note: long }), ...more },
});
const { cluster, gateway, command, lua, post, release, send } = useProject({
  ...clients('id:unsigned name:string fax:string? note:string? rate:double?', { search: ['name', 'fax'] }),
  orders: {
    fields: fieldsOf('id:unsigned client_id:unsigned title:string', { client_id: { references: 'clients' } }),
  },
});

const add = `mutation { addClient(input: { id: 1, name: "Ann", fax: "SECRET1", rate: 1, idempotencyKey: "add" }) { __typename } }`;
const update = `mutation { updateClient(input: { id: 1, name: "Anna", idempotencyKey: "update" }) { client { name } } }`;
const transaction = `mutation @transaction {
  addOrder(input: { id: 1, clientId: 1, title: "Kept", idempotencyKey: "both" }) { order { title } }
  updateClient(input: { id: 1, name: "Anne" }) { client { name } }
}`;
const updateLarge = `mutation { updateClient(input: { id: 2, name: "Bobby", idempotencyKey: "large" }) { client { name note } } }`;
const retried = [update, transaction, updateLarge];
const firstResults: unknown[] = [];
let cursor: string;

const hasNoSecret = `return box.space._space:pairs(512, 'GE'):all(function(space)
  return box.space[space.id]:pairs():all(function(row) return not require('msgpack').encode(row):lower():find('secret') end)
end)`;
const countEntries = () => lua(`return box.space['records.changes'].index[0]:count('clients')`);
let entriesBefore: unknown;

beforeAll(async () => {
  cursor = (await send('{ clients { changesCursor } }')).clients.changesCursor;
  await send(add);
  await lua(`box.space.clients:insert({2, 'Bob', ('SECRET'):rep(50000), ('note'):rep(100000)})`);
  for (const query of retried) firstResults.push(await send(query));
  await send('mutation { updateClient(input: { id: 1, fax: "SECRET2" }) { __typename } }');
  await send('mutation { removeClient(input: { id: 2 }) { __typename } }');
  for (let first = 0; first < entries; first += 100)
    await lua(
      `local first = ...
      box.atomic(function() for i = first + 1, first + 100 do box.space.clients:replace({3, 'Cy', 'SECRET' .. i}) end end)`,
      first,
    );
  entriesBefore = await countEntries();
  await release(
    clients('id:unsigned name:string note:string? rate:double?', { removed: ['fax'], search: ['name'] }),
  );
});

test('no space of any node has a value of the field', async () => {
  expect(await lua(hasNoSecret)).toBe(true);
  for (const name of cluster().names)
    await waitFor(`${name} has no copy`, () => cluster().evaluate(name, hasNoSecret), patience);
});

test('the log keeps its entries and their other bytes, and a cursor goes on', async () => {
  expect(await countEntries()).toBe(entriesBefore);
  const firstRow = `local log = require('records.changes.log')
    local row = log.exact_rows('clients', log.reset_number('clients') + 1).row
    return require('msgpack').encode(row):hex()`;
  expect(await lua(firstRow)).toBe('9501a3416e6ec0c0cb3ff0000000000000');
  const subscription = callerOf(gateway().url).subscribe(
    `subscription { clientChanged(after: "${cursor}") { client { name } } }`,
  );
  await waitFor('the first changes arrive', () => subscription.events.length >= 5, patience);
  expect(subscription.events.slice(0, 5)).toEqual(
    ['Ann', 'Bob', 'Anna', 'Anne', 'Bobby'].map((name) => ({ client: { name } })),
  );
  await subscription.stop();
});

test('a retry gets its first result, also with the rows of another space', async () => {
  for (const [at, query] of retried.entries()) expect(await send(query)).toEqual(firstResults[at]);
});

test('an undo brings a large row back without the field', async () => {
  expect(await command('undo clients 2 --since 1h --kind removed --apply')).toMatchObject({ code: 0 });
  expect((await send('{ client(id: 2) { note } }')).client.note).toHaveLength(400_000);
  expect(await lua(hasNoSecret)).toBe(true);
});

test('the copies that version 0.5 has left are erased, too', async () => {
  await lua(`local requests, log = box.space.requests, box.space['records.changes']
    local format = box.space.clients:format()
    format[3].has_no_copies = nil
    box.space.clients:format(format)
    local outcome = requests:pairs():filter(function(row) return row.id:find('both') end):nth(1)
    local reply = outcome.reply
    reply.rows[2][3] = 'resembles a value'
    requests:replace(outcome:update({{'=', 3, reply}}):transform(8, 1))
    local single = requests:pairs():filter(function(row) return row.id:find('update') end):nth(1)
    reply = single.reply
    reply.rows[1][3] = 'SECRET'
    requests:replace(single:update({{'=', 3, reply}}))
    log:replace(log.index[0]:select('clients', {limit = 2})[2]:update({{'=', '[6][3]', 'SECRET'}}))`);
  expect(await release({})).toContain('clear the removed field 3 in the change log');
  expect(await lua(hasNoSecret)).toBe(true);
  expect(await send(transaction)).toEqual(firstResults[1]);
});

test('a transaction that version 0.5 has stored loses its result if it can have a newly removed value', async () => {
  await release(
    clients('id:unsigned name:string note:string?', { removed: ['fax', 'rate'], search: ['name'] }),
  );
  expect(JSON.stringify(await post(transaction))).toContain('RESULT_ERASED');
});
