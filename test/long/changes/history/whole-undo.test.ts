import { expect, test } from 'vitest';
import { onLeader } from '../../../support/changes.js';
import { useCluster, withSettings } from '../../../support/cluster.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { insertRows } from '../../../support/insert-rows.js';
import { useShop } from './shop.js';

/* An undo reverts a transaction whole or not at all, and keeps later changes of other fields. Each test has its own subject. */

const spaces = {
  accounts: {
    fields: fieldsOf('id:unsigned name:string balance:integer', { name: { unique: true } }),
  },
  entries: {
    fields: fieldsOf('id:unsigned account_id:unsigned code:string?', {
      account_id: { references: 'accounts', on_remove: 'cascade' },
      code: { unique: true },
    }),
  },
  slots: {
    fields: fieldsOf('id:unsigned place:unsigned is_active:boolean'),
    unique: [{ fields: ['place'], where: { is_active: { eq: true } } }],
  },
};

const cluster = useCluster({ names: ['only'], adjust: withSettings({ spaces }) });
const lua = (chunk: string) => onLeader(cluster(), chunk);
const { send, command } = useShop(cluster, '{ slotHistory { nextCursor } }');

/** Commits mutations such as `removeAccount id: 1` in one transaction. */
function commit(subject: string, ...mutations: readonly string[]) {
  const fields = mutations.map((mutation, index) =>
    mutation.replace(/^(\w+) (.*)/, `m${index}: $1(input: { $2 }) { bookmark }`),
  );
  return send(subject, `mutation @transaction { ${fields.join(' ')} }`);
}

const undo = (subject: string, options = '', space = 'accounts') =>
  command(`undo ${space} --since 1h --subject ${subject} --apply ${options}`.trim());
const readAccounts = (...ids: readonly number[]) =>
  lua(`return {${ids.map((id) => `box.space.accounts:get(${id}) or 0`).join()}}`);

/** Adds two accounts with 100, and moves 50 from the first to the second. */
async function transfer(subject: string, from: number, to: number): Promise<void> {
  await commit('admin', ...[from, to].map((id) => `addAccount id: ${id}, name: "N${id}", balance: 100`));
  await commit(subject, `updateAccount id: ${from}, balance: 50`, `updateAccount id: ${to}, balance: 150`);
}

test('a transfer is reverted after the payee was renamed, and the new name stays', async () => {
  await transfer('ann', 1, 2);
  await commit('bob', 'updateAccount id: 2, name: "Renamed"');
  expect(await undo('ann')).toMatchObject({ code: 0 });
  expect(await readAccounts(1, 2)).toEqual([
    [1, 'N1', 100],
    [2, 'Renamed', 100],
  ]);
  expect(await undo('ann')).toEqual({ code: 0, output: expect.stringContaining('Nothing to put back') });
});

test('a transfer stays whole after the payee has spent money, unless the operator asks for parts', async () => {
  await transfer('cid', 3, 4);
  await commit('bob', 'updateAccount id: 4, balance: 140');
  expect(await undo('cid')).toEqual({
    code: 1,
    output: expect.stringMatching(/add --partial\n {2}accounts 3 stays/),
  });
  expect(await readAccounts(3)).toEqual([[3, 'N3', 50]]);

  expect(await undo('cid', '--partial')).toEqual({
    code: 1,
    output: expect.stringContaining('Put back 1 row, and left 1 alone'),
  });
  expect(await readAccounts(3)).toEqual([[3, 'N3', 100]]);
});

test('a row that the leader refuses keeps its transaction, but not a later one on the same row', async () => {
  await transfer('admin', 5, 6);
  await commit('dan', 'updateAccount id: 5, balance: 1', 'updateAccount id: 6, name: "Moved"');
  await commit('dan', 'updateAccount id: 5, balance: 2');
  await commit('bob', 'addAccount id: 7, name: "N6", balance: 0');

  const { code, output } = await undo('dan');
  expect(output).toContain('accounts 6 stays: another row has the same name');
  expect([code, await readAccounts(5)]).toEqual([1, [[5, 'N5', 1]]]);
});

test('another field can change between the plan and the write', async () => {
  await transfer('eve', 8, 9);
  await lua(`local undo = require('records.operator.undo')
    local apply = undo.apply
    function undo.apply(...)
      undo.apply = apply
      box.space.accounts:update(9, {{'=', 'name', 'Late'}})
      return apply(...)
    end`);
  expect(await undo('eve')).toMatchObject({ code: 0 });
  expect(await readAccounts(9)).toEqual([[9, 'Late', 100]]);
});

test('a swap in a unique key with a condition is reverted', async () => {
  await commit('admin', ...[1, 2].map((id) => `addSlot id: ${id}, place: ${id}, isActive: true`));
  const steps = ['1, isActive: false', '2, place: 1', '1, place: 2, isActive: true'];
  await commit('fay', ...steps.map((step) => `updateSlot id: ${step}`));
  expect(await undo('fay', '', 'slots')).toMatchObject({ code: 0 });
  expect(await lua('return box.space.slots:select()')).toEqual([
    [1, 1, true],
    [2, 2, true],
  ]);
});

test('a large transaction is checked whole, and resumes after an interruption', async () => {
  const countEntries = () => lua('return box.space.entries.index.account_id:count(10)');
  await commit('admin', 'addAccount id: 10, name: "Large", balance: 0');
  await insertRows(cluster(), { space: 'entries', first: 1, last: 2_500, row: `{id, 10, 'C' .. id}` });
  await commit('gil', 'removeAccount id: 10');

  await commit('bob', 'addEntry id: 9999, accountId: 1, code: "C2400"');
  expect(await undo('gil')).toEqual({
    code: 1,
    output: expect.stringContaining('entries 2400 stays: another row'),
  });
  expect([await readAccounts(10), await countEntries()]).toEqual([[0], 0]);

  await commit('bob', 'removeEntry id: 9999');
  await lua(`local undo = require('records.operator.undo')
    local apply = undo.apply
    function undo.apply(...)
      if box.space.entries:len() == 0 then return apply(...) end
      undo.apply = apply
      local steps = require('records.operator.steps')
      steps.refuse(steps.CODES.FAILED, 'Interrupted')
    end`);
  expect((await undo('gil')).code).not.toBe(0);
  expect(await countEntries()).toSatisfy((count: number) => count > 0 && count < 2_500);

  expect(await undo('gil')).toMatchObject({ code: 0 });
  expect(await countEntries()).toBe(2_500);
});

test('a large transaction that has added rows stays whole while another row refers to one of them', async () => {
  await lua(`box.atomic(function()
    box.space.accounts:insert({11, 'Imported', 0})
    for id = 10001, 11500 do box.space.entries:insert({id, 11}) end
  end)`);
  const { accountHistory } = await send('admin', '{ accountHistory(id: 11) { nodes { transaction } } }');
  const line = `undo accounts --transaction ${accountHistory.nodes[0].transaction} --apply`;
  const countEntries = () => lua('return box.space.entries.index.account_id:count(11)');

  await commit('bob', 'addEntry id: 20000, accountId: 11');
  expect(await command(line)).toEqual({
    code: 1,
    output: expect.stringContaining('accounts 11 stays: other rows refer'),
  });
  expect(await countEntries()).toBe(1_501);

  await commit('bob', 'removeEntry id: 20000');
  expect(await command(line)).toMatchObject({ code: 0 });
  expect([await readAccounts(11), await countEntries()]).toEqual([[0], 0]);
});

/** Lua: makes 1,100 transfers, each in a transaction of its own, from each account to the next. */
const transferAlongChain = `local first, subject, amounts = ...
  local recorder = require('records.changes.recorder')
  for index = 1, 1100 do
    local amount = amounts[1 + index % #amounts]
    local transaction = recorder.begin({subject, 'transfer'})
    box.space.accounts:update(first + index - 1, {{'-', 'balance', amount}})
    box.space.accounts:update(first + index, {{'+', 'balance', amount}})
    recorder.commit(transaction)
  end`;

/** Lua: notes the sum after each call of the undo. Before the second call that writes, a client makes a transfer, or the call fails. */
const watchUndo = `local first, disturbance = ...
  local undo = require('records.operator.undo')
  rawset(_G, 'plain_apply', rawget(_G, 'plain_apply') or undo.apply)
  rawset(_G, 'sums', {})
  function undo.apply(request)
    if #sums == 1 and not request.is_trial and disturbance ~= nil then
      local account = disturbance
      disturbance = nil
      assert(account > 0, 'Interrupted')
      box.atomic(function()
        box.space.accounts:update(first + account, {{'-', 'balance', 7}})
        box.space.accounts:update(first + 1100, {{'+', 'balance', 7}})
      end)
    end
    local result = plain_apply(request)
    if not request.is_trial then
      local accounts = box.space.accounts:pairs(first, {iterator = 'GE'}):take(1101)
      table.insert(sums, accounts:map(function(account) return account.balance end):sum())
    end
    return result
  end`;

async function prepareChain(first: number, subject: string, disturbance: number): Promise<void> {
  await insertRows(cluster(), { space: 'accounts', first, last: first + 1_100, row: `{id, 'N' .. id, 100}` });
  await cluster().evaluate('only', transferAlongChain, first, subject, [1, 2, 3]);
  await cluster().evaluate('only', watchUndo, first, disturbance);
}
const readSums = async () => new Set([await lua('return sums')].flat());
const countChanged = (first: number) =>
  lua(`return box.space.accounts:pairs(${first}, {iterator = 'GE'}):take(1101)
    :grep(function(account) return account.balance ~= 100 end):length()`);

test('a chain of transfers is split only between transfers, also if a client makes one more', async () => {
  await prepareChain(100_000, 'hal', 50);
  expect(await undo('hal')).toEqual({
    code: 1,
    output: expect.stringContaining('accounts 100050 stays: it has just been changed'),
  });
  expect(await readSums()).toEqual(new Set([110_100]));
  // The 51 oldest transfers stay, and so does that of the client.
  expect(await countChanged(100_000)).toBe(53);
});

test('a chain of transfers resumes after an interruption', async () => {
  await prepareChain(200_000, 'ida', 0);
  expect((await undo('ida')).code).not.toBe(0);
  expect(await undo('ida')).toMatchObject({ code: 0 });
  expect([await readSums(), await countChanged(200_000)]).toEqual([new Set([110_100]), 0]);
});

test('a transfer stays if the payee spends exactly its amount between the plan and the write', async () => {
  await transfer('jon', 12, 13);
  await lua(`local undo = require('records.operator.undo')
    local apply = undo.apply
    function undo.apply(...)
      undo.apply = apply
      box.space.accounts:update(13, {{'-', 'balance', 50}})
      return apply(...)
    end`);
  expect(await undo('jon')).toEqual({
    code: 1,
    output: expect.stringContaining('accounts 13 stays: it has just been changed'),
  });
  expect(await readAccounts(12)).toEqual([[12, 'N12', 50]]);
});

test('rows that are added, changed and removed along a chain get their first values again', async () => {
  const listRows = () =>
    lua(
      `return {box.space.accounts:select(300000, {iterator = 'GE'}), box.space.entries:select(300000, {iterator = 'GE'})}`,
    );
  await insertRows(cluster(), {
    space: 'accounts',
    first: 300_000,
    last: 301_100,
    row: `{id, 'N' .. id, 100}`,
  });
  await insertRows(cluster(), { space: 'entries', first: 300_000, last: 300_000, row: `{id, id, 'first'}` });
  const before = await listRows();
  await lua(`local recorder = require('records.changes.recorder')
    for id = 300001, 301100 do
      local transaction = recorder.begin({'kim', 'move'})
      box.space.accounts:update(id, {{'=', 'name', 'M' .. id}})
      box.space.accounts:update(300000, {{'=', id % 700 < 350 and 'name' or 'balance', id % 700 < 350 and 'H' .. id or id}})
      if id % 300 == 1 then box.space.entries:delete(300000) end
      if id % 300 == 250 then box.space.entries:insert({300000, id, 'again'}) end
      recorder.commit(transaction)
    end`);
  expect(await undo('kim')).toMatchObject({ code: 0 });
  expect(await listRows()).toEqual(before);
});
