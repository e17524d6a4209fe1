import { beforeAll, describe, expect, test } from 'vitest';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { startWithTokens } from '../../support/callers.js';
import { existing, fieldsOf } from '../../support/existing-spaces.js';
import { patience, useProject } from './project.js';

/* A released name leads to the same data, whatever lines move. Each test continues the one before. */

const id = { name: 'id', type: 'unsigned' };
const login = { name: 'login', type: 'string' };
const reference = (name: string, more: object = {}) => ({
  name,
  type: 'unsigned',
  is_nullable: true,
  references: 'departments',
  ...more,
});
const current = reference('department_id');
const former = reference('old_department_id');
const employees = (...references: readonly object[]) => ({
  employees: { fields: [id, login, ...references] },
});
const cards = (text: string, more: Readonly<Record<string, object>> = {}) => ({
  cards: existing(fieldsOf(text, more)),
});
const pin = { pin: { permission: 'pins:read' } };

const { cluster, gateway, lua, command, save, plan, release, post, send } = useProject(
  {
    departments: {
      read: { employees: { login: { claim: 'sub' } } },
      write: true,
      fields: [id],
      rows: [[1], [2]],
    },
    ...employees(current, former),
    ...cards('id:unsigned pin:string city:string', pin),
  },
  { names: ['instance001'], expectedErrors: /would follow|would be read/ },
);

beforeAll(() =>
  lua(`box.schema.space.create('cards'):create_index('primary')
    box.space.cards:insert({1, '1234', 'Oslo'})
    box.space.employees:insert({1, 'ann', 1, 2})`),
);

const notServed = 'NOT_AVAILABLE';
const refusal = (text: string) => ({ code: 1, output: expect.stringContaining(text) });

/** Asks a new gateway, which has the file that is on the hosts. */
async function askAsAnn(query: string) {
  const tokens = await startWithTokens(cluster(), { REQUEST_TIMEOUT_MS: '2000' });
  try {
    return await (await tokens.as({ sub: 'ann' })).post(query);
  } finally {
    await tokens.stop();
  }
}

async function restartNode(): Promise<void> {
  await cluster().kill('instance001');
  await cluster().restart('instance001');
  // From then on, a leader can forget the earlier declaration.
  await waitFor('the node has run for a while', () => lua('return box.info.uptime > 3'), patience);
  await waitForSchema(cluster());
}

describe('the list of a reference without inverse', () => {
  const departments = '{ departments { nodes { id } } }';
  const ownDepartment = { data: { departments: { nodes: [{ id: '1' }] } } };
  const swapped = 'the list departments.employees follows department_id, and would follow old_department_id';

  test('does not follow another reference after two lines are swapped', async () => {
    const advice =
      'add "inverse: employees_by_old_department" to old_department_id, and "inverse: employees" to department_id';
    expect(await plan(employees(former, current))).toEqual(refusal(`${swapped}; ${advice}`));
    expect(await command('release')).toEqual(refusal('Nothing was released'));
  });

  test.each([
    [
      'a new reference stands before it',
      employees(reference('next_id'), current, former),
      'would follow next_id',
    ],
    ['its field is left out', employees(former), swapped],
    [
      'its field is erased',
      { employees: { ...employees(former).employees, removed: ['department_id'] } },
      swapped,
    ],
    ['its field is replaced', employees(reference('unit_id'), former), '"renamed_from: department_id"'],
    [
      'the fields are renamed and swapped',
      employees(reference('past_id', { renamed_from: 'old_department_id' }), current),
      'would follow past_id',
    ],
    [
      'the space is renamed and its lines are swapped',
      {
        employees: undefined,
        workers: { ...employees(former, current).employees, renamed_from: 'employees' },
      },
      swapped,
    ],
    [
      'a reference with inverse stands before it',
      employees(reference('next_id', { inverse: 'newcomers' }), current, former),
      'departments.employees would become employees_by_department',
    ],
  ])('keeps its meaning if %s', async (_, spaces, text) => {
    expect(await plan(spaces)).toEqual(refusal(text));
  });

  test('is not served to a gateway that starts with the swapped lines, or gets them by SIGHUP', async () => {
    await save(employees(former, current));
    expect(JSON.stringify(await askAsAnn(departments))).toContain(notServed);
    const list = '{ department(id: 2) { employees { totalCount } } }';
    gateway().signal('SIGHUP');
    await expect.poll(async () => JSON.stringify(await post(list)), { timeout: 30_000 }).toContain(notServed);
    await expect.poll(() => gateway().output).toContain(swapped);
  });

  test('is not served by nodes that restart with the swapped lines, until the file is as before', async () => {
    await restartNode();
    await restartNode();
    expect(JSON.stringify(await askAsAnn(departments))).toContain(notServed);
    expect(await command('check')).toEqual(refusal(swapped));
    await release({});
    expect(await askAsAnn(departments)).toEqual(ownDepartment);
  });

  test('stays through a rename and a later reference, and in any order with inverse', async () => {
    const renamed = reference('unit_id', { renamed_from: 'department_id' });
    await release(employees(renamed, reference('next_id'), former));
    await release(
      employees({ ...former, inverse: 'employees_by_old_department' }, { ...renamed, inverse: 'employees' }),
    );
    expect(await askAsAnn(departments)).toEqual(ownDepartment);
  });
});

describe('a field of an existing space without a format', () => {
  const moved = 'city is field 3 of the rows, and would be read from field 2';
  const city = '{ card(id: 1) { city } }';

  test('keeps its position if the line before it is deleted', async () => {
    const advice = 'keep each line in its place. To hide pin, add "read: false, write: false" to its line';
    expect(await plan(cards('id:unsigned city:string'))).toEqual(refusal(`${moved}; ${advice}`));
    expect(JSON.stringify(await askAsAnn(city))).toContain(notServed);
    await restartNode();
    expect(JSON.stringify(await askAsAnn(city))).toContain(notServed);
    await release({});
  });

  test.each([
    ['two lines are swapped', cards('id:unsigned city:string pin:string', pin)],
    ['a line is inserted', cards('id:unsigned note:string pin:string city:string', pin)],
    ['it is renamed', cards('id:unsigned town:string', { town: { renamed_from: 'city' } })],
  ])('keeps its position if %s', async (_, spaces) => {
    expect(await plan(spaces)).toEqual(refusal('would be read from field'));
  });

  test('is hidden as the refusal advises', async () => {
    await release(cards('id:unsigned pin:string city:string', { pin: { read: false, write: false } }));
    expect(await askAsAnn(city)).toEqual({ data: { card: { city: 'Oslo' } } });
    expect(JSON.stringify(await askAsAnn('{ card(id: 1) { pin } }'))).toContain('FORBIDDEN');
  });

  test('moves when the format of its owner says so', async () => {
    await lua(`box.space.cards:replace({1, 'Oslo'})
      box.space.cards:format({{'id', 'unsigned'}, {'city', 'string'}})`);
    await release(cards('id:unsigned city:string'));
    expect(await send(city)).toEqual({ card: { city: 'Oslo' } });
  });
});
