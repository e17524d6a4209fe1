import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { callerOf } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { Dice } from '../../support/dice.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';

/* Keys with `without_overlaps`, against a model and in custom code. test/cluster/cases/ranges.yaml has the ordinary cases. */

interface Slot {
  readonly room: number | null;
  readonly low: number | null;
  readonly high: number | null;
  readonly state: string;
}

const declare = (where?: object, keyFields = ['room']) => ({
  unique: [{ fields: keyFields, without_overlaps: ['low', 'high'], ...(where && { where }) }],
  fields: fieldsOf('id:unsigned room:unsigned? low:integer? high:integer? state:string', {
    state: { values: ['A', 'B', 'C'] },
  }),
});

const isNotC = ({ state }: Slot) => state !== 'C';

/** One for each way in which the leader searches. */
const variants = [
  { type: 'Plain', space: declare(), matches: () => true },
  { type: 'Fixed', space: declare({ state: { eq: 'A' } }), matches: ({ state }: Slot) => state === 'A' },
  { type: 'Grouped', space: declare({ state: { ne: 'C' } }), matches: isNotC },
  { type: 'Global', space: declare({ state: { ne: 'C' } }, []), matches: isNotC },
  {
    type: 'Skipping',
    space: declare({ state: { ne: 'C' }, low: { is_null: false } }),
    matches: (slot: Slot) => isNotC(slot) && slot.low !== null,
  },
];

const spaces = {
  ...Object.fromEntries(variants.map(({ type, space }) => [`${type.toLowerCase()}_slots`, space])),
  visits: declare(),
};

const operations = `
import { mutation, OperationError, t } from 'employee-gateway';
const onRefusal = ({ code, constraint }) => new OperationError('TAKEN', code + ' ' + constraint);
const declaration = { args: { a: t.id, b: t.id, keeps: t.boolean }, returns: t.boolean, writes: ['visits'] };
const swap = ({ readsBetween }) => async ({ a, b, keeps }, db) => {
  const [first, second] = [await db.visits.get(a), await db.visits.get(b)];
  await db.visits.update(a, { low: second.low, high: second.high }, { onRefusal });
  if (readsBetween) await db.visits.get(a);
  if (!keeps) await db.visits.update(b, { low: first.low, high: first.high });
  return true;
};
export const swapSerializable = mutation(declaration, swap({ readsBetween: true }));
export const swapUnisolated = mutation({ ...declaration, isolation: 'none' }, swap({ readsBetween: true }));
export const swapInTwoFunctions = mutation(declaration, swap({}), () => true);`;

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
let gateway: TestGateway;

beforeAll(async () => {
  await mkdir(join(cluster().directory, 'operations'));
  await writeFile(join(cluster().directory, 'operations/own.js'), operations);
  await waitForSchema(cluster());
  gateway = await startGateway(cluster());
});
afterAll(() => gateway.stop());

const post = (query: string) => callerOf(gateway.url).post(query);

async function findCode(mutation: string): Promise<string> {
  const codes = await callerOf(gateway.url).codesOf(mutation);
  return codes.find((code) => code !== 'TRANSACTION_ABORTED') ?? 'OK';
}

const overlap = (a: Slot, b: Slot): boolean =>
  (a.low ?? -Infinity) < (b.high ?? Infinity) && (b.low ?? -Infinity) < (a.high ?? Infinity);

function drawSlot(dice: Dice): Slot {
  const low = dice.between(-10, 20);
  return {
    room: dice.oneOf([1, 1, 1, 2, null]),
    low: dice.chance(0.05) ? null : low,
    high: dice.chance(0.05) ? null : low + dice.between(1, 9),
    state: dice.oneOf(['A', 'A', 'B', 'C']),
  };
}

/** Applies up to four steps to the rows, and returns their mutations. */
function drawSteps(dice: Dice, type: string, rows: Map<number, Slot>): readonly string[] {
  return dice.repeat(1, 4, () => {
    const id = dice.between(1, 8);
    if (rows.has(id) && dice.chance(0.2)) {
      rows.delete(id);
      return `remove${type}Slot(input: { id: ${id} })`;
    }
    const verb = dice.oneOf(['upsert', rows.has(id) ? 'update' : 'add']);
    const slot = drawSlot(dice);
    rows.set(id, slot);
    const inputs = Object.entries({ id, ...slot }).map(([name, value]) => `${name}: ${value}`);
    return `${verb}${type}Slot(input: { ${inputs.join(', ')} })`;
  });
}

test.each(variants)(
  '$type: a transaction succeeds exactly if it leaves no overlap',
  async ({ type, matches }) => {
    const dice = new Dice(7);
    const isSameRoom = (a: Slot, b: Slot) => type === 'Global' || (a.room !== null && a.room === b.room);
    const taken = `${type.toUpperCase()}_SLOT_EXISTS`;
    const seenCodes = new Set<string>();
    let stored = new Map<number, Slot>();

    for (let round = 0; round < 40; round += 1) {
      const rows = new Map(stored);
      const steps = drawSteps(dice, type, rows).map((step, index) => `s${index}: ${step} { bookmark }`);
      const compared = [...rows.values()].filter(matches);
      const hasOverlap = compared.some((a) =>
        compared.some((b) => a !== b && isSameRoom(a, b) && overlap(a, b)),
      );

      const mutation = `mutation ${steps.length > 1 ? '@transaction' : ''} { ${steps.join(' ')} }`;
      const code = await findCode(mutation);
      expect({ round, mutation, code }).toEqual({ round, mutation, code: hasOverlap ? taken : 'OK' });
      seenCodes.add(code);
      if (!hasOverlap) stored = rows;
    }
    expect(seenCodes).toEqual(new Set(['OK', taken]));
  },
);

const addVisit = (input: string) =>
  findCode(`mutation { addVisit(input: { ${input}, state: A }) { bookmark } }`);

test('of 32 simultaneous ranges that share one point, one is added', async () => {
  const codes = await Promise.all(
    Array.from({ length: 32 }, (_, index) =>
      addVisit(`id: ${100 + index}, room: 9, low: ${index}, high: ${index + 32}`),
    ),
  );
  expect(codes.filter((code) => code !== 'VISIT_EXISTS')).toEqual(['OK']);
});

test.each([
  ['swapSerializable', 1],
  ['swapUnisolated', 3],
  ['swapInTwoFunctions', 5],
])('%s swaps two ranges, and onRefusal gets half a swap', async (name, id) => {
  expect(await addVisit(`id: ${id}, room: ${id}, low: 0, high: 5`)).toBe('OK');
  expect(await addVisit(`id: ${id + 1}, room: ${id}, low: 5, high: 7`)).toBe('OK');
  const swap = (keeps: boolean) => post(`mutation { ${name}(a: ${id}, b: ${id + 1}, keeps: ${keeps}) }`);

  expect((await swap(true)).errors).toMatchObject([{ message: 'VISIT_EXISTS low.without_overlaps' }]);
  expect(await swap(false)).toMatchObject({ data: { [name]: true } });
  expect(await gateway.ask(`{ visit(id: ${id}) { low high } }`)).toEqual({ visit: { low: 5, high: 7 } });
});
