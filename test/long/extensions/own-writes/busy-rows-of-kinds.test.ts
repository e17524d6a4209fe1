import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { OperationError } from '../../../../src/extensions/api.js';
import type { Refusal } from '../../../../src/extensions/api/database.js';
import { Pipeline } from '../../../../src/extensions/contention/pipeline.js';
import { SentValues } from '../../../../src/extensions/contention/sent-values.js';
import { Row } from '../../../../src/records/model/row.js';
import { findField } from '../../../../src/records/model/space.js';
import { writeOperations } from '../../../../tools/testkit/private-config.js';
import { kinds, type Keep } from '../../../cluster/cases/kinds.js';
import { startWithTokens, type Caller } from '../../../support/callers.js';
import { needs } from '../../../support/needs.js';
import { buildOperations, runScript, type Script } from './scripts.js';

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
      { name: 'is_rich', type: 'boolean', is_nullable: true, write: { permission: 'audits:write' } },
    ],
    checks: { is_plausible: { balance: { lt: 1_000_000 } } },
    derived: { doubled: { multiply: ['balance', 2] } },
  },
};

const operations = `${buildOperations(spaces)}
export const twoFunctions = mutation({ ...declaration, isolation: 'serializable' }, run, () => null);`;

const run = runScript<'wallets'>;
const onRefusal = ({ code, constraint }: Refusal) => new OperationError('NAMED', `${code} ${constraint}`);

for (const kind of kinds.filter(({ traits }) => !traits.includes('plain'))) {
  const options = kind.traits.includes('sharded') ? needs('Tarantool 3') : {};
  describe(`a busy row with a rule and a composite key, in ${kind.name} spaces`, options, () => {
    const started: { stop(): Promise<void> }[] = [];
    const keep: Keep = (running) => {
      started.push(running);
      return running;
    };
    let caller: Caller;
    let stranger: Caller;

    beforeAll(async () => {
      const cluster = await kind.start(spaces, keep);
      await writeOperations(cluster.definition.path, operations);
      const gateway = keep(await startWithTokens(cluster, { RATE_LIMIT: '0', REQUEST_TIMEOUT_MS: '30000' }));
      caller = await gateway.as({ sub: 'ann' });
      stranger = await gateway.as({ sub: 'bob' });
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

    test('names the refusal of a blind write, and tells a stranger no more than that the row is missing', async () => {
      const id = await addWallet();
      const overfill: Script<'wallets'> = (db) =>
        db.wallets.update(id, {}, { increment: { balance: 1_000_000 }, onRefusal });

      expect(await run(caller, overfill)).toBe('NAMED: CONSTRAINT_VIOLATED is_plausible');
      expect(await run(stranger, overfill)).toBe('NAMED: WALLET_NOT_FOUND null');
      expect(await readBalance(id)).toBe(0);
    });

    test('is read unchecked under its rule, and a later write causes no second run', async () => {
      const id = await addWallet();
      let runCount = 0;
      const peek: Script<'wallets'> = async (db) => {
        const wallet = await db.wallets.get(id, { isolation: 'none' });
        runCount += 1;
        await run(caller, ({ wallets }) => wallets.update(id, {}, { increment: { balance: 1 } }));
        return wallet?.['balance'] ?? 'hidden';
      };

      expect([await run(caller, peek), await run(stranger, peek), runCount]).toEqual([0, 'hidden', 2]);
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

    test.each([
      ['several shards', 'serializable'],
      ['a forbidden field', 'twoFunctions'],
    ])('does not refuse a write to %s that a wrong prediction has caused', async (cause, mutation) => {
      const id = await addWallet();
      const admits = vi.spyOn(Pipeline.prototype, 'admits').mockReturnValue(true);
      onTestFinished(() => admits.mockRestore());
      // As if a deposit were in flight that the leader is going to refuse.
      const prediction = vi.spyOn(SentValues.prototype, 'findMissing');
      prediction.mockImplementationOnce((space) => new Map([[findField('balance', space), 1_000_000]]));
      onTestFinished(() => prediction.mockRestore());

      const seen: unknown[] = [];
      const share: Script<'wallets'> = async (db) => {
        const balance = (await db.wallets.get(id))?.['balance'];
        seen.push(balance);
        if (balance === 0) return null;
        if (cause === 'a forbidden field') return db.wallets.update(id, { isRich: true });
        for (let index = 0; index < 10; index++)
          void db.wallets.add({ owner: `user${index}`, token: crypto.randomUUID(), balance: 1 });
        return null;
      };
      expect(await run(caller, share, { mutation })).toBeNull();
      expect(seen).toEqual([1_000_000, 0]);
    });
  });
}
