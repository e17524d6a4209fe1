import { inspect } from 'node:util';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { waitForMicrotasks } from '../../../../src/base/microtasks.js';
import { writeOperations } from '../../../../tools/testkit/private-config.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../../support/callers.js';
import { useCluster, withSettings } from '../../../support/cluster.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { alsoOnTarantool2 } from '../../../support/needs.js';
import {
  buildOperations,
  registerScript,
  runQuery,
  runScript,
  type Id,
  type Script,
  type ScriptOptions,
  type Table,
  type Values,
} from './scripts.js';

const spaces = {
  seats: { key: ['hall', 'seat'], fields: fieldsOf('hall:unsigned seat:unsigned') },
  signs: { fields: fieldsOf('id:unsigned text:string style:any', { text: { renamed_from: 'words' } }) },
  shops: {
    fields: fieldsOf(
      'id:unsigned tax:decimal views:unsigned terms:string style:any level:unsigned code:string? name:string',
      {
        code: { read: { level: { gt: 0 } } },
        name: { renamed_from: 'title' },
      },
    ),
    derived: { score: { multiply: ['level', 2] } },
  },
};
/** Follows all own properties, including symbols and functions. */
function freezeDeeply<T>(value: T): T {
  if (value !== Object(value)) return value;
  for (const key of Reflect.ownKeys(Object(value))) freezeDeeply(Object(value)[key]);
  return Object.freeze(value);
}

/** Copies like the libraries that keep getters. */
function copyByDescriptors(source: unknown, names = Object.keys(Object(source))): Values {
  const copy = {};
  for (const name of names)
    Object.defineProperty(copy, name, { ...Object.getOwnPropertyDescriptor(source, name) });
  return copy;
}

const longText = 'é'.repeat(100);
const newShop = {
  tax: '1.5',
  views: 0,
  terms: longText,
  style: { colors: ['red'] },
  level: 1,
  code: 'c',
  name: 'A',
};

type Use = (shops: Table, id: Id) => Promise<unknown>;

const getField =
  (name: string, options?: Values): Use =>
  async (shops, id) =>
    (await shops.get(id, options))?.[name];
const findTaxes: Use = async (shops, id) => {
  const found = await shops.find({ filter: { id: { eq: id }, name: { eq: 'A' } } });
  return found.map(({ tax }) => tax);
};

describe('custom code beside other writers', alsoOnTarantool2, () => {
  const cluster = useCluster({ names: ['only'], adjust: withSettings({ spaces }) });
  let gateway: GatewayWithTokens;
  let caller: Caller;
  const run = (script: Script<keyof typeof spaces>, options?: ScriptOptions) =>
    runScript(caller, script, options);
  const addShop = async () => Number(await run((db) => db.shops.add(newShop)));
  const update = (id: Id, changes: Values) => run((db) => db.shops.update(id, changes));

  beforeAll(async () => {
    const asRow = `export const asRow = mutation({ ...declaration, returns: t.row('shops') }, run);`;
    await writeOperations(cluster().definition.path, buildOperations(spaces) + asRow);
    gateway = await startWithTokens(cluster());
    caller = await gateway.as({ sub: 'ann' });
  });
  afterAll(() => gateway?.stop());

  test('a repeated run gets its rows together, but reads anew after it has waited for something else', async () => {
    const [first, second, third] = [await addShop(), await addShop(), await addShop()];
    const waits: boolean[] = [];
    const result = await run(async (db) => {
      await db.shops.get(first);
      const reading = db.shops.get(second);
      waits.push(await Promise.race([reading.then(() => false), waitForMicrotasks().then(() => true)]));
      await reading;
      if (waits.length <= 2) await update(waits.length === 1 ? first : third, { views: 7 });
      return (await db.shops.get(third))?.['views'];
    });
    expect({ result, waits }).toEqual({ result: 7, waits: [true, false] });
  });

  /** Counts the runs of code whose row is changed between its first run and its commit. */
  async function countRuns(use: Use, changes: Values, options?: ScriptOptions): Promise<number> {
    const id = await addShop();
    let runs = 0;
    const result = await run(async (db) => {
      const value = await use(db.shops, id);
      runs += 1;
      if (runs === 1) expect(await update(id, changes)).toBeNull();
      return value;
    }, options);
    expect(JSON.stringify(result)).not.toMatch(/^"[A-Z_]+: /);
    return runs;
  }

  const getAfterWrite: Use = async (shops, id) => {
    await shops.update(id, {}, { increment: { views: 1 } });
    return getField('tax')(shops, id);
  };

  test.each<[string, Use, Values]>([
    ['a decimal', getField('tax'), { tax: '2' }],
    ['a long string', getField('terms'), { terms: `${longText}!` }],
    ['JSON', getField('style'), { style: { colors: [] } }],
    ['a former name', getField('title'), { name: 'B' }],
    ['the rule of a field', getField('code'), { level: 0 }],
    ['a derived field', getField('score', { derived: ['score'] }), { level: 2 }],
    ['a field of a copy', async (shops, id) => copyByDescriptors(await shops.get(id))['tax'], { tax: '2' }],
    ['a field in a list', findTaxes, { tax: '2' }],
    ['a filter', findTaxes, { name: 'B' }],
    ['a field after its own write', getAfterWrite, { tax: '2' }],
  ])('code that uses %s runs again for that, but not for a counter', async (_name, use, changes) => {
    expect(await countRuns(use, { views: 7 })).toBe(1);
    expect(await countRuns(use, changes)).toBe(2);
  });

  test.each<[string, Use, ScriptOptions?]>([
    ['is read as a lock', async (shops, id) => (await shops.get(id)) !== null],
    ['is cloned', async (shops, id) => structuredClone(await shops.get(id))?.id],
    ['is returned as JSON', (shops, id) => shops.get(id)],
    ['is returned as a row', (shops, id) => shops.get(id), { mutation: 'asRow', selection: '{ id }' }],
  ])('any change counts if the row %s', async (_name, use, options) => {
    expect(await countRuns(use, { views: 7 }, options)).toBe(2);
  });

  test('an observed row behaves like a plain object', async () => {
    const id = await addShop();
    const script: Script<'shops'> = async (db) => {
      const row = Object(await db.shops.get(id));
      row.style.colors.push('blue');
      row.title = 'B';
      row.views += 1;
      delete row.terms;
      Object.seal(row);
      row.code = null;
      await db.shops.update(id, row);
      const printed = inspect(Object.freeze(row));
      return [
        { ...row },
        structuredClone(row),
        Object.keys(row),
        printed.includes("tax: '1.5'"),
        await db.shops.get(id),
      ];
    };
    const observed = await run(script);
    await update(id, newShop);
    expect(observed).toHaveLength(5);
    expect(observed).toEqual(await run(script, { mutation: 'unisolated' }));
  });

  test('an observed row can be copied by its descriptors', async () => {
    const [id, otherId] = [await addShop(), await addShop()];
    await update(otherId, { tax: '3' });
    const script: Script<'shops'> = async ({ shops }) => {
      const [row, other] = [Object(await shops.get(id)), Object(await shops.get(otherId))];
      const copy = Object(copyByDescriptors(row));
      copy.views = 5;
      const sealedCopy = Object.seal(
        Object.defineProperties(Object({}), Object.getOwnPropertyDescriptors(row)),
      );
      sealedCopy.views = 6;
      const { id: _id, tax: _tax, ...otherDescriptors } = Object.getOwnPropertyDescriptors(other);
      const merged = Object.defineProperties(copyByDescriptors(row, ['id', 'tax']), otherDescriptors);
      return [row.views, copy, sealedCopy.views, merged];
    };
    const observed = await run(script);
    expect(observed).toMatchObject([0, { id, views: 5, tax: '1.5' }, 6, { id, tax: '1.5' }]);
    expect(observed).toEqual(await run(script, { mutation: 'unisolated' }));
  });

  test('an observed row can be frozen deeply, and then refuses assignments', async () => {
    const id = await run((db: Parameters<Script<'signs'>>[0]) =>
      db.signs.add({ text: 'A', style: { colors: [] } }),
    );
    const script: Script<'signs'> = async ({ signs }) => {
      const row = Object(freezeDeeply(await signs.get(Number(id))));
      await signs.update(row.id, { text: `${row.text}B` });
      let refusal: unknown;
      try {
        row.text = 'C';
      } catch (error) {
        refusal = error;
      }
      return [row.words, Object.isFrozen(row.style.colors), refusal instanceof TypeError];
    };
    expect(await run(script)).toEqual(['A', true, true]);
  });

  test.each(['snapshot', 'plainQuery'])(
    'the query %s sees one moment in one run, although it meets a write',
    async (name) => {
      const id = await addShop();
      const filter = { id: { eq: id } };
      let runs = 0;
      const script: Script<'shops'> = async ({ shops }) => {
        const before = await shops.get(id, { derived: ['score'] });
        runs += 1;
        await update(id, { views: runs });
        const [after] = await shops.find({ filter });
        const [group] = await shops.groups({ filter, max: ['views'] });
        return [before?.['views'], after?.['views'], group?.['max']];
      };
      expect(await runQuery(caller, script, name)).toEqual([0, 0, { views: 0 }]);
      expect(runs).toBe(1);
    },
  );

  test('a serializable query can be live, and does not fail because of torn reads', async () => {
    const id = await addShop();
    const script = registerScript<'shops'>(async ({ shops }) => {
      const views = await getField('views')(shops, id);
      if (views === 0) await update(id, { views: 1 });
      expect(await shops.count({ id: { eq: id }, views: { eq: views } })).toBe(1);
      return views;
    });
    const subscription = caller.subscribe(`query @live { snapshot(script: "${script}") }`);
    onTestFinished(() => subscription.stop());
    await waitFor('the first result', () => subscription.events.length > 0);
    await update(id, { views: 2 });
    await waitFor('the change', () => subscription.events.includes(2));
    expect(new Set(subscription.events)).toEqual(new Set([1, 2]));
  });

  test('code can pass 1,000 values to in', async () => {
    const numbers = Array.from({ length: 1_000 }, (_, index) => index);
    await run(({ seats }) => numbers.forEach((seat) => void seats.add({ hall: 1, seat })));
    const count: Script<'seats'> = async ({ seats }) => [
      (await seats.find({ filter: { hall: { eq: 1 }, seat: { in: numbers } } })).length,
      await seats.count({ id: { in: numbers.map((seat) => `1:${seat}`) } }),
    ];
    expect(await runQuery(caller, count, 'plainQuery')).toEqual([1_000, 1_000]);
    const someIds = numbers.slice(0, 200).map((seat) => `1:${seat}`);
    expect(await run(({ seats }) => seats.count({ id: { in: someIds } }))).toBe(200);
    expect(await run(({ seats }) => seats.count({ seat: { in: [...numbers, 0] } }))).toMatch(
      /1000 values at most/,
    );
  });

  test('a decimal can be an object that prints as one', async () => {
    const tiny = { toString: () => '1e-7' };
    const script: Script<'shops'> = async ({ shops }) => {
      const id = await shops.add({ ...newShop, tax: tiny });
      await shops.update(id, {}, { expected: { tax: tiny }, increment: { tax: tiny } });
      const [shop] = await shops.find({ filter: { id: { eq: id }, tax: { gt: tiny } } });
      return { ...shop, name: shop?.['tax'], tax: tiny };
    };
    expect(await run(script, { mutation: 'asRow', selection: '{ name tax }' })).toEqual({
      name: '0.0000002',
      tax: '0.0000001',
    });
    expect(await run(({ shops }) => shops.add({ ...newShop, tax: {} }))).toMatch(/must be of type Decimal/);
  });

  test('a number for a decimal is stored with all its digits, or refused', async () => {
    const inexact = 0.1 + 0.2;
    const refusal = /a computed number can be inexact/;
    const id = Number(await run(({ shops }) => shops.add({ ...newShop, tax: 0.123456789012345 })));

    expect(await run(({ shops }) => shops.add({ ...newShop, tax: inexact }))).toMatch(refusal);
    expect(await run(({ shops }) => shops.update(id, { tax: inexact }))).toMatch(refusal);
    expect(await run(({ shops }) => shops.update(id, {}, { increment: { tax: inexact } }))).toMatch(refusal);
    expect(await run(async ({ shops }) => (await shops.get(id))?.['tax'])).toBe('0.123456789012345');
  });

  test('a retry that misses its deadline gets the stored result, and other users do not', async () => {
    const key = crypto.randomUUID();
    const id = await run((db) => db.shops.add(newShop), { key });
    const hurried = await startWithTokens(cluster(), { REQUEST_TIMEOUT_MS: '1000' });
    onTestFinished(() => hurried.stop());
    const retryAs = async (sub: string) =>
      runScript(await hurried.as({ sub }), () => new Promise(() => {}), { key });
    expect(await Promise.all([retryAs('ann'), retryAs('bob')])).toEqual([
      id,
      expect.stringMatching(/^DEADLINE_EXCEEDED/),
    ]);
  });
});
