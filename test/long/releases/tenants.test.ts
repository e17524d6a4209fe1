import { expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { patience, useProject } from './project.js';

/* Releases that touch what keeps tenants apart. */

const declareOwned = (org: object = {}) => ({
  read: { or: [{ org: { claim: 'org' } }, { id: { eq: 99 } }] },
  write: false,
  fields: fieldsOf('id:unsigned org:string', { org }),
});
const withRows = (...orgs: string[]) => ({
  ...declareOwned(),
  rows: orgs.map((org, index) => [index + 1, org]),
});
const lowercased = declareOwned({ lowercase: true });
const room = { references: 'rooms', same: ['hotel'], immutable: true };

const { cluster, command, lua, plan, save } = useProject(
  {
    notes: withRows('xK3', 'Xk3', 'aB'),
    bills: withRows('Ab'),
    files: withRows('Own', 'Own'),
    rooms: { fields: fieldsOf('id:unsigned hotel:unsigned', { hotel: { immutable: true } }) },
    stays: { fields: fieldsOf('id:unsigned hotel:unsigned room_id:unsigned', { room_id: room }) },
  },
  { names: ['instance001'] },
);

test.each([
  { where: 'in one space', changed: { notes: lowercased }, values: '"xK3" and "Xk3"' },
  {
    where: 'beside a collation',
    changed: { notes: declareOwned({ lowercase: true, collation: 'unicode_ci' }) },
    values: '"xK3" and "Xk3"',
  },
  { where: 'in two spaces', changed: { bills: lowercased }, values: '"Ab" and "aB"' },
])('lowercase is refused for tenants that differ only in case, $where', async ({ changed, values }) => {
  expect(await plan(changed)).toEqual({
    code: 1,
    output: expect.stringContaining(`claim org, such as ${values}.`),
  });
});

test('lowercase is accepted for tenants with one spelling, and the plan names its file', async () => {
  const title = `Plan for ${cluster().definition.path}\n`;
  expect(await plan({ files: lowercased })).toEqual({ code: 0, output: expect.stringContaining(title) });
});

test('renamed fields keep their constraints', async () => {
  const house = { renamed_from: 'hotel' };
  const suite = { ...room, same: ['house'], renamed_from: 'room_id' };
  const { code, output } = await plan({
    rooms: { fields: fieldsOf('id:unsigned house:unsigned', { house: { ...house, immutable: true } }) },
    stays: { fields: fieldsOf('id:unsigned house:unsigned suite_id:unsigned', { house, suite_id: suite }) },
  });
  expect(output).not.toMatch(/constraint|another tenant/);
  expect(code).toBe(0);
});

const isRefused = async () => (await command('check')).output.includes('lowercase would merge');

test.each([{}, { collation: 'unicode_ci' }])(
  'a leader that gets the declaration without a plan merges no tenants, with %j',
  async (keys) => {
    await save({ notes: declareOwned({ lowercase: true, ...keys }) });
    await cluster().storeDeclaration();
    await waitFor('the leader refuses', isRefused, patience);
    expect(await lua('return box.space.notes:get(1)[2]')).toBe('xK3');

    await save({});
    await cluster().storeDeclaration();
    await waitFor('the leader has the former declaration', async () => !(await isRefused()), patience);
  },
);
