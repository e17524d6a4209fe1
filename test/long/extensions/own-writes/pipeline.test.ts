import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { OperationError } from '../../../../src/extensions/api.js';
import { writeOperations } from '../../../../tools/testkit/private-config.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../../support/callers.js';
import { useCluster, withSettings } from '../../../support/cluster.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { alsoOnTarantool2 } from '../../../support/needs.js';
import {
  buildOperations,
  runScript,
  type Id,
  type Script,
  type ScriptOptions,
  type Values,
} from './scripts.js';

const isOwner = { owner: { claim: 'sub' } };
const spaces = {
  accounts: {
    fields: fieldsOf('id:unsigned owner:string balance:integer debt:decimal bonus:integer? email:string', {
      balance: { min: 0 },
      debt: { scale: 2 },
      bonus: { read: isOwner },
    }),
    read: { or: [isOwner, { email: { eq: 'public' } }] },
    write: isOwner,
  },
  counters: { fields: fieldsOf('id:unsigned value:unsigned') },
};
const newAccount = { owner: 'ann', balance: 100, debt: '0', bonus: 0, email: 'public' };

/** While `held_writes` is a list, each commit waits in it. */
const installHold = `
  local fiber = require('fiber')
  local write = records.write
  records.write = function(request, ...)
    if rawget(_G, 'held_writes') and request.op == 'write' and not request.dry_run then
      table.insert(held_writes, fiber.cond())
      held_writes[#held_writes]:wait(30)
    end
    return write(request, ...)
  end`;
const releaseWrites = `
  for _, write in ipairs(held_writes) do write:signal() end
  rawset(_G, 'held_writes', nil)`;

type Call = readonly [Caller, Script<'accounts' | 'counters'>, ScriptOptions?];

const addCounter: Script<'counters'> = ({ counters }) => counters.add({ value: 0 });

describe('pipelined calls on a hot row', alsoOnTarantool2, () => {
  const cluster = useCluster({ names: ['only'], adjust: withSettings({ spaces }) });
  const evaluate = (code: string) => cluster().evaluate('only', code);
  let gateway: GatewayWithTokens;
  let ann: Caller;
  let bob: Caller;
  let id: Id;
  /** What each run of `look` has got. */
  let seen: unknown[];

  const addAccount = async (values?: Values) =>
    Number(await runScript<'accounts'>(ann, ({ accounts }) => accounts.add({ ...newAccount, ...values })));

  /** Resolves to the results of the calls. Each group of calls starts while the leader holds the commits of all earlier groups. */
  async function runInFlight(...groups: (readonly Call[])[]): Promise<unknown[]> {
    await evaluate(`rawset(_G, 'held_writes', {})`);
    const results: Promise<unknown>[] = [];
    for (const group of groups) {
      results.push(...group.map(([caller, script, options]) => runScript(caller, script, options)));
      await waitFor('the commits', async () => (await evaluate('return #held_writes')) === results.length);
    }
    await evaluate(releaseWrites);
    return Promise.all(results);
  }

  const change =
    (changes: Values, options?: Values): Script<'accounts'> =>
    async ({ accounts }) => {
      const balance = (await accounts.get(id))?.['balance'];
      await accounts.update(id, changes, options);
      return balance;
    };
  const look =
    (field: string): Script<'accounts'> =>
    async ({ accounts }) => {
      const value = (await accounts.get(id))?.[field];
      seen.push(value);
      return value;
    };
  const deposit: Script<'accounts'> = async ({ accounts }) => {
    const balance = Number((await accounts.get(id))?.['balance']);
    await accounts.update(id, { balance: balance + 1 });
    return balance;
  };
  const spend: Script<'accounts'> = async (db) => {
    if (Number(await look('balance')(db)) < 150) return 'too poor';
    await db.accounts.update(id, {}, { increment: { balance: -150 } });
    return look('balance')(db);
  };
  const findRich: Script<'accounts'> = async ({ accounts }) => {
    const rich = await accounts.find({ filter: { id: { gte: id }, balance: { gte: 100 } } });
    return rich.map((account) => account['balance']);
  };
  const lock: Script<'accounts'> = async ({ accounts }) => (await accounts.get(id)) !== null;
  const refuse: Script<'accounts'> = async (db) => {
    throw new OperationError('NO_FUNDS', `The balance is ${String(await look('balance')(db))}`);
  };

  const fail: Script<'accounts'> = async (db) => {
    await deposit(db);
    throw new Error('Not now');
  };

  beforeAll(async () => {
    await writeOperations(cluster().definition.path, buildOperations(spaces));
    gateway = await startWithTokens(cluster());
    [ann, bob] = [await gateway.as({ sub: 'ann' }), await gateway.as({ sub: 'bob' })];
    await evaluate(installHold);
  });
  afterAll(() => gateway?.stop());

  // The operation earns its credit. A row has at most 32 commits in flight.
  beforeEach(async () => {
    for (let round = 0; round < 2; round++) {
      id = await addAccount();
      const balances = await runInFlight(Array.from({ length: 30 }, () => [ann, deposit]));
      expect(new Set(balances)).toEqual(new Set(Array.from({ length: 30 }, (_, index) => 100 + index)));
    }
    id = await addAccount();
    seen = [];
  });

  test.each<[string, string, Parameters<typeof change>, unknown]>([
    ['an integer', 'balance', [{ balance: 7 }], 7],
    ['an increment', 'balance', [{}, { increment: { balance: -1 } }], 99],
    ['a decimal', 'debt', [{ debt: '1.5' }], '1.50'],
  ])('a call gets %s from a commit in flight, and runs once', async (_name, field, changes, value) => {
    expect(await runInFlight([[ann, change(...changes)]], [[ann, look(field)]])).toEqual([100, value]);
    expect(seen).toEqual([value]);
  });

  test('calls that find their row by a filter give and get predictions', async () => {
    const depositByFilter: Script<'accounts'> = async ({ accounts }) => {
      const [account] = await accounts.find({ filter: { id: { gte: id } } });
      const balance = Number(account?.['balance']);
      seen.push(balance);
      await accounts.update(id, { balance: balance + 1 });
    };
    await runInFlight([[ann, deposit]], [[ann, depositByFilter]], [[ann, look('balance')]]);
    expect(seen).toEqual([101, 102]);
  });

  test('a page that a commit in flight changes is read again', async () => {
    expect(await runInFlight([[ann, change({ balance: 7 })]], [[ann, findRich]])).toEqual([100, []]);
  });

  test('code that awaits a new id is pipelined, and its ids follow the commits', async () => {
    const [hotId, coldId] = [
      Number(await runScript(ann, addCounter)),
      Number(await runScript(ann, addCounter)),
    ];
    const countAndCopy: Script<'counters'> = async ({ counters }) => {
      const [hot] = [await counters.get(hotId), await counters.get(coldId)];
      const value = Number(hot?.['value']) + 1;
      await counters.update(hotId, { value });
      await counters.add({ value });
    };
    // The gateway learns what the code reads, and that it needs an id.
    for (let count = 0; count < 10; count++) await runScript(ann, countAndCopy);
    await Promise.all(Array.from({ length: 120 }, () => runScript(ann, countAndCopy)));

    await runInFlight(Array.from({ length: 20 }, () => [ann, countAndCopy]));
    const copies = await runScript<'counters'>(ann, async ({ counters }) => {
      const rows = await counters.find({ filter: { id: { gt: coldId } }, orderBy: 'id' });
      return rows.map((row) => row['value']);
    });
    expect(copies).toEqual(Array.from({ length: 150 }, (_, index) => index + 1));
  });

  test('a call that uses its whole row runs once', async () => {
    const copy: Script<'accounts'> = async ({ accounts }) => seen.push({ ...(await accounts.get(id)) });
    await runInFlight([[ann, deposit]], [[ann, copy]]);
    expect(seen).toMatchObject([{ balance: 101 }]);
  });

  test('a call that uses the whole rows of a page runs once', async () => {
    await addAccount();
    const copyPage: Script<'accounts'> = async ({ accounts }) => {
      const page = await accounts.find({ filter: { id: { gte: id } }, orderBy: 'id' });
      seen.push(page.map((account) => ({ ...account })));
    };
    await runInFlight([[ann, deposit]], [[ann, copyPage]]);
    expect(seen).toMatchObject([[{ balance: 101 }, { balance: 100 }]]);
  });

  test('after a forbidden write, calls that have written, failed or only read run again', async () => {
    const refuseIfRich: Script<'accounts'> = async (db) => {
      if (Number(await look('balance')(db)) > 1_000) throw new Error('Too rich');
      return 'poor';
    };
    const [theft, ...results] = await runInFlight(
      [[bob, change({ balance: 5_000 })]],
      [[ann, refuseIfRich]],
      [[ann, lock]],
      [[ann, deposit]],
    );
    expect(theft).toMatch(/^ACCOUNT_FORBIDDEN/);
    expect(seen[0]).toBe(5_000);
    expect(results).toEqual(['poor', true, 100]);
    expect(await runScript(ann, look('balance'))).toBe(101);
  });

  test('the retry of a failed call does not quote the value of a refused write', async () => {
    const options = { key: 'failed-call' };
    expect(await runScript(ann, refuse, options)).toMatch(/The balance is 100$/);

    const [, retry] = await runInFlight([[bob, change({ balance: 5_000 })]], [[ann, refuse, options]]);
    expect(seen[1]).toBe(5_000);
    expect(retry).toMatch(/The balance is 100$/);
  });

  test('a call that has got a deposit in flight is not refused for a balance without that deposit', async () => {
    expect(await runInFlight([[ann, change({ balance: 200 })]], [[ann, spend]])).toEqual([100, 50]);
    expect(seen[0]).toBe(200);
  });

  test('the writes of failed code are not predicted', async () => {
    await runInFlight([[ann, fail]], [[ann, look('balance')]]);
    expect(seen).toEqual([100]);
  });

  test('a string is not predicted', async () => {
    await runInFlight([[bob, change({ email: 'bob@example.com' })]], [[ann, look('email')]]);
    expect(seen).toEqual(['public']);
  });

  test('a prediction shows neither a hidden field nor a hidden row', async () => {
    await runInFlight([[ann, change({ bonus: 7 })]], [[bob, look('bonus')]], [[ann, look('bonus')]]);
    id = await addAccount({ email: 'private' });
    await runInFlight([[ann, deposit]], [[bob, look('balance')]], [[ann, look('balance')]]);
    expect(seen).toEqual([null, 7, undefined, 101]);
  });
});
