import { setTimeout as delay } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { writeOperations } from '../../../../tools/testkit/private-config.js';
import { kinds, type Keep } from '../../../cluster/cases/kinds.js';
import { startWithTokens } from '../../../support/callers.js';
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
    derived: { doubled: { multiply: ['balance', 2] } },
  },
};

const keep: Keep = (running) => {
  onTestFinished(() => running.stop());
  return running;
};

for (const kind of kinds.filter(({ traits }) => !traits.includes('plain'))) {
  const options = kind.traits.includes('sharded') ? needs('Tarantool 3') : {};
  test(
    `${kind.name} spaces: a call gets a busy row with a rule, a composite key and a derived field`,
    options,
    async () => {
      const cluster = await kind.start(spaces, keep);
      await writeOperations(cluster.definition.path, buildOperations(spaces));
      const gateway = keep(await startWithTokens(cluster, { RATE_LIMIT: '0', REQUEST_TIMEOUT_MS: '30000' }));
      const caller = await gateway.as({ sub: 'ann' });
      const run = runScript<'wallets'>;
      const id = String(
        await run(caller, (db) => db.wallets.add({ owner: 'ann', token: crypto.randomUUID(), balance: 0 })),
      );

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
      expect(await run(caller, async (db) => (await db.wallets.get(id))?.['balance'])).toBe(
        deposits.length - 100,
      );
    },
  );
}
