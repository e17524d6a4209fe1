import { beforeAll, expect, test } from 'vitest';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { useProject } from '../../releases/project.js';

/* An undo writes values that were valid under an earlier declaration. */

const before = fieldsOf(
  'id:unsigned credit:number? level:unsigned? state:string? name:string? day:string? note:string? rate:number?',
  { name: { max: 20 } },
);
const after = (...more: readonly object[]) => [
  ...fieldsOf(
    'id:unsigned credit:unsigned? level:unsigned? state:string? name:string? day:date? note:string',
    {
      level: { max: 10 },
      state: { values: ['NEW'] },
      name: { max: 3 },
    },
  ),
  ...more,
];
const { command, lua, release, send } = useProject(
  { accounts: { fields: before }, tags: { fields: fieldsOf('id:unsigned') } },
  { names: ['instance001'] },
);

const cases = [
  {
    id: 1,
    given: 'credit: 1.5, note: "x"',
    reason: 'credit no longer fits the declaration: it must be of type unsigned',
  },
  {
    id: 2,
    given: 'level: 11, note: "x"',
    reason: 'level no longer fits the declaration: it is outside its limits',
  },
  {
    id: 3,
    given: 'state: "LOST", note: "x"',
    reason: 'state no longer fits the declaration: it must be one of NEW',
  },
  {
    id: 4,
    given: 'name: "Annette", note: "x"',
    reason: 'name no longer fits the declaration: it must be 1 to 3',
  },
  {
    id: 5,
    given: 'day: "soon", note: "x"',
    reason: 'day no longer fits the declaration: it must be of type date',
  },
  { id: 6, given: 'note: null', reason: 'note no longer fits the declaration: it must not be null' },
];
const updatedId = (id: number) => id + 10;
const mutate = (name: string, input: string) =>
  send(`mutation { ${name}(input: { ${input} }) { __typename } }`);
const valid = 'credit: 2, level: 1, state: "NEW", name: "Ann", day: "2026-01-31", note: "y"';

beforeAll(async () => {
  for (const { id, given } of cases) {
    await mutate('addAccount', `id: ${id}, ${given}`);
    await mutate('removeAccount', `id: ${id}`);
    await mutate('addAccount', `id: ${updatedId(id)}, ${given}`);
    await mutate('updateAccount', `id: ${updatedId(id)}, ${valid}`);
  }
  await mutate('addAccount', `id: 20, ${valid}`);
  await mutate('removeAccount', 'id: 20');
  await mutate('addAccount', `id: 21, ${valid}, rate: 0.5`);
  await mutate('removeAccount', 'id: 21');
  await mutate('addAccount', 'id: 22, level: 99, note: "first"');
  await mutate('updateAccount', 'id: 22, note: "second"');
  await release({ accounts: { fields: after(...fieldsOf('rate:unsigned?')) } });
  await release({ accounts: { fields: after() } });
});

const listIds = async (): Promise<readonly number[]> => {
  const { accounts } = await send('{ accounts { nodes { id credit level state name day note } } }');
  return accounts.nodes.map((row: { id: string }) => Number(row.id));
};

test('the preview lists the rows whose values no longer fit as left alone', async () => {
  const { code, output } = await command('undo accounts --since 1h --kind removed');
  for (const { id, reason } of cases) expect(output).toContain(`accounts ${id} stays: its former ${reason}`);
  expect(output).toContain('accounts: bring back 1 row\n');
  expect(code).toBe(1);
});

test('a removed row stays removed, with the reason, if a value no longer fits its field', async () => {
  const { code, output } = await command('undo accounts --since 1h --kind removed --apply');
  for (const { id, reason } of cases) expect(output).toContain(`accounts ${id} stays: its former ${reason}`);
  expect(output).toContain('accounts 21 stays: its former rate');
  expect(code).toBe(1);
  expect(await listIds()).toEqual([...cases.map(({ id }) => updatedId(id)), 20, 22]);
});

test('an update stays if a former value no longer fits, but the values that it kept are not checked', async () => {
  const { output } = await command('undo accounts --since 1h --operation updateAccount --apply');
  for (const { id, reason } of cases)
    expect(output).toContain(`accounts ${updatedId(id)} stays: its former ${reason}`);
  expect(await send('{ a: account(id: 11) { credit } b: account(id: 22) { level note } }')).toEqual({
    a: { credit: 2 },
    b: { level: 99, note: 'first' },
  });
});

test('history shows the changes whose values no longer fit', async () => {
  expect(await command('history accounts 1')).toEqual({
    code: 0,
    output: expect.stringContaining('removed 1  credit: 1.5'),
  });
});

test('the id of a row that an undo has removed is not generated again', async () => {
  await mutate('addTag', 'id: 1');
  expect(await command('undo tags --since 1h --apply')).toMatchObject({ code: 0 });
  expect(await lua('return box.space.tags:len()')).toBe(0);
  expect(await send('mutation { addTag(input: {}) { tag { id } } }')).toEqual({
    addTag: { tag: { id: '2' } },
  });
});
