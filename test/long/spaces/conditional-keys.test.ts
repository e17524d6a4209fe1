import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { existing, fieldsOf } from '../../support/existing-spaces.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { past, removeDue } from '../expiry/project.js';

/* Unique keys with a condition: their types, and the spaces of other programs. test/cluster/cases has the ordinary cases. */

/** For each type: the operand of `eq`, an input that equals it, and another input. */
const valuesByType = {
  string: ['é', 'e\u0301', 'e'],
  unsigned: [0, 0, 1],
  double: [2, 2, 2.5],
  decimal: ['1.5', '1.50', '2'],
  date: ['2027-01-01', '2027-01-01', '2027-01-02'],
  datetime: ['1970-01-01T00:00:00Z', '1970-01-01T01:00:00+01:00', past],
  uuid: [
    '00000000-0000-4000-8000-00000000000a',
    '00000000-0000-4000-8000-00000000000A',
    '00000000-0000-4000-8000-00000000000b',
  ],
  varbinary: ['/w==', '/w==', 'AA=='],
};

const typedSpaces = Object.entries(valuesByType).map(([type, [operand]]) => [
  `${type}_items`,
  {
    unique: [
      { fields: ['code'], where: { mark: { eq: operand } } },
      { fields: ['mark'], where: { code: { ne: 'a' } } },
    ],
    fields: fieldsOf(`id:unsigned code:string mark:${type}?`),
  },
]);

const isLive = { fields: ['code'], where: { deleted_at: { is_null: true } } };
const planFields = fieldsOf('id:unsigned code:string deleted_at:unsigned?');
const spaces = {
  ...Object.fromEntries(typedSpaces),
  cards: existing(planFields, { unique: [isLive] }),
  disks: existing(planFields, { unique: [isLive] }),
  holds: { expires: 'until', fields: fieldsOf('id:unsigned until:datetime?') },
  seats: {
    unique: [{ fields: ['code'], where: { hold_id: { is_null: true } } }],
    fields: fieldsOf('id:unsigned code:string hold_id:unsigned?', {
      hold_id: { references: 'holds', on_remove: 'set_null' },
    }),
  },
};

/** The index of `cards` lacks the field of the condition. */
const createSpaces = `
  local code, deleted_at = {2, 'string'}, {3, 'unsigned', is_nullable = true}
  local cards = box.schema.space.create('cards')
  cards:create_index('id', {sequence = true})
  cards:create_index('code', {unique = false, parts = {code}})
  local disks = box.schema.space.create('disks', {engine = 'vinyl'})
  disks:create_index('id')
  disks:create_index('live', {unique = false, parts = {code, deleted_at}})`;

const cluster = useCluster({
  names: ['a1'],
  adjust: withSettings({ spaces }),
});
let gateway: TestGateway;

async function mutate(name: string, input: object): Promise<string> {
  const type = `${name[0]?.toUpperCase()}${name.slice(1)}Input`;
  const mutation = `mutation ($input: ${type}!) { ${name}(input: $input) { bookmark } }`;
  return gateway.ask(mutation, { input }).then(
    () => 'applied',
    (error: unknown) => String(error),
  );
}

const log: string[] = [];
const isTaken = expect.stringContaining('has the same');

beforeAll(async () => {
  await waitForSchema(cluster());
  await cluster().evaluate('a1', createSpaces);
  const logOutput = { write: (line: string) => log.push(line) };
  gateway = await startGateway(cluster(), { LOG_LEVEL: 'warn' }, { logOutput });
});
afterAll(() => gateway.stop());

test.each(Object.entries(valuesByType))(
  'a %s can be tested, and be unique',
  async (type, [, equal, other]) => {
    const add = (code: string, mark: unknown) =>
      mutate(`add${type[0]?.toUpperCase()}${type.slice(1)}Item`, { code, mark });
    expect([await add('a', other), await add('a', null), await add('a', equal)]).toEqual([
      'applied',
      'applied',
      'applied',
    ]);
    expect(await add('a', equal)).toEqual(isTaken);
    expect(await add('b', other)).toBe('applied');
    expect(await add('c', other)).toEqual(isTaken);
  },
);

test('a space of another program refuses writes until it has the index that the log names', async () => {
  expect(await mutate('addCard', { code: 'a' })).toContain('ask the operator');
  const [, statement] = /a unique key with a condition needs an index: (.*\}\))/.exec(log.join('')) ?? [];
  await cluster().evaluate('a1', String(statement));
  expect([await mutate('addCard', { code: 'a' }), await mutate('addCard', { code: 'a' })]).toEqual([
    'applied',
    isTaken,
  ]);
});

test('of 64 clients that add one code to vinyl, one succeeds', async () => {
  await cluster().evaluate(
    'a1',
    `for id = 1, 100 do box.space.disks:insert({id, 'a', id}) end box.snapshot()`,
  );
  const results = await Promise.all(
    Array.from({ length: 64 }, (_, index) => mutate('addDisk', { id: 200 + index, code: 'a' })),
  );
  expect(results.filter((result) => !result.includes('has the same code'))).toEqual(['applied']);
});

test('a row does not expire while set_null would make a duplicate', async () => {
  await mutate('addHold', { id: 1 });
  await mutate('addSeats', { seats: [{ code: 'a' }, { code: 'a', holdId: 1 }] });
  await mutate('updateHold', { id: 1, until: past });
  await cluster().evaluate('a1', removeDue);
  expect(await gateway.ask('{ seats { nodes { holdId } } }')).toEqual({
    seats: { nodes: [{ holdId: null }, { holdId: '1' }] },
  });
});
