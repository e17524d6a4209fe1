import { beforeAll, expect, test } from 'vitest';
import { writeOperations } from '../../../../tools/testkit/private-config.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { useShardedCluster } from '../../../support/sharded-cluster.js';
import { patience, useShop } from './shop.js';

/* Each row has a text such as `SECRET-1`, whose number is that of its customer. With shards, stored results are on both of them. */

const cascadeTo = (references: string) => ({ references, on_remove: 'cascade' });
const cluster = useShardedCluster({
  spaces: {
    customers: { fields: fieldsOf('id:unsigned text:string ends:datetime?'), expires: 'ends' },
    addresses: {
      fields: fieldsOf('id:unsigned customer_id:unsigned text:string', {
        customer_id: cascadeTo('customers'),
      }),
      search: ['text'],
    },
    notes: {
      fields: fieldsOf('id:string address_id:unsigned? parent_id:string? text:string', {
        address_id: cascadeTo('addresses'),
        parent_id: cascadeTo('notes'),
      }),
    },
    invoices: {
      fields: fieldsOf('id:unsigned customer_id:unsigned? text:string', {
        customer_id: { references: 'customers', on_remove: 'set_null' },
      }),
    },
    friends: { fields: fieldsOf('id:unsigned') },
    gifts: {
      sharding_key: ['id'],
      fields: fieldsOf('id:unsigned giver_id:unsigned? taker_id:unsigned?', {
        giver_id: { references: 'friends' },
        taker_id: { references: 'friends' },
      }),
    },
    carts: { sharding_key: ['id'], fields: fieldsOf('id:unsigned text:string') },
    items: {
      sharding_key: ['cart_id'],
      key: ['cart_id', 'position'],
      fields: fieldsOf('cart_id:unsigned position:unsigned text:string', { cart_id: cascadeTo('carts') }),
    },
  },
});

/** The task fails for good, and so keeps its row. */
const operations = `import { task, OperationError } from 'employee-gateway';
export const exportAddress = task({ on: { space: 'addresses' } }, () => { throw new OperationError('DOWN', 'Down'); });`;
beforeAll(() => writeOperations(cluster().nodes.definition.path, operations));
const { send, command } = useShop(
  () => cluster().nodes,
  '{ itemHistory { nextCursor } noteHistory { nextCursor } }',
);

const write = (name: string, input: string) =>
  send('ann', `mutation { ${name}(input: { ${input} }) { bookmark } }`);

async function addCustomer(id: number): Promise<void> {
  const text = `text: "SECRET-${id}"`;
  await write('addCustomer', `id: ${id}, ${text}`);
  await write('addAddress', `id: ${id}, customerId: ${id}, ${text}`);
  await write('addNote', `id: "note${id}", addressId: ${id}, ${text}`);
  await write('addNote', `id: "reply${id}", parentId: "note${id}", ${text}`);
}

/** Resolves to the names of the spaces of Tarantool that have the text, on any shard. */
async function findCopies(text: string): Promise<readonly unknown[]> {
  const search = `local text, names = ..., setmetatable({}, {__serialize = 'seq'})
    for _, space in box.space._space:pairs(512, 'GE') do
      local rows = box.space[space.id].index[0] and box.space[space.id]:select()
      if require('msgpack').encode(rows):find(text, 1, true) then table.insert(names, space.name) end
    end
    return names`;
  const names = await Promise.all(cluster().shards.map((shard) => cluster().evaluate(shard, search, text)));
  return names.flat();
}

const waitForTask = (text: string) =>
  waitFor('a task has the row', async () => (await findCopies(text)).includes('records.tasks'), patience);

/** Drops the logged changes of a space, as a full log does. */
const trimLog = (space: string) =>
  cluster().evaluate(
    'shard-a',
    `local log = require('records.changes.log')
    for _, entry in ipairs(log.index():select(...)) do if entry.kind == 'change' then log.erase(entry) end end`,
    space,
  );

async function countChanges(history: string, id: number): Promise<number> {
  return (await send('ann', `{ history: ${history}(id: ${id}) { nodes { kind } } }`)).history.nodes.length;
}

test('the rows of a cascade are erased at each depth, and no others', async () => {
  for (const id of [1, 2]) await addCustomer(id);
  await write('addInvoice', 'id: 1, customerId: 1, text: "Kept"');
  await write('addAddress', 'id: 100, customerId: 1, text: "Moved"');
  await write('addInvoice', 'id: 2, customerId: 1, text: "Removed"');
  await write('removeInvoice', 'id: 2');
  await write('updateAddress', 'id: 100, customerId: 2');
  await write('removeCustomers', 'customers: [{ id: 1 }, { id: 2 }]');
  await waitForTask('SECRET-1');

  const { code, output } = await command('erase customers 1');
  expect(output).toContain(
    '1 row of addresses, by a cascade\nThis includes 2 rows of notes, by a cascade\nThese removed invoices referred to an erased row, and must be erased separately: 2\n',
  );
  expect(code).toBe(0);
  expect(await findCopies('SECRET-1')).toEqual([]);
  expect(await countChanges('addressHistory', 2)).toBe(2);
  expect(await countChanges('addressHistory', 100)).toBe(3);
  expect(await countChanges('invoiceHistory', 1)).toBe(2);
});

test('the other rows lose the erased id in their history and their tasks, and nothing else', async () => {
  const versions = '{ customerId text }';
  const { invoiceHistory } = await send(
    'ann',
    `{ invoiceHistory(id: 1) { nodes { before ${versions} after ${versions} } } }`,
  );
  const invoice = { customerId: null, text: 'Kept' };
  expect(invoiceHistory.nodes).toEqual([
    { before: invoice, after: invoice },
    { before: null, after: invoice },
  ]);

  const { output } = await command('history addresses 100');
  expect(output).toMatch(/removed 100 .*: "?2.*\n.*\n.*null -> "?2.*\n.*\n.*added 100 .*Moved/);
  const listReferences = `return box.space['records.tasks']:pairs():map(function(task) return task.payload.change end)
    :map(function(change) return change.after ~= nil and change.after or change.before end)
    :grep(function(row) return row[1] == 100 end):map(function(row) return tostring(tonumber(row[2])) end):totable()`;
  const readReferences = async () =>
    [await cluster().evaluate('shard-a', listReferences)].flat().map(String).toSorted();
  await waitFor('the tasks exist', async () => (await readReferences()).length === 3);
  expect(await readReferences()).toEqual(['2', '2', 'nil']);
});

test('two erased ids leave both references of a row, on each shard', async () => {
  const giftIds = [1, 21];
  await write('addFriends', 'friends: [{ id: 1 }, { id: 2 }]');
  for (const id of giftIds) {
    await write('addGift', `id: ${id}, giverId: 1, takerId: 2`);
    await write('updateGift', `id: ${id}, giverId: null, takerId: null`);
  }
  for (const shard of cluster().shards)
    expect(await cluster().evaluate(shard, 'return box.space.gifts:len()')).toBe(1);
  await write('removeFriends', 'friends: [{ id: 1 }, { id: 2 }]');

  expect(await command('erase friends 1 2')).toMatchObject({ code: 0 });
  const version = { after: { giverId: null, takerId: null } };
  for (const id of giftIds) {
    const { giftHistory } = await send(
      'ann',
      `{ giftHistory(id: ${id}) { nodes { after { giverId takerId } } } }`,
    );
    expect(giftHistory.nodes).toEqual([version, version]);
  }
});

test('a row that has got the id of a removed row keeps its history', async () => {
  for (const id of [3, 4]) await addCustomer(id);
  await write('updateCustomer', 'id: 3, ends: "2020-01-01T00:00:00Z"');
  const query = '{ address(id: 3) { id } }';
  await waitFor(
    'the customer has expired',
    async () => (await send('ann', query)).address === null,
    patience,
  );
  await write('addAddress', 'id: 3, customerId: 4, text: "Successor"');
  await waitForTask('Successor');

  expect(await command('erase customers 3')).toMatchObject({ code: 0 });
  expect(await findCopies('SECRET-3')).toEqual([]);
  expect(await findCopies('Successor')).toEqual(expect.arrayContaining(['records.changes', 'records.tasks']));
});

test('the children of a sharded row are erased after their bucket has moved', async () => {
  await write('addCart', 'id: 20, text: "SECRET-20", items: [{ position: 1, text: "SECRET-20" }]');
  await write('addItem', 'cartId: 20, position: 2, text: "SECRET-20"');
  await cluster().moveBucket(21, 'shard-a');
  await write('removeCart', 'id: 20');

  expect((await command('erase carts 20')).output).toContain('2 rows of items');
  expect(await findCopies('SECRET-20')).toEqual([]);
});

test('a row that the log has lost is found in tasks and stored results', async () => {
  await addCustomer(5);
  await write('removeCustomer', 'id: 5');
  await waitForTask('SECRET-5');
  for (const space of ['customers', 'addresses', 'notes']) await trimLog(space);

  expect(await command('erase customers 5')).toMatchObject({ code: 0 });
  expect(await findCopies('SECRET-5')).toEqual([]);
});

test('a row whose parent has left no copy is found by its transaction, or else its space is named', async () => {
  for (const id of [6, 7]) await addCustomer(id);
  for (const id of [6, 7]) await write('removeCustomer', `id: ${id}`);
  await waitForTask('SECRET-7');
  await cluster().evaluate(
    'shard-a',
    `local erasure = require('records.operator.erasure')
    erasure.erase({hash = ..., space = 'addresses', ids = {6, 7}})
    erasure.erase({hash = ..., space = 'customers', ids = {7}})`,
    cluster().nodes.definition.declaration.hash,
  );

  expect((await command('erase customers 6')).output).not.toContain('no longer tells');
  expect(await findCopies('SECRET-6')).toEqual([]);
  expect((await command('erase customers 7')).output).toContain('no longer tells which removed notes');
});
