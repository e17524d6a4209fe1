import { setTimeout as delay } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { kinds, type Keep } from '../../cluster/cases/kinds.js';
import { startWithTokens } from '../../support/callers.js';
import { alsoOnTarantool2, needs } from '../../support/needs.js';
import { buildOperations, registerScript, runScript } from '../extensions/own-writes/scripts.js';

const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'balance', type: 'integer' },
];
const spaces = { wallets: { sharding_key: ['id'], fields } };

const operations = `${buildOperations(spaces)}
export const later = task({ args: declaration.args, writes, isolation: 'serializable' }, run);
export const enqueue = mutation(declaration, async ({ script }, db) => later.enqueue(db, { script }) ?? null);
`;

const keep: Keep = (running) => {
  onTestFinished(() => running.stop());
  return running;
};

for (const kind of kinds.filter(({ name }) => name === 'declared' || name === 'sharded')) {
  const options = kind.name === 'sharded' ? needs('Tarantool 3') : alsoOnTarantool2;
  test(`${kind.name} spaces: tasks debit wallets that keep getting deposits`, options, async () => {
    const cluster = await kind.start(spaces, keep);
    await writeOperations(cluster.definition.path, operations);
    const gateway = keep(await startWithTokens(cluster, { RATE_LIMIT: '0' }));
    const caller = await gateway.as({ sub: 'ann' });
    const run = runScript<'wallets'>;
    // With shards, one of them is on another shard than its task.
    const ids = [1, 2];
    for (const id of ids) await run(caller, (db) => db.wallets.add({ id, balance: 0 }));
    const readBalances = () =>
      Promise.all(ids.map((id) => run(caller, async (db) => (await db.wallets.get(id))?.['balance'])));

    const deposits: Promise<unknown>[] = [];
    const deposit = (id: number) =>
      run(caller, (db) => db.wallets.update(id, {}, { increment: { balance: 1 } }));
    const timer = setInterval(() => deposits.push(...ids.map(deposit)), 40);
    onTestFinished(() => clearInterval(timer));
    for (const id of ids) {
      const script = registerScript<'wallets'>(async (db) => {
        const balance = Number((await db.wallets.get(id))?.['balance']);
        await delay(200);
        await db.wallets.update(id, { balance: balance - 100_000 });
      });
      expect(await caller.post(`mutation { enqueue(script: "${script}") }`)).not.toHaveProperty('errors');
    }
    const areDebited = async () => {
      const { data } = await caller.post('{ wallets(filter: { balance: { lt: 0 } }) { totalCount } }');
      return Object(data?.['wallets']).totalCount === ids.length;
    };
    await waitFor('both wallets are debited', areDebited, { timeoutMs: 40_000 });
    clearInterval(timer);

    expect((await Promise.all(deposits)).filter((error) => error !== null)).toEqual([]);
    expect(await readBalances()).toEqual(ids.map(() => deposits.length / ids.length - 100_000));
  });
}
