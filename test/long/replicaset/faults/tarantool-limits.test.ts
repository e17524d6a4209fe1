/* The limits of Tarantool 3 that config.yaml leaves alone: docs/decisions/0038. One node lacks its quorum while it asks for two. */
import { beforeAll, describe, expect, test } from 'vitest';
import { sectionOf } from '../../../../tools/testkit/private-config.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { useCluster, withSettings } from '../../../support/cluster.js';
import { callsTo, existing, fieldsOf } from '../../../support/existing-spaces.js';
import { needs } from '../../../support/needs.js';

const mebibyte = 2 ** 20;
const withText = fieldsOf('id:unsigned text:text', { text: { max: mebibyte } });
const loseQuorum = "box.cfg({election_fencing_mode = 'off'}) box.cfg({replication_synchro_quorum = 2})";
const regainQuorum = 'box.cfg({replication_synchro_quorum = 1})';

const declare = (indexed: Record<string, object>) => (config: Record<string, unknown>) => {
  const spaces = {
    notes: { fields: withText },
    papers: existing(withText),
    items: { fields: fieldsOf('id:unsigned size:unsigned', indexed), rows: [[1, 1]] },
  };
  withSettings({ spaces, rebuild_min_rows: 1 })(config);
  // The lowest value that Tarantool accepts.
  config['lua'] = { memory: 256 * mebibyte };
};

describe('At the limits of Tarantool', needs('Tarantool 3'), () => {
  const cluster = useCluster({ names: ['instance001'], adjust: declare({}) });
  const { add, run } = callsTo(cluster, () => 'instance001');

  beforeAll(async () => {
    await run("box.schema.space.create('papers', {engine = 'vinyl'}):create_index('primary')");
    await waitFor('all spaces are served', async () => (await add('papers', [1, ''])).status === 'ok');
  });

  /** Lua: adds the item `id` without a quorum. The quorum returns at the next yield, after `was_visible` is set. */
  const addUnconfirmed = `
    ${loseQuorum}
    require('fiber').create(box.space.items.insert, box.space.items, {id, id})
    require('fiber').new(function()
        rawset(_G, 'was_visible', {box.space.items:get(id) ~= nil})
        ${regainQuorum}
    end)`;

  test('a new index does not show a write that lacks its quorum', async () => {
    const buildIndex = `
      local id = ...
      ${addUnconfirmed}
      require('records.storage.write_pause').alter('items', function() box.space.items:create_index('other') end)
      local count = box.space.items.index.other:count(id)
      box.space.items.index.other:drop()
      return count`;
    expect(await run(buildIndex, 2)).toBe(1);
    expect(await run('return was_visible')).toEqual([false]);
  });

  test('the end of a rebuild does not show a write that lacks its quorum', async () => {
    const addBeforeSwap = `
      local id, copier = ..., require('records.rebuild.copier')
      local attempt = copier.attempt
      rawset(_G, 'was_visible', nil)
      rawset(copier, 'attempt', function(...)
          if copier.is_complete() then
              rawset(copier, 'attempt', attempt)
              ${addUnconfirmed}
          end
          return attempt(...)
      end)`;
    await run(addBeforeSwap, 3);
    await cluster().reconfigure(declare({ size: { index: true } }));
    await cluster().storeDeclaration();
    await waitFor('the index has the item', () => run('return box.space.items.index.size:count(3) == 1'));
    expect(await run("return rawget(_G, 'was_visible')")).toEqual([false]);
  });

  test('a stall that exceeds the fiber slice does not end a rebuild', async () => {
    const stallInBatch = `
      local clock, fiber = require('clock'), require('fiber')
      local has_succeeded = require('records.rebuild.copier').attempt('items', function()
          fiber.set_slice(0)
          local deadline = clock.monotonic() + 4
          while clock.monotonic() < deadline do fiber.check_slice() end
      end)
      fiber.sleep(0)
      return {has_succeeded = has_succeeded, failure = require('records.rebuild.failures').find('items')}`;
    expect(await run(stallInBatch)).toEqual({ has_succeeded: false });
  });

  test('rows that fit into vinyl singly, but not together, exceed the limit of a mutation', async () => {
    const text = 'x'.repeat(600_000);
    const limit = { status: 'rejected', max: mebibyte };
    expect(await add('papers', [2, text], [3, text])).toMatchObject({ ...limit, code: 'REPLY_TOO_LARGE' });
    expect(await add('papers', [2, 'x'.repeat(mebibyte)])).toMatchObject({ ...limit, code: 'ROW_TOO_LARGE' });
    expect(await add('papers', [2, text])).toMatchObject({ status: 'ok' });
  });

  test('a write that finds no memory in vinyl in time is tried again', async () => {
    // A real timeout would depend on the speed of the disk.
    const timeOutOnce = `
      local trigger = require('trigger')
      trigger.set('box.space.papers.on_replace', 'test', function()
          trigger.del('box.space.papers.on_replace', 'test')
          box.error(box.error.VY_QUOTA_TIMEOUT)
      end)`;
    await run(timeOutOnce);
    expect(await add('papers', [4, ''])).toMatchObject({ status: 'ok' });
    expect(await run("return require('trigger').info('box.space.papers.on_replace')")).toEqual([]);
  });

  /** Lua: starts a write for each of the ids from `first` to `last`, with a text that no other write shares. */
  const startWrites = `
    local first, last, bytes = ...
    for id = first, last do
        require('fiber').create(function()
            local request = {
                space = 'notes', operation = 'add', arguments = {rows = {{id, id .. ('x'):rep(bytes)}}},
                op = 'write', request_id = require('uuid').str(), expires_at = require('clock').monotonic() + 60,
            }
            local succeeded, reply = pcall(records.write, request)
            table.insert(codes, succeeded and (reply.code or reply.status) or tostring(reply))
        end)
    end`;

  test('large writes that wait do not use up the memory of Lua, and small writes are still admitted', async () => {
    // With a quarter of the memory in use, only few writes are admitted.
    await run("rawset(_G, 'ballast', require('ffi').new('char[?]', ...))", 64 * mebibyte);
    await run(`rawset(_G, 'codes', {}) ${loseQuorum}`);
    for (let first = 1; first <= 120; first += 10) await run(startWrites, first, first + 9, 1_000_000);
    await run(startWrites, 121, 121, 1);
    await run(regainQuorum);
    await waitFor('all writes have ended', () => run('return #codes == 121'), { timeoutMs: 60_000 });

    // The first commits can exceed `database.txn_synchro_timeout`.
    const expectedCodes = ['ok', 'TRY_AGAIN', 'QUORUM_UNCONFIRMED'];
    const codes = await run('return codes');
    expect(expectedCodes).toEqual(expect.arrayContaining([codes].flat()));
    expect(codes).toContain('TRY_AGAIN');
    expect(await run('return box.space.notes:count(121)')).toBe(1);
  });
});

describe('When a quorum is late', needs('Tarantool 3'), () => {
  const cluster = useCluster({
    names: ['instance001'],
    adjust: (config) =>
      void Object.assign(sectionOf(config, 'replication'), { synchro_timeout: 0.1, connect_timeout: 0.5 }),
  });

  test('a new node asks for its copy again, and joins when the quorum is back', async () => {
    await waitForSchema(cluster());
    await cluster().addNodes(['instance002']);
    const addUnconfirmed = `
      require('config'):reload()
      ${loseQuorum}
      require('fiber').create(pcall, box.space.employees.insert, box.space.employees, {3, 'Ann', 'Chief', 1})`;
    await cluster().evaluate('instance001', addUnconfirmed);
    await cluster().restart('instance002');
    const hasRestarted = async () => (await cluster().readLogs(1_000)).includes('Restarting to join again');
    await waitFor('the new node has given up its first attempt', hasRestarted, { timeoutMs: 30_000 });

    await cluster().evaluate('instance001', "box.cfg({replication_synchro_quorum = 'N / 2 + 1'})");
    const hasRow = () => cluster().evaluate('instance002', 'return box.space.employees:count(3) == 1');
    await waitFor('the new node has the write', hasRow, { timeoutMs: 30_000 });
  });
});
