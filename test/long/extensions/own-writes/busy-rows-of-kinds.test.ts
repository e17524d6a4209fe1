import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { Pipeline } from '../../../../src/extensions/contention/pipeline.js';
import { Row } from '../../../../src/records/model/row.js';
import { writeOperations } from '../../../../tools/testkit/private-config.js';
import { kinds, type Keep } from '../../../cluster/cases/kinds.js';
import { startWithTokens, type Caller } from '../../../support/callers.js';
import { needs } from '../../../support/needs.js';
import { buildOperations, runScript } from './scripts.js';

const spaces = {
  wallets: {
    key: ['owner', 'token'],
    sharding_key: ['owner'],
    read: { owner: { claim: 'sub' } },
    write: { owner: { claim: 'sub' } },
    fields: [
      { name: 'owner', type: 'string' },
      { name: 'token', type: 'uuid' },
      { name: 'balance', type: 'integer' },
    ],
    checks: { is_plausible: { balance: { lt: 1_000_000 } } },
    derived: { doubled: { multiply: ['balance', 2] } },
  },
};

const run = runScript<'wallets'>;

for (const kind of kinds.filter(({ traits }) => !traits.includes('plain'))) {
  const options = kind.traits.includes('sharded') ? needs('Tarantool 3') : {};
  describe(`a busy row with a rule and a composite key, in ${kind.name} spaces`, options, () => {
    const started: { stop(): Promise<void> }[] = [];
    const keep: Keep = (running) => {
      started.push(running);
      return running;
    };
    let caller: Caller;

    beforeAll(async () => {
      const cluster = await kind.start(spaces, keep);
      await writeOperations(cluster.definition.path, buildOperations(spaces));
      const gateway = keep(await startWithTokens(cluster, { RATE_LIMIT: '0', REQUEST_TIMEOUT_MS: '30000' }));
      caller = await gateway.as({ sub: 'ann' });
    });
    afterAll(async () => {
      for (const running of started.toReversed()) await running.stop();
    });

    const addWallet = async () =>
      String(
        await run(caller, (db) => db.wallets.add({ owner: 'ann', token: crypto.randomUUID(), balance: 0 })),
      );
    const readBalance = (id: string) => run(caller, async (db) => (await db.wallets.get(id))?.['balance']);

    test('is held for a slow call that reads a derived field', async () => {
      const id = await addWallet();
      const deposits: Promise<unknown>[] = [];
      const deposit = () => run(caller, (db) => db.wallets.update(id, {}, { increment: { balance: 1 } }));
      const timer = setInterval(() => deposits.push(deposit()), 40);
      const result = await run(caller, async (db) => {
        const wallet = await db.wallets.get(id, { derived: ['doubled'] });
        await delay(200);
        await db.wallets.update(id, { balance: Number(wallet?.['doubled']) / 2 - 100 });
        return 'paid';
      }).finally(() => clearInterval(timer));

      expect(result).toBe('paid');
      expect((await Promise.all(deposits)).filter((error) => error !== null)).toEqual([]);
      expect(await readBalance(id)).toBe(deposits.length - 100);
    });

    test('gets each pipelined deposit once, and no response shows a refused deposit', async () => {
      // With shards and in vinyl, an operation loses its credit too soon for a test.
      const admits = vi.spyOn(Pipeline.prototype, 'admits').mockReturnValue(true);
      onTestFinished(() => admits.mockRestore());
      const predictions = vi.spyOn(Row, 'withPredictedValues');
      onTestFinished(() => predictions.mockRestore());
      const id = await addWallet();
      const deposit = (amount: number) =>
        run(caller, async (db) => {
          const balance = Number((await db.wallets.get(id))?.['balance']);
          await db.wallets.update(id, { balance: balance + amount });
          return balance;
        });

      const amounts = Array.from({ length: 30 }, (_, index) => (index % 6 === 0 ? 1_000_000 : 1));
      const results = await Promise.all(amounts.map(deposit));

      expect(predictions).toHaveBeenCalled();
      const balances = results.filter((_, index) => amounts[index] === 1);
      expect(new Set(balances)).toEqual(new Set(balances.keys()));
      expect(await readBalance(id)).toBe(balances.length);
    });
  });
}
