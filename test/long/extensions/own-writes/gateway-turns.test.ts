import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { writeOperations } from '../../../../tools/testkit/private-config.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../../support/callers.js';
import { useCluster, withSettings } from '../../../support/cluster.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { alsoOnTarantool2, needs } from '../../../support/needs.js';
import { buildOperations, runScript, type Id, type Script } from './scripts.js';

const spaces = { shops: { fields: fieldsOf('id:unsigned sold:unsigned') } };

/** The pause stands for a call to another service. */
const countSale =
  (id: Id, pauseMs: number): Script<'shops'> =>
  async ({ shops }) => {
    const shop = await shops.get(id);
    if (pauseMs > 0) await delay(pauseMs);
    await shops.update(id, { sold: Number(shop?.['sold']) + 1 });
    return true;
  };

const loopRounds = 300;
const countSales =
  (id: number, count: number): Script<'shops'> =>
  async ({ shops }) => {
    for (let round = 0; round < count; round += 1) {
      const shop = await shops.get(id);
      await shops.update(id, { sold: Number(shop?.['sold']) + 1 });
    }
    return true;
  };

describe('two gateways that contend for a row', alsoOnTarantool2, () => {
  const cluster = useCluster({ names: ['only'], adjust: withSettings({ spaces }) });
  let gateways: GatewayWithTokens[] = [];
  let busy: Caller;
  let other: Caller;
  const call = (request: object) => cluster().evaluate('only', 'return records.write(...)', request);

  beforeAll(async () => {
    await writeOperations(cluster().definition.path, buildOperations(spaces));
    const [first, second] = [await startWithTokens(cluster()), await startWithTokens(cluster())];
    gateways = [first, second];
    busy = await first.as({ sub: 'ann' });
    other = await second.as({ sub: 'bob' });
  });
  afterAll(() => Promise.all(gateways.map((gateway) => gateway.stop())));

  /** Runs a script on the other gateway, while eight clients of the busy gateway sell. The script must sell `count` items. */
  async function expectTurn(
    createScript: (id: number) => Script<'shops'>,
    count: number,
    { salePauseMs = 2, earlierSales = 8 } = {},
  ): Promise<void> {
    const id = Number(await runScript<'shops'>(busy, ({ shops }) => shops.add({ sold: 0 })));
    const results: unknown[] = [];
    const ending = new AbortController();
    async function keepSelling(): Promise<void> {
      while (!ending.signal.aborted) results.push(await runScript(busy, countSale(id, salePauseMs)));
    }
    const selling = Promise.all(Array.from({ length: 8 }, keepSelling));
    while (results.length <= earlierSales) {
      const saleCount = results.length;
      await waitFor('the busy gateway sells', () => results.length > saleCount);
    }

    results.push(await runScript(other, createScript(id)));
    ending.abort();
    await selling;
    expect(new Set(results)).toEqual(new Set([true]));
    const sold = await runScript<'shops'>(busy, async ({ shops }) => (await shops.get(id))?.['sold']);
    expect(sold).toBe(results.length - 1 + count);
  }

  test('a busy gateway does not starve a slow call of the other gateway', () =>
    expectTurn((id) => countSale(id, 300), 1));

  test('the pipelined calls of a busy gateway do not starve a slow call of the other gateway', () =>
    expectTurn((id) => countSale(id, 1_100), 1, { salePauseMs: 0, earlierSales: 700 }));

  test('a busy gateway does not starve a loop of the other gateway', needs('Tarantool 3'), () =>
    expectTurn((id) => countSales(id, loopRounds), loopRounds),
  );

  test('quick calls of both gateways seldom run twice', async () => {
    const id = Number(await runScript<'shops'>(busy, ({ shops }) => shops.add({ sold: 0 })));
    let runCount = 0;
    const sell: Script<'shops'> = (db) => {
      runCount += 1;
      return countSale(id, 0)(db);
    };
    async function sellOften(caller: Caller): Promise<void> {
      for (let count = 0; count < 50; count += 1) expect(await runScript(caller, sell)).toBe(true);
    }
    await Promise.all([busy, other].flatMap((caller) => Array.from({ length: 8 }, () => sellOften(caller))));
    expect(await runScript<'shops'>(busy, async ({ shops }) => (await shops.get(id))?.['sold'])).toBe(800);
    expect(runCount).toBeLessThan(1_200);
  });

  test('the leader gives out a shift in order, tells its holder, and takes it from a silent one', async () => {
    const play = `
      local fiber = require('fiber')
      local replies = {}
      local function send(gateway, action)
        local sender = fiber.new(function()
          local reply = records.write({op = 'shift', action = action, gateway = gateway, space = 'played'})
          table.insert(replies, ('%s %s %s'):format(gateway, action, reply.may_keep))
        end)
        sender:set_joinable(true)
        return sender
      end
      send('a', 'take'):join()
      local keeping, second, third = send('a', 'keep'), send('b', 'take'), send('c', 'take')
      keeping:join()
      send('a', 'end'):join()
      second:join()
      third:join()
      send('b', 'keep'):join()
      return replies`;
    expect(await cluster().evaluate('only', play)).toEqual([
      'a take true',
      'a keep false',
      'a end false',
      'b take false',
      'c take true',
      'b keep false',
    ]);
    expect(await call({ op: 'shift', action: 'steal' })).toMatchObject({ code: 'UNSUPPORTED' });
  });

  test('a turn begins when that of a silent gateway ends, however long the turn before could have lasted', async () => {
    const play = `
      local clock, fiber, turns = require('clock'), require('fiber'), require('records.write.turns')
      local function finish(gateway, seconds, reply)
        local turn = {gateway = gateway, seconds = seconds, claims = {{read = 'played', uses = true, changes = true}}}
        turns.finish({id = gateway, request = {turn = turn}, expires_at = clock.monotonic() + 3600}, reply)
      end
      local lost, begun = {status = 'rejected', code = 'READS_CHANGED'}, {}
      for _, turn in ipairs({{'long', 600}, {'silent', 0.05}, {'last', 0}}) do
        fiber.create(function()
          finish(turn[1], turn[2], lost)
          table.insert(begun, turn[1])
        end)
      end
      finish('long', 600, {status = 'ok'})
      rawset(_G, 'begun_turns', begun)`;
    await cluster().evaluate('only', play);
    await waitFor('three turns have begun', () => cluster().evaluate('only', 'return #begun_turns == 3'));
    expect(await cluster().evaluate('only', 'return begun_turns')).toEqual(['long', 'silent', 'last']);
  });

  const exchange = (add: readonly string[], find: readonly string[]) =>
    call({ op: 'failed_keys', add, find });

  test('the leader recognizes the keys of failed requests, and forgets the oldest', async () => {
    expect(await exchange([], ['first'])).toEqual({ status: 'ok', found: [] });
    expect(await exchange(['first'], ['first', 'other'])).toEqual({ status: 'ok', found: ['first'] });
    const addMany = `for i = 1, 100000 do records.write({op = 'failed_keys', add = {tostring(i)}, find = {}}) end`;
    await cluster().evaluate('only', addMany);
    expect(await exchange([], ['first', '50001'])).toMatchObject({ found: ['50001'] });
    expect(await exchange(['k'.repeat(129)], [])).toMatchObject({ code: 'UNSUPPORTED' });
  });
});
