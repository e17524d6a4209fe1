import * as fc from 'fast-check';
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { insertRows } from '../../support/insert-rows.js';
import { probeSource, TaskProbe } from '../../support/task-probe.js';
import { cartIds, changesSchema, filters, itemWrites, Shop, shopWrites, type Change } from './shop-model.js';

/* A row of a task with `each` matches the filter when its writes commit, although other writes change the related rows. */

const ofCart = { cart_id: { references: 'carts', on_remove: 'cascade' } };
// No rule applies to a task, but nodes refuse a read that does not say so.
const read = { permission: 'shop:all' };
const spaces = {
  owners: { fields: fieldsOf('id:unsigned level:integer'), derived: { cart_count: { count: 'carts' } } },
  carts: {
    read,
    write: true,
    fields: fieldsOf('id:unsigned owner_id:unsigned', { owner_id: { references: 'owners' } }),
    derived: {
      size: { count: 'items' },
      total: { sum: 'items.price' },
      owner_level: { from: 'owner.level' },
    },
  },
  items: { read, write: true, fields: fieldsOf('id:unsigned cart_id:unsigned price:integer', ofCart) },
  visits: { fields: fieldsOf('id:unsigned') },
};
const operations = `
import { mutation, t, task } from 'employee-gateway';
${probeSource}
const args = { filter: t.string, effect: t.string };
export const visit = task(
  { as: 'task', args, each: { space: 'carts', filter: ({ filter }) => JSON.parse(filter) }, writes: ['carts', 'owners', 'visits'] },
  async ({ row, args }, db, run) => {
    await probe('visit', row, run);
    db.visits.add({ id: row.id });
    if (args.effect === 'remove') db.carts.remove(row.id);
    if (args.effect === 'promote') db.owners.update(row.ownerId, {}, { increment: { level: 1 } });
  },
);
export const start = mutation({ args, returns: t.boolean, writes: [] }, (given, db) => {
  visit.enqueue(db, given);
  return true;
});`;

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
const probe = TaskProbe.install();
let gateway: TestGateway;

const lua = (chunk: string, ...args: unknown[]) => cluster().evaluate('a1', chunk, ...args);
const commit = (chunk: string, ...args: unknown[]) =>
  lua(`box.begin() ${chunk} require('replicaset.leadership').commit()`, ...args);
const listIds = (space: string) =>
  lua('return box.space[...]:pairs():map(function(row) return row.id end):totable()', space);
const countTasks = (key: 'rows' | 'failed') =>
  lua(`return require('records.tasks.storage').read_kind('visit')[...]`, key);

/** Skips an item whose cart is gone. */
const write = (changes: readonly Change[]) =>
  commit(
    `for _, change in ipairs((...)) do
      if change.row == nil then
        box.space[change.space]:delete(change.id)
      elseif change.space ~= 'items' or box.space.carts:get(change.row[2]) ~= nil then
        box.space[change.space]:replace(change.row)
      end
    end`,
    changes,
  );
const fillCart = (id: number) => write([{ space: 'items', id, row: [id, id, 1] }]);

async function reset(): Promise<void> {
  await commit(
    `for _, name in ipairs({'visits', 'items', 'carts'}) do
      for _, row in ipairs(box.space[name]:select()) do box.space[name]:delete(row.id) end
    end
    journal = {}
    for id = 1, 2 do box.space.owners:replace({id, 0}) end
    for _, id in ipairs((...)) do box.space.carts:insert({id, 1 + id % 2}) end`,
    cartIds,
  );
}

const waitForEnd = () =>
  waitFor('the task has ended', async () => (await countTasks('rows')) === (await countTasks('failed')), {
    timeoutMs: 30_000,
  });

async function runToEnd(filter: object, effect: string): Promise<void> {
  const start = 'mutation ($filter: String!, $effect: String!) { start(filter: $filter, effect: $effect) }';
  await gateway.ask(start, { filter: JSON.stringify(filter), effect });
  await waitForEnd();
}

async function retryFailed(): Promise<void> {
  await lua(
    `require('records.tasks.calls').serve({queue = 'change_batch', arguments = {action = 'retry', states = {'failed'}}})`,
  );
  await waitForEnd();
}

/** Lua that records the committed changes of all spaces in `journal`, in their order. */
const keepJournal = `local names, is_watched = ..., {}
  local function record(statements)
    for _, old, new, space_id in statements() do
      local name = box.space[space_id].name
      if require('fun').index(name, names) and (old or new) then
        table.insert(journal, {space = name, id = (old or new)[1], row = new})
      end
    end
  end
  rawset(_G, 'journal', {})
  for _, name in ipairs(names) do
    box.space[name]:on_replace(function()
      local transaction = tonumber(require('ffi').C.box_txn_id())
      if not is_watched[transaction] then box.on_commit(record) end
      is_watched[transaction] = true
    end)
  end`;
const takeChanges = async () =>
  changesSchema.parse(await lua('local taken = journal journal = {} return taken'));

beforeAll(async () => {
  await writeOperations(cluster().definition.path, operations);
  await waitForSchema(cluster());
  await lua(keepJournal, Object.keys(spaces));
  gateway = await startGateway(cluster(), { RATE_LIMIT: '0', STOP_TIMEOUT_MS: '100' });
});
beforeEach(reset);
afterAll(() => gateway?.stop());

test.each([{ size: { eq: 0 } }, { not: { items: {} } }])(
  'a task that removes the carts with %j keeps a cart that is filled meanwhile',
  async (filter) => {
    probe.behave = ({ input }) => input['id'] === 4 && fillCart(3);
    await runToEnd(filter, 'remove');
    expect([await listIds('carts'), await listIds('items')]).toEqual([[3], [3]]);
  },
);

test('the retry of a failed row keeps a cart that is filled meanwhile', async () => {
  probe.behave = ({ input }) => input['id'] === 3 && Promise.reject(new Error('Busy'));
  await runToEnd({ size: { eq: 0 } }, 'remove');
  probe.behave = () => fillCart(3);
  await retryFailed();
  expect([await listIds('carts'), await countTasks('failed')]).toEqual([[3], 0]);
});

test('beside any writers, a row is written only while it matches, and always if it matches throughout', async () => {
  const story = fc.record({
    filter: filters,
    effect: fc.constantFrom('none', 'remove', 'promote'),
    items: fc.array(itemWrites, { maxLength: 8 }),
    writesByCall: fc.array(fc.array(shopWrites, { maxLength: 3 }), { minLength: 3, maxLength: 6 }),
  });
  const property = fc.property(story, async ({ filter, effect, items, writesByCall }) => {
    await reset();
    await write(items);
    const shop = new Shop();
    for (const change of await takeChanges()) shop.apply(change);

    const pendingWrites = [...writesByCall];
    probe.behave = () => write(pendingWrites.shift() ?? []);
    await runToEnd(filter.input, effect);

    const matches = (id: number) => shop.matches(id, filter);
    let unvisited = cartIds.filter(matches);
    for (const change of await takeChanges()) {
      if (change.space === 'visits') {
        expect(cartIds.filter(matches)).toContain(change.id);
        unvisited = unvisited.filter((id) => id !== change.id);
      }
      shop.apply(change);
      unvisited = unvisited.filter(matches);
    }
    expect(unvisited).toEqual([]);
    // A second visit would fail, because its id exists.
    expect(await countTasks('failed')).toBe(0);
  });
  await fc.assert(property, { numRuns: 40 });
});

test('a row is checked although its check examines more rows than a transaction can repeat', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  await insertRows(cluster(), { space: 'items', first: 100, last: 10_600, row: '{id, 2, 0}' });
  probe.behave = ({ input }) => input['id'] === 4 && fillCart(3);
  await runToEnd({ total: { eq: 0 } }, 'none');
  expect(await listIds('visits')).toEqual(cartIds.filter((id) => id !== 3));

  await write([{ space: 'visits', id: 2 }]);
  probe.behave = ({ input }) => input['id'] === 2 && fillCart(2);
  await runToEnd({ total: { eq: 0 }, id: { eq: 2 } }, 'none');
  expect(await listIds('visits')).not.toContain(2);
  expect(warn).not.toHaveBeenCalled();
});
