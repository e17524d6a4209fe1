import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { writeOperations } from '../../../../tools/testkit/private-config.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../../support/callers.js';
import { useCluster, withSettings } from '../../../support/cluster.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { alsoOnTarantool2 } from '../../../support/needs.js';
import { buildOperations, runScript, type Id, type Script, type ScriptOptions } from './scripts.js';

const spaces = {
  owners: { fields: fieldsOf('id:unsigned') },
  accounts: {
    fields: fieldsOf('id:unsigned code:string balance:integer views:integer owner_id:unsigned?', {
      code: { unique: true },
      owner_id: { references: 'owners', on_remove: 'set_null' },
    }),
  },
};

type Code = Script<keyof typeof spaces>;

interface Account {
  readonly id: Id;
  readonly code: string;
  readonly ownerId: Id;
}

const depositByCode =
  ({ code }: Account): Code =>
  async (db) => {
    const [found] = await db.accounts.find({ filter: { code: { eq: code } } });
    if (found !== undefined) await db.accounts.update(found.id, { balance: Number(found['balance']) + 1 });
  };

describe('a serializable call that keeps losing its row', alsoOnTarantool2, () => {
  const cluster = useCluster({ adjust: withSettings({ spaces }) });
  const gateways: GatewayWithTokens[] = [];
  let payer: Caller;
  /** Has another gateway. */
  let other: Caller;
  const runOther = (code: Code, options?: ScriptOptions) => runScript(other, code, options);
  const readBalance = (id: Id) => runOther(async (db) => (await db.accounts.get(id))?.['balance']);
  const mutate = async (field: string) => (await other.post(`mutation { ${field} { bookmark } }`)).errors;
  const increment = (id: Id, field = 'balance') =>
    mutate(`updateAccount(input: { id: ${id}, increment: { ${field}: 1 } })`);

  async function startCaller(sub: string, settings = {}): Promise<Caller> {
    const gateway = await startWithTokens(cluster(), { RATE_LIMIT: '0', ...settings });
    gateways.push(gateway);
    return gateway.as({ sub }, 'accounts:read', 'accounts:write', 'owners:read', 'owners:write');
  }

  beforeAll(async () => {
    await writeOperations(cluster().definition.path, buildOperations(spaces));
    payer = await startCaller('ann', { REQUEST_TIMEOUT_MS: '30000' });
    other = await startCaller('bob');
  });
  afterAll(() => Promise.all(gateways.map((gateway) => gateway.stop())));

  async function addAccount(): Promise<Account> {
    const code = crypto.randomUUID();
    const ownerId = Number(await runOther((db) => db.owners.add({})));
    const id = Number(await runOther((db) => db.accounts.add({ code, balance: 0, views: 0, ownerId })));
    return { id, code, ownerId };
  }

  /** Debits an account after three lost runs, which make the turn last for twice `slowMs`. Calls `duringTurn` in the fourth run. */
  async function payAfterLosses(
    { id }: Account,
    duringTurn: () => Promise<unknown>,
    slowMs: number,
  ): Promise<number> {
    let runs = 0;
    const result = await runScript<'accounts'>(payer, async (db) => {
      const account = await db.accounts.get(id);
      if (account?.['ownerId'] == null) return 'closed';
      const balance = Number(account['balance']);
      runs += 1;
      if (runs === 3) await delay(slowMs);
      if (runs <= 3) await increment(id);
      if (runs === 4) await duringTurn();
      await db.accounts.update(id, { balance: balance - 100 });
      return 'paid';
    });
    expect(result).toBe('paid');
    return runs;
  }

  const depositors: Record<string, (account: Account) => Promise<unknown>> = {
    'increments on another gateway': ({ id }) => increment(id),
    'code on its gateway that finds them by another field': (account) =>
      runScript(payer, depositByCode(account)),
  };

  test.for(Object.entries(depositors))(
    'moves money between two accounts that keep getting %s',
    async ([, deposit]) => {
      const accounts = [await addAccount(), await addAccount()];
      const deposits: Promise<unknown>[] = [];
      const timer = setInterval(() => deposits.push(...accounts.map(deposit)), 50);
      const result = await runScript<'accounts'>(payer, async (db) => {
        const rows = await Promise.all(accounts.map(({ id }) => db.accounts.get(id)));
        await delay(400);
        for (const [index, { id }] of accounts.entries())
          await db.accounts.update(id, {
            balance: Number(rows[index]?.['balance']) + (index === 0 ? -100 : 100),
          });
        return 'paid';
      }).finally(() => clearInterval(timer));

      expect(result).toBe('paid');
      expect((await Promise.all(deposits)).filter((error) => error != null)).toEqual([]);
      const each = deposits.length / 2;
      expect(await Promise.all(accounts.map(({ id }) => readBalance(id)))).toEqual([each - 100, each + 100]);
    },
  );

  const writers: Record<string, (account: Account) => Promise<unknown>> = {
    'a generated mutation': ({ id }) => increment(id),
    'an upsert by another field': ({ code }) =>
      mutate(`upsertAccount(input: { by: CODE, code: "${code}", balance: 7, views: 0 })`),
    'a removal': ({ id }) => mutate(`removeAccount(input: { id: ${id} })`),
    'a removal that clears a reference': ({ ownerId }) => mutate(`removeOwner(input: { id: ${ownerId} })`),
    'code without isolation': ({ id }) =>
      runOther((db) => db.accounts.update(id, { balance: 7 }), { mutation: 'unisolated' }),
    'serializable code that finds the row by another field': (account) => runOther(depositByCode(account)),
  };

  /** Resolves to the number of writes that the leader has made wait. */
  const countWaits = async () =>
    Number(await cluster().evaluate(await cluster().waitForLeader(), "return rawget(_G, 'wait_count')"));

  const recordWaits = `local turn_waits = require('records.write.turn_waits')
    if rawget(_G, 'wait_count') == nil then
      local prolong = turn_waits.prolong
      turn_waits.prolong = function(...) wait_count = wait_count + 1 return prolong(...) end
    end
    rawset(_G, 'wait_count', 0)`;
  const resetWaits = async () => cluster().evaluate(await cluster().waitForLeader(), recordWaits);

  test.for(Object.entries(writers))('is waited for by %s', async ([, write]) => {
    const account = await addAccount();
    await resetWaits();
    let writing: Promise<unknown> | undefined;
    const startWrite = () => {
      writing = write(account);
      return waitFor('the write waits', async () => (await countWaits()) > 0);
    };
    expect(await payAfterLosses(account, startWrite, 500)).toBe(4);
    expect((await writing) ?? null).toBeNull();
  });

  test('is not waited for by writes of other rows or fields', async () => {
    const [account, neighbor] = [await addAccount(), await addAccount()];
    await resetWaits();
    const writeElsewhere = () => Promise.all([increment(neighbor.id), increment(account.id, 'views')]);
    expect(await payAfterLosses(account, writeElsewhere, 500)).toBe(4);
    expect(await countWaits()).toBe(0);
  });

  test('cannot stall a write for the length of its turn, or until the deadline of that write', async () => {
    const account = await addAccount();
    const hurried = await startCaller('cem', { REQUEST_TIMEOUT_MS: '800' });
    await resetWaits();
    const errors: unknown[] = [];
    const writeAndWait = async () => {
      const mutation = `mutation { updateAccount(input: { id: ${account.id}, increment: { balance: 1 } }) { bookmark } }`;
      errors.push((await hurried.post(mutation)).errors, await increment(account.id));
    };
    expect(await payAfterLosses(account, writeAndWait, 3_000)).toBe(5);
    expect(errors).toEqual([undefined, undefined]);
    expect(await countWaits()).toBeGreaterThan(0);
    expect(await readBalance(account.id)).toBe(5 - 100);
  });
});
