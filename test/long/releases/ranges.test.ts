import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { insertRows } from '../../support/insert-rows.js';
import { patience, useProject } from './project.js';

/* The life of keys with `without_overlaps`. Each test continues the one before. */

const slotFields = fieldsOf('id:unsigned room:string low:unsigned high:unsigned? state:string', {
  state: { values: ['HELD', 'PAID', 'CANCELED'], default: 'HELD' },
});
const key = { fields: ['room'], without_overlaps: ['low', 'high'], where: { state: { ne: 'CANCELED' } } };
const slots = (...unique: readonly object[]) => ({ slots: { unique, fields: slotFields } });

const typed = (type: string, unique: readonly object[]) => ({
  [`${type}_spans`]: { unique, fields: fieldsOf(`id:unsigned low:${type}? high:${type}?`) },
});
const boundsByType = {
  date: ['"1999-12-31"', '"2000-01-01"', '"2000-01-02"'],
  datetime: ['"1969-12-31T23:59:59.5Z"', '"2000-01-01T00:00:00Z"', '"2000-01-01T00:00:00.001Z"'],
  decimal: ['"-1.5"', '"2.50"', '"10"'],
  double: ['-1.5', '2', '2.5'],
};

const { cluster, command, lua, plan, post, release, save, send } = useProject(
  {
    ...slots(),
    shifts: { unique: [key], fields: slotFields },
    ...Object.assign({}, ...Object.keys(boundsByType).map((type) => typed(type, []))),
  },
  { expectedErrors: /spaces\.slots/ },
);

const findCode = async (mutation: string) =>
  (await post(`mutation { ${mutation} { bookmark } }`)).errors?.[0]?.extensions?.['code'] ?? 'OK';
const add = (input: string) => findCode(`addSlot(input: { ${input} })`);
const hasMark = () => lua(`return box.space._schema:get('records_overlaps') ~= nil`);

test.each(Object.entries(boundsByType))('plan finds the overlaps of the type %s', async (type, [a, b, c]) => {
  const name = `${type[0]?.toUpperCase()}${type.slice(1)}Span`;
  for (const bounds of [`low: ${b}, high: ${c}`, `high: ${a}`, `low: ${a}, high: ${b}`, `low: ${b}`])
    expect(await findCode(`add${name}(input: { ${bounds} })`)).toBe('OK');
  const { output } = await plan(typed(type, [{ without_overlaps: ['low', 'high'] }]));
  await save({});
  expect(output).toContain(
    'the ranges from low to high must not overlap, but rows 1 and 4 do; first correct',
  );
});

test('overlapping rows prevent a release', async () => {
  await lua(`for _, row in ipairs({
    {1, 'a', 0, 100, 'HELD'}, {2, 'a', 10, 20, 'HELD'}, {3, 'a', 30, 40, 'CANCELED'}, {4, 'b', 0, 100, 'PAID'}, {5, 'b', 60, 50, 'PAID'},
  }) do box.space.slots:insert(row) end`);
  const { code, output } = await plan(slots(key));
  expect(code).toBe(1);
  expect(output).toContain('enforce the unique key room, low, high without overlaps');
  expect(output).toContain('must not overlap for the same room, but rows 1 and 2 do; first correct');
});

test('a gateway with the former file obeys the key, and stored overlaps hide no range, also from a new leader', async () => {
  await cluster().storeDeclaration();
  await waitFor('the leader has found the overlap', hasMark, patience);
  expect(await add('room: "a", low: 50, high: 60')).toBe('SLOT_EXISTS');

  const leader = await cluster().waitForLeader();
  await cluster().kill(leader);
  expect(await add('room: "a", low: 50, high: 60')).toBe('SLOT_EXISTS');
  await cluster().restart(leader);

  expect(await release(slots(key))).toContain('rows 1 and 2 do');
  expect(await findCode('updateSlot(input: { id: 2, state: CANCELED })')).toBe('OK');
  await waitFor('the mark is gone', async () => (await hasMark()) === false, patience);
  // The reversed range of row 5 has stayed.
  expect(await add('room: "b", low: 70, high: 80')).toBe('SLOT_EXISTS');
});

test('plan --all-constraints finds overlaps among rows with different states', async () => {
  await lua(`for _, row in ipairs({
    {11, 'c', 0, 10, 'HELD'}, {12, 'c', 20, 30, 'HELD'}, {13, 'c', 40, box.NULL, 'HELD'}, {14, 'c', 10, 20, 'PAID'}, {15, 'c', 50, 60, 'PAID'},
  }) do box.space.slots:insert(row) end`);
  const { output } = await command('plan --all-constraints');
  expect(output).toContain('for the same room, but rows 13 and 15 do; such rows stay');
  expect(await findCode('removeSlot(input: { id: 15 })')).toBe('OK');
});

test('of 64 clients that want one point through a failover, one succeeds', async () => {
  const inputs = Array.from({ length: 64 }, (_, low) => `room: "raced", low: ${low}, high: ${low + 64}`);
  const leader = await cluster().waitForLeader();
  const responses = inputs.slice(0, 48).map(add);
  await Promise.race(responses);
  await cluster().kill(leader);
  const codes = await Promise.all([...responses, ...inputs.slice(48).map(add)]);
  await cluster().restart(leader);

  expect(codes.filter((code) => code !== 'SLOT_EXISTS')).toEqual(['OK']);
  const count = '{ slots(filter: { room: { eq: "raced" } }) { totalCount } }';
  expect(await send(count)).toEqual({ slots: { totalCount: 1 } });
});

test('a release tests a large space, and changes its key', async () => {
  const row = `{id, 'large', 10 * (id * 7919 % 30011), 10 * (id * 7919 % 30011) + 10, id % 2 == 0 and 'HELD' or 'PAID'}`;
  await insertRows(cluster(), { space: 'slots', first: 1001, last: 31_000, row });
  await lua(
    `box.space.slots:insert({40000, 'large', 10 * (5000 * 7919 % 30011), 10 * (5000 * 7919 % 30011) + 1, 'CANCELED'})`,
  );
  await send('mutation { removeSlots(input: { slots: [{ id: 2 }, { id: 3 }] }) { bookmark } }');
  const withoutCondition = slots({ ...key, where: undefined });
  expect((await plan(withoutCondition)).output).toContain('but rows 5000 and 40000 do; first correct');

  await save({});
  expect(await findCode('removeSlot(input: { id: 40000 })')).toBe('OK');
  await release(withoutCondition);
  expect(await add('room: "large", low: 1000, high: 2000, state: CANCELED')).toBe('SLOT_EXISTS');
});

async function importShifts(lines: string, options = '') {
  const path = join(cluster().directory, 'shifts.csv');
  await writeFile(path, `id,room,low,high,state\n${lines}`);
  return command(`import shifts ${path} ${options}`.trim());
}

const failure = (text: string) => ({ code: 1, output: expect.stringContaining(text) });

test('an import compares its ranges with each other, and with the stored rows', async () => {
  expect(await importShifts('1,a,10,20,HELD\n2,a,0,10,HELD\n3,a,15,,PAID')).toEqual(
    failure('starts a range that overlaps that of line 2'),
  );
  expect(await importShifts('1,a,10,20,HELD\n2,a,0,10,HELD\n3,a,15,,CANCELED')).toMatchObject({ code: 0 });
  expect(await importShifts('4,a,20,30,HELD\n5,a,5,6,HELD')).toEqual(
    failure('would make two ranges overlap for the same room'),
  );
  expect(await importShifts('1,a,0,10,HELD\n2,a,10,20,HELD', '--upsert')).toEqual(
    failure('import the rows that free it first'),
  );
  expect(await send('{ shifts { totalCount } }')).toEqual({ shifts: { totalCount: 3 } });
});

test('undo restores a swap, but no overlap', async () => {
  const swap = '{ id: 1, low: 0, high: 12 }, { id: 2, low: 12, high: 20 }';
  expect(await findCode(`updateShifts(input: { shifts: [${swap}] })`)).toBe('OK');
  expect(await command('undo shifts --since 1h --operation updateShifts --apply')).toMatchObject({ code: 0 });
  expect(await send('{ shift(id: 1) { low high } }')).toEqual({ shift: { low: 10, high: 20 } });

  expect(await findCode('removeShift(input: { id: 1 })')).toBe('OK');
  expect(await findCode('updateShift(input: { id: 3, state: PAID })')).toBe('OK');
  const refused = await command('undo shifts --since 1h --kind removed --apply');
  expect(refused.output).toContain('its former range overlaps that of another row');
  expect(await send('{ shift(id: 1) { id } }')).toEqual({ shift: null });
});
