import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { OperationError } from '../../../../src/extensions/api.js';
import type { Refusal } from '../../../../src/extensions/api/database.js';
import { writeOperations } from '../../../../tools/testkit/private-config.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../../support/callers.js';
import { useCluster, withSettings } from '../../../support/cluster.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { alsoOnTarantool2 } from '../../../support/needs.js';
import { buildOperations, runQuery, runScript, type Id, type Script, type ScriptOptions } from './scripts.js';

const spaces = {
  promos: {
    checks: { within_limit: { used: { lte: { field: 'allowed' } } } },
    fields: fieldsOf('id:unsigned code:string used:unsigned allowed:unsigned', { code: { unique: true } }),
  },
  uses: {
    fields: fieldsOf('id:unsigned promo_id:unsigned amount:unsigned', {
      promo_id: { references: 'promos' },
      amount: { max: 10 },
    }),
  },
};
type Code = Script<keyof typeof spaces>;

const cluster = useCluster({ adjust: withSettings({ spaces }) });
let gateway: GatewayWithTokens;
let caller: Caller;

beforeAll(async () => {
  await writeOperations(cluster().definition.path, buildOperations(spaces));
  gateway = await startWithTokens(cluster());
  caller = await gateway.as({ sub: 'ann' });
});
afterAll(() => gateway.stop());

const run = (code: Code, options?: ScriptOptions) => runScript(caller, code, options);

async function addPromo(allowed: number, code: string = crypto.randomUUID()): Promise<Id> {
  return Number(await run((db) => db.promos.add({ code, used: 0, allowed })));
}

const readUsed = (id: Id) => run(async (db) => (await db.promos.get(id))?.['used']);
const use = (id: Id) => run((db) => db.promos.update(id, {}, { increment: { used: 1 } }));

describe("a read with isolation: 'none'", alsoOnTarantool2, () => {
  const none = { isolation: 'none' };
  const reads: Readonly<Record<string, (id: Id, options: object) => Code>> = {
    get: (id, options) => async (db) => (await db.promos.get(id, { ...options }))?.['used'],
    find: (id, options) => async (db) =>
      (await db.promos.find({ filter: { id: { eq: id } }, ...options }))[0]?.['used'],
    count: (id, options) => (db) => db.promos.count({ id: { eq: id }, used: { gt: 0 } }, { ...options }),
    groups: (id, options) => async (db) => {
      const [group] = await db.promos.groups({ filter: { id: { eq: id } }, sum: ['used'], ...options });
      return Number(Object(group?.['sum']).used);
    },
  };

  describe.each(Object.entries(reads))('%s', (_, createRead) => {
    test('sees the latest rows in a query', async () => {
      const id = await addPromo(10);
      const used = await runQuery<keyof typeof spaces>(caller, async (db) => {
        await db.promos.get(id);
        await use(id);
        return [await createRead(id, {})(db), await createRead(id, none)(db)];
      });
      expect(used).toEqual([0, 1]);
    });

    async function readDuringWrite(options: object) {
      const id = await addPromo(10);
      let runs = 0;
      const result = await run(async (db) => {
        const used = await createRead(id, options)(db);
        if (++runs === 1) await use(id);
        return used;
      });
      return { runs, result };
    }

    test('does not make a mutation run again', async () => {
      expect(await readDuringWrite({})).toEqual({ runs: 2, result: 1 });
      expect(await readDuringWrite(none)).toEqual({ runs: 1, result: 0 });
    });

    test('sees the earlier writes of its run', async () => {
      const id = await addPromo(10);
      const used = await run(async (db) => {
        await db.promos.update(id, { used: 1 });
        return createRead(id, none)(db);
      });
      expect(used).toBe(1);
    });
  });

  test('leaves the other reads of its run checked', async () => {
    const id = await addPromo(100);
    const take: Code = async (db) => {
      const [found] = await db.promos.find({ filter: { id: { eq: id } }, ...none });
      const promo = await db.promos.get(found?.id ?? 0);
      await db.promos.update(id, { used: Number(promo?.['used']) + 1 });
    };
    await Promise.all(Array.from({ length: 20 }, () => run(take)));
    expect(await readUsed(id)).toBe(20);
  });

  test('lets simultaneous calls take a row each from one search', async () => {
    const allowed = 777;
    const ids = await Promise.all(Array.from({ length: 30 }, () => addPromo(allowed)));
    const take: Code = async (db) => {
      const filter = { allowed: { eq: allowed }, used: { eq: 0 } };
      for (const { id } of await db.promos.find({ filter, ...none })) {
        if ((await db.promos.get(id))?.['used'] !== 0) continue;
        await db.promos.update(id, { used: 1 });
        return id;
      }
      return null;
    };
    expect(new Set(await Promise.all(ids.map(() => run(take))))).toEqual(new Set(ids));
  });

  test('is the only isolation that a read can name', async () => {
    const message = await run((db) =>
      db.promos.find({ isolation: 'serializable' }).catch((error: Error) => error.message),
    );
    expect(message).toContain("can only be 'none'");
  });
});

const onRefusal = ({ code, constraint }: Refusal) => new OperationError('NAMED', `${code} ${constraint}`);
const nameUsedUp = ({ constraint }: Refusal) =>
  constraint === 'within_limit' ? new OperationError('USED_UP', 'The code is used up') : undefined;

const checkOut =
  (id: Id): Code =>
  (db) =>
    db.promos.update(id, {}, { increment: { used: 1 }, onRefusal: nameUsedUp });

describe('onRefusal', alsoOnTarantool2, () => {
  test('gives its error to the calls that a check refuses, and applies the others', async () => {
    const id = await addPromo(30);
    const results = await Promise.all(Array.from({ length: 100 }, () => run(checkOut(id))));
    expect(results.filter((result) => result === null)).toHaveLength(30);
    expect(new Set(results)).toEqual(new Set([null, 'USED_UP: The code is used up']));
    expect(await readUsed(id)).toBe(30);
  });

  test('gives its error to a retry too', async () => {
    const id = await addPromo(0);
    const key = crypto.randomUUID();
    expect(await run(checkOut(id), { key })).toMatch(/^USED_UP/);
    await run((db) => db.promos.update(id, { allowed: 1 }));
    expect(await run(checkOut(id), { key })).toMatch(/^USED_UP/);
  });

  test('leaves the usual error to other refusals, and to other writes', async () => {
    expect(await run(checkOut(999_999))).toMatch(/^PROMO_NOT_FOUND/);
    const id = await addPromo(1);
    const result = await run(async (db) => {
      await checkOut(id)(db);
      await db.promos.update(id, {}, { increment: { used: 1 } });
    });
    expect(result).toMatch(/^CONSTRAINT_VIOLATED/);
  });

  test('names a refusal that a later read meets', async () => {
    const id = await addPromo(0);
    const result = await run(async (db) => {
      await checkOut(id)(db);
      return (await db.promos.get(id))?.['used'];
    });
    expect(result).toMatch(/^USED_UP/);
  });

  test('works for each kind of write, and for children', async () => {
    const code = crypto.randomUUID();
    const id = await addPromo(1, code);
    const row = { code, used: 0, allowed: 1 };
    const writes: readonly Code[] = [
      (db) => db.promos.add(row, { onRefusal }),
      (db) => db.promos.upsert({ ...row, used: 2 }, { by: 'code', onRefusal }),
      (db) => db.promos.remove(id, { expected: { used: 7 }, onRefusal }),
      (db) => db.promos.update(id, { uses: { add: [{ amount: 11 }] } }, { onRefusal }),
    ];
    expect(await Promise.all(writes.map((write) => run(write)))).toEqual([
      'NAMED: PROMO_EXISTS null',
      'NAMED: CONSTRAINT_VIOLATED within_limit',
      'NAMED: PROMO_CHANGED null',
      'NAMED: BAD_USER_INPUT null',
    ]);
  });

  test.each([[new OperationError('NAMED', 'No')], [() => 'NAMED']])(
    'must return an error: %s',
    async (given) => {
      const id = await addPromo(0);
      const result = await run((db) => db.promos.update(id, { used: 1 }, { onRefusal: given }));
      expect(result).toMatch(/^INTERNAL_SERVER_ERROR/);
      expect(await readUsed(id)).toBe(0);
    },
  );
});
