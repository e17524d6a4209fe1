import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { needs } from '../../../support/needs.js';
import { useProject } from '../../releases/project.js';

/* Long reads and writes yield without a visible effect. The tests make each yield point slow, and act during the yields. */

const itemCount = 20;

const spaces = {
  lists: { fields: fieldsOf('id:unsigned') },
  items: {
    fields: fieldsOf('id:unsigned list_id:unsigned amount:unsigned text:string', {
      list_id: { references: 'lists', on_remove: 'cascade' },
      text: { collation: 'unicode_ci', max: 10_000 },
    }),
  },
};

/** Lua that makes each yield point take 3 ms, and runs `action` in another fiber during each yield for which `condition` holds. */
const actDuringYields = (action: string, condition = 'is_in_transaction') => `
  local clock, fiber, yield_points = require('clock'), require('fiber'), require('records.values.yield_points')
  rawset(_G, 'original_pass', yield_points.pass)
  rawset(_G, 'yields', 0)
  rawset(_G, 'yields_in_transaction', 0)
  yield_points.pass = function()
    local ends_at = clock.thread() + 0.003
    repeat until clock.thread() > ends_at
    local is_passing, is_in_transaction = true, box.is_in_txn()
    fiber.new(box.session.su, 'admin', function()
      if not is_passing then return end
      yields = yields + 1
      if is_in_transaction then yields_in_transaction = yields_in_transaction + 1 end
      if ${condition} then
        ${action}
      end
    end)
    require('replicaset.fibers').finally(function() is_passing = false end, original_pass)
  end`;

describe('yield points', needs('Tarantool 3'), () => {
  const { lua, send, post } = useProject(spaces, { names: ['instance001'] });
  const removeList = () => send('mutation Remove { removeList(input: { id: 1 }) { __typename } }');
  const countItems = () => lua('return box.space.items:count()');

  beforeEach(() =>
    lua(`
      box.space.lists:replace({1})
      for id = 1, ${itemCount} do box.space.items:replace({id, 1, 100, 'Item'}) end`),
  );
  afterEach(() => lua(`require('records.values.yield_points').pass = original_pass`));

  test.each(['{ amount: { gte: 0 } }', '{ not: { amount: { eq: 5000 } } }'])(
    'a linearizable read keeps its snapshot while amounts move from the last row to the first: %s',
    async (filter) => {
      const moveAmount = `box.atomic(function()
        box.space.items:update(1, {{'+', 'amount', 1}})
        box.space.items:update(${itemCount}, {{'-', 'amount', 1}})
      end)`;
      await lua(actDuringYields(moveAmount, 'true'));
      const { items } = await send(
        `{ items(filter: ${filter}, read: { consistency: LINEARIZABLE }) { groups { sum { amount } } } }`,
      );
      expect(Number(items.groups[0].sum.amount)).toBe(100 * itemCount);
      expect(await lua('return box.space.items:get(1).amount')).toBeGreaterThan(100);
    },
  );

  test('a linearizable read keeps a time limit', async () => {
    await lua(`box.space.items:update(1, {{'=', 'text', ('я'):rep(20000)}})`);
    await lua(actDuringYields(''));
    const { errors } = await post(
      '{ items(filter: { text: { contains: "ю" } }, read: { consistency: LINEARIZABLE }) { totalCount } }',
    );
    expect(errors).toMatchObject([{ extensions: { code: 'LIMIT_EXCEEDED' } }]);
  });

  test('a count yields inside one long string', async () => {
    await lua(`box.space.items:update(1, {{'=', 'text', ('я'):rep(3000) .. 'Ю'}})`);
    await lua(actDuringYields(''));
    const { items } = await send('{ items(filter: { text: { contains: "ю" } }) { totalCount } }');
    expect(items.totalCount).toBe(1);
    expect(await lua('return yields')).toBeGreaterThan(2);
  });

  test('readers see all rows of a cascade until its commit', async () => {
    await lua(`rawset(_G, 'fewest', math.huge)`);
    await lua(actDuringYields('fewest = math.min(fewest, box.space.items:count())'));
    await removeList();
    expect(await lua('return fewest')).toBe(itemCount);
    expect(await countItems()).toBe(0);
  });

  test('a cascade records each row as it goes, and its entries have one time', async () => {
    await lua(actDuringYields(''));
    await lua(`
      local log = box.space['records.changes']
      rawset(_G, 'first_entry', log.index[0]:max('items').number + 1)
      require('trigger').set('box.before_commit', 'test', function()
        rawset(_G, 'entries_before_commit', rawget(_G, 'entries_before_commit') or log:count({'items', first_entry}, 'GE'))
      end)`);
    await removeList();
    const recorded = await lua(`
      require('trigger').del('box.before_commit', 'test')
      local times, count = {}, 0
      for _, entry in box.space['records.changes']:pairs({'items', first_entry}, 'GE') do
        if entry.space == 'items' then
          times[tostring(entry.at)] = true
          count = count + 1
        end
      end
      return {count = count, times = require('fun').iter(times):length(), is_early = entries_before_commit >= count}`);
    expect(recorded).toEqual({ count: itemCount, times: 1, is_early: true });
  });

  test('a row that a trigger of another program changes again is recorded in the order of its changes', async () => {
    await lua(actDuringYields(''));
    await lua(`
      rawset(_G, 'raise', box.space.items:on_replace(function(_, row)
        if row ~= nil and row.amount == 1 then box.space.items:update(row.id, {{'=', 'amount', 2}}) end
      end))`);
    await send('mutation { updateItem(input: { id: 1, amount: 1 }) { __typename } }');
    const amounts = await lua(`
      box.space.items:on_replace(nil, raise)
      local last, previous = unpack(box.space['records.changes']:select('items', {iterator = 'LE', limit = 2}))
      return {previous[6][3], last[6][3]}`);
    expect(amounts).toEqual([1, 2]);
  });

  test('a cascade also removes the rows that another program adds during each of its yields', async () => {
    await lua(actDuringYields(`box.space.items:insert({1000 + yields, 1, 100, 'Late'})`));
    await removeList();
    expect(await lua('return yields_in_transaction')).toBe(3);
    expect(await countItems()).toBe(0);
  });

  test('a write of a gateway waits for a cascade, and then finds no parent', async () => {
    await lua(actDuringYields(''));
    const hasYielded = lua(`while yields == 0 do require('fiber').sleep(0.001) end`);
    const removal = removeList();
    await hasYielded;
    const { errors } = await post(
      'mutation { addItem(input: { listId: 1, amount: 1, text: "Late" }) { __typename } }',
    );
    await removal;
    expect(errors?.[0]?.message).toMatch(/list/i);
    expect(await countItems()).toBe(0);
  });

  test('a cascade succeeds although a short txn_timeout aborts it at each yield', async () => {
    await lua('box.cfg({txn_timeout = 0.001})');
    await lua(actDuringYields(''));
    await removeList();
    await lua('box.cfg({txn_timeout = 3600})');
    expect(await countItems()).toBe(0);
  });
});
