import { beforeAll, describe, expect, test } from 'vitest';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { onLeader } from '../../../support/changes.js';
import { useCluster, withSettings } from '../../../support/cluster.js';
import { existing, fieldsOf } from '../../../support/existing-spaces.js';
import { insertRows } from '../../../support/insert-rows.js';
import { waitForLinks } from '../../../support/replication.js';
import { patience, useShop } from './shop.js';

const spaces = {
  customers: {
    fields: fieldsOf('id:unsigned name:string salary:unsigned? note:string? seen_at:datetime', {
      name: { unique: true },
      salary: { permission: 'salaries:read' },
      note: { max: 700_000 },
      seen_at: { default: 'now', on_update: 'now' },
    }),
  },
  orders: {
    fields: fieldsOf('id:unsigned customer_id:unsigned total:decimal?', {
      customer_id: { references: 'customers', on_remove: 'cascade' },
    }),
  },
  notes: {
    read: { owner: { claim: 'sub' } },
    write: true,
    fields: fieldsOf('id:unsigned owner:string text:string', { owner: { index: true } }),
  },
  spares: { fields: fieldsOf('id:unsigned text:string') },
  racks: existing(fieldsOf('city:string shelf:unsigned load:double'), {
    key: ['city', 'shelf'],
    is_sync: true,
  }),
  files: existing(fieldsOf('id:string text:string'), { is_sync: true }),
};

const cluster = useCluster({ adjust: withSettings({ spaces }) });
const lua = (chunk: string, ...args: readonly unknown[]) => onLeader(cluster(), chunk, ...args);
beforeAll(async () => {
  await waitForSchema(cluster());
  await lua(`
    local create = require('records.storage.internal_spaces').create
    create('racks', {format = {{'city', 'string'}, {'shelf', 'unsigned'}, {'load', 'double'}}}):create_index('primary', {parts = {'city', 'shelf'}})
    create('files', {engine = 'vinyl', format = {{'id', 'string'}, {'text', 'string'}}}):create_index('primary', {parts = {'id'}})`);
});
const { as, send, command } = useShop(cluster, '{ rackHistory { nextCursor } files { nodes { id } } }');

const mutation = (name: string, input: string) => `mutation { ${name}(input: { ${input} }) { bookmark } }`;
const write = (sub: string, name: string, input: string) => send(sub, mutation(name, input));
const customer = async (id: number) =>
  (await send('ann', `{ customer(id: ${id}) { name salary note orders { totalCount } } }`)).customer;

describe('history', () => {
  test('has values, subjects and operations, also after a failover', async () => {
    await write('ann', 'addCustomer', 'id: 1, name: "Ada", salary: 10, orders: [{ id: 1 }]');
    await send(
      'bob\u001B[2J',
      'mutation @transaction { updateCustomer(input: { id: 1, salary: 20 }) { bookmark } }',
    );
    const leader = await cluster().waitForLeader();
    await cluster().kill(leader);
    await write('ann', 'addCustomer', 'id: 2, name: "Other"');
    await cluster().restart(leader);
    await waitForLinks(cluster());
    await lua(`box.space.customers:update(1, {{'=', 'name', 'Eve'}})`);

    const { customerHistory, orderHistory } = await send(
      'ann',
      `{
      customerHistory(id: 1) { nodes { kind subject operation transaction before { salary } after { name } } nextCursor }
      orderHistory { nodes { transaction } }
    }`,
    );
    expect(customerHistory).toMatchObject({
      nodes: [
        { kind: 'UPDATED', subject: null, operation: null, after: { name: 'Eve' } },
        { operation: '@transaction', before: { salary: 10 } },
        { kind: 'ADDED', subject: 'ann', operation: 'addCustomer', before: null, ...orderHistory.nodes[0] },
      ],
      nextCursor: null,
    });
    const { output } = await command('history customers 1');
    expect(output).toMatch(/"bob\\u001b\[2J" \(@transaction\).*\n {2}updated 1 {2}salary: 10 -> 20/);
    expect(output).toContain('3 changes. The log of customers reaches back to 20');
  });

  test('needs its permission, obeys those of fields, and cannot be live', async () => {
    const query = '{ customerHistory(id: 2) { nodes { after { salary } } } }';
    expect(await (await as('ann', 'salaries:read')).codesOf(query)).toEqual(['FORBIDDEN']);
    await lua(`box.space.customers:update(2, {{'=', 'salary', 5}})`);
    const caller = await as('ann', 'history:view');
    expect(await caller.post(query)).toMatchObject({
      data: { customerHistory: { nodes: [{ after: { salary: null } }] } },
      errors: [{ extensions: { code: 'FORBIDDEN' } }],
    });
    const live = caller.subscribe(`subscription { live ${query} }`);
    expect(await waitFor('it ends', () => live.events[0])).toBe('NOT_AVAILABLE');
    await live.stop();
    expect(await caller.codesOf('{ fileHistory { nextCursor } }')).toEqual(['CHANGES_NOT_RECORDED']);
    expect(await caller.codesOf('{ noteHistory(after: "x") { nextCursor } }')).toEqual(['BAD_USER_INPUT']);
  });

  test('shows only the versions of rows that the rules show, however many others follow', async () => {
    await lua(`local notes = box.space.notes
      notes:insert({1, 'ann', 'first'}) notes:replace({1, 'bob', 'secret'})`);
    await insertRows(cluster(), { space: 'notes', first: 2, last: 2_500, row: `{id, 'bob', 'other'}` });
    for (const args of ['first: 5', 'id: 1']) {
      const { noteHistory } = await send(
        'ann',
        `{ noteHistory(${args}) { nodes { kind before { text } after { text } } } }`,
      );
      expect(noteHistory.nodes).toEqual([
        { kind: 'REMOVED', before: { text: 'first' }, after: null },
        { kind: 'ADDED', before: null, after: { text: 'first' } },
      ]);
    }
  });
});

describe('undo', () => {
  test('shows a cascade, brings it back, and can be repeated', async () => {
    const note = 'x'.repeat(600_000);
    await write('ann', 'addCustomer', 'id: 10, name: "Large"');
    await lua(`box.space.customers:update(10, {{'=', 'note', ...}})`, note);
    await insertRows(cluster(), { space: 'orders', first: 1_001, last: 2_200, row: `{id, 10}` });
    await write('cid', 'removeCustomer', 'id: 10');

    const line = 'undo orders 1001 --since 1h --subject cid';
    const { output } = await command(line);
    expect(output).toContain('customers: bring back 1 row');
    expect(output).toContain('orders: bring back 1200 rows');
    expect(await customer(10)).toBeNull();
    expect(await command(`${line} ${/add: (.*)/.exec(output)?.[1]}`)).toEqual({
      code: 0,
      output: expect.stringContaining('Put back 1201 rows'),
    });
    expect(await customer(10)).toMatchObject({ note, orders: { totalCount: 1200 } });
    expect(await command(`${line} --apply`)).toEqual({
      code: 0,
      output: expect.stringContaining('Nothing to put back'),
    });
  });

  test('leaves rows alone that were changed or referred to since, or whose unique value is taken', async () => {
    for (const id of [20, 21, 22])
      await write('ann', 'addCustomer', `id: ${id}, name: "N${id}", salary: 1, orders: [{ id: ${id} }]`);
    await write('dan', 'updateCustomers', 'customers: [{ id: 20, salary: 2 }, { id: 21, salary: 2 }]');
    await write('dan', 'removeCustomer', 'id: 22');
    await write('dan', 'addCustomer', 'id: 23, name: "N23"');
    await write('ann', 'updateCustomer', 'id: 21, name: "N22", salary: 3');
    await write('ann', 'addOrder', 'id: 23, customerId: 23');

    const { code, output } = await command('undo customers --since 1h --subject dan --partial --apply');
    expect(output).toMatch(/customers 21 {2}updated at .* by ann \(updateCustomer\)/);
    expect(output).toContain('customers 22 stays: another row has the same name');
    expect(output).toContain('orders 22 stays: its customer_id would refer to no row');
    expect(output).toContain('customers 23 stays: other rows refer to it');
    expect([code, ...(await Promise.all([20, 21, 22, 23].map(customer)))]).toMatchObject([
      1,
      { salary: 1 },
      { salary: 3 },
      null,
      { orders: { totalCount: 1 } },
    ]);
  });

  test('gives rows of an existing space their exact bytes, also when the leader dies before its reply', async () => {
    const bytes = `return require('msgpack').encode(box.space.racks:pairs():totable()):hex()`;
    await lua(`local one = require('ffi').cast('double', 1)
      for shelf = 1, 2 do box.space.racks:insert({'Köln', shelf, one, {undeclared = one}}) end`);
    const [before, leader] = [await lua(bytes), await cluster().waitForLeader()];
    await write('eve', 'removeRack', 'id: "Köln:1"');
    await write('eve', 'updateRack', 'id: "Köln:2", load: 2.5');
    await lua(`local undo = require('records.operator.undo')
      local apply = undo.apply
      undo.apply = function(request) rawset(_G, 'undone', apply(request)) require('fiber').sleep(60) end`);
    const undone = command('undo racks --since 1h --subject eve --apply');
    await waitFor('the rows are back', () => lua(`return rawget(_G, 'undone') ~= nil`), patience);
    await cluster().kill(leader);
    expect(await undone).toEqual({ code: 0, output: expect.stringContaining('Put back 2 rows') });
    await cluster().restart(leader);
    await waitForLinks(cluster());
    expect(await lua(bytes)).toBe(before);
    const { rackHistory } = await send(
      'ann',
      '{ rackHistory(id: "Köln:1", subject: "admin") { nodes { operation } } }',
    );
    expect(rackHistory.nodes).toEqual([{ operation: 'undo' }]);
  });

  test('takes an entry of version 0.4, and refuses what the log has lost', async () => {
    await write('bob', 'removeNote', 'id: 2');
    await lua(`local log = box.space['records.changes']
      log:replace(log.index[0]:max('notes'):transform(7, 3))
      log:delete({'notes', 1})`);
    expect(await command('undo notes --since 1h --apply')).toEqual({
      code: 1,
      output: expect.stringMatching(/has only the changes after[^]+from a backup/),
    });
    const { noteHistory } = await send('bob', '{ noteHistory(first: 1) { nodes { transaction } } }');
    await command(`undo notes --transaction ${noteHistory.nodes[0].transaction} --apply`);
    expect(await lua('return box.space.notes:len()')).toBe(2500);
  });
});

test('erase leaves no copy in a space of any node: a retry adds nothing, and only cursors before it expire', async () => {
  const caller = await as('ann', 'salaries:read');
  const cursor = async () =>
    (await send('ann', '{ customers(first: 1) { changesCursor } }')).customers.changesCursor;
  const follow = (after: string) =>
    caller.subscribe(`subscription { customerChanged(after: "${after}") { kind } }`);
  const early = await cursor();
  const current = follow(early);
  const add = mutation('addCustomer', 'id: 30, name: "Forget me", idempotencyKey: "add-30"');
  const other = mutation('addOrder', 'id: 30, customerId: 1, idempotencyKey: "order-30"');
  const [, first] = [await send('ann', add), await send('ann', other)];
  const transaction = `mutation @transaction {
    addSpare(input: { id: 30, text: "Same id", idempotencyKey: "spare-30" }) { spare { id } }
    updateOrder(input: { id: 30, total: "1", idempotencyKey: "spare-30" }) { order { id } }
  }`;
  const firstOfTransaction = await send('ann', transaction);
  await lua(`box.space.customers:update(30, {{'=', 'note', ('Forget me'):rep(70000)}})`);
  expect(await command('erase customers 30')).toEqual({
    code: 1,
    output: expect.stringContaining('remove it first'),
  });
  await write('ann', 'addOrder', 'id: 39, customerId: 30');
  await send('ann', 'mutation @transaction { removeCustomer(input: { id: 30 }) { bookmark } }');
  await write('ann', 'addFile', 'id: "Forget", text: "Forget me"');
  await write('ann', 'removeFile', 'id: "Forget"');
  expect(await caller.codesOf(mutation('removeFile', 'id: "Forget"'))).toEqual(['FILE_NOT_FOUND']);
  await waitFor('the subscriber is current', () => current.events.length === 3, patience);

  expect((await command('erase customers 30')).output).toMatch(
    /Erased 5 changes and 3 stored results\nThis includes 1 row of orders, by a cascade\n/,
  );
  expect((await command('erase files Forget')).output).toContain('Erased 0 changes and 3 stored results');
  const isClean = `return box.space._space:pairs(512, 'GE'):all(function(space)
    return not require('msgpack').encode(box.space[space.id]:pairs():totable()):find('Forget') end)`;
  for (const name of cluster().names)
    await waitFor(`${name} has no copy`, () => cluster().evaluate(name, isClean), patience);
  expect((await caller.post(add)).errors).toMatchObject([
    { extensions: { code: 'RESULT_ERASED', applied: true } },
  ]);
  expect([await customer(30), await send('ann', other)]).toEqual([null, first]);
  expect(await send('ann', transaction)).toEqual(firstOfTransaction);

  await write('ann', 'addCustomer', 'id: 31, name: "Next"');
  expect(await waitFor('the subscriber goes on', () => current.events[3], patience)).toEqual({
    kind: 'ADDED',
  });
  const late = follow(early);
  expect(await waitFor('the old cursor is answered', () => late.events[0], patience)).toBe('CURSOR_EXPIRED');
  await Promise.all([current.stop(), late.stop()]);
});

test('two fibers that begin the recording of a space make one reset', async () => {
  const resets = await lua(`
    local log, recorder = require('records.changes.log'), require('records.changes.recorder')
    log.index():delete({'spares', log.last('spares').number})
    require('fiber').create(recorder.mark_spaces)
    recorder.mark_spaces()
    box.space.spares:insert({1, 'x'})
    return log.index():pairs('spares'):filter(function(entry) return entry.kind == 'reset' end):length()`);
  expect(resets).toBe(1);
});
