import { expect, test } from 'vitest';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';
import { fieldsOf } from '../../support/existing-spaces.js';

const isLive = { deleted_at: { is_null: true } };
const fields = fieldsOf(
  'id:unsigned code:string deleted_at:unsigned? state:string? extra:map? editor:string? secret:string? parent_id:unsigned?',
  {
    code: { collation: 'unicode_ci' },
    editor: { on_update: { claim: 'sub' } },
    secret: { permission: 'plans:secrets' },
    parent_id: { references: 'plans', on_remove: 'set_null' },
  },
);

const listProblems = (key: object, more: object = {}) =>
  parseDeclaration({ plans: { fields, unique: [key], ...more } }).problems;

test.each([
  [{ fields: ['code'] }, '.where: must be a filter, such as { deleted_at: { is_null: true } }'],
  [{ fields: ['cod'], where: isLive }, '.fields: must be a list of different fields of the space'],
  [{ fields: ['code'], where: isLive, name: 'a' }, '.name: is unknown'],
  [{ fields: ['code'], where: { parent: { state: { eq: 'a' } } } }, '.where.parent: is unknown'],
  [
    { fields: ['code'], where: { state: { eq: { claim: 'sub' } } } },
    '.where.state.eq: must not name a claim',
  ],
  [{ fields: ['code', 'deleted_at'], where: isLive }, ': would accept all duplicates'],
  [{ fields: ['code'], where: { extra: { is_null: true } } }, ': a field of type map cannot be in a key'],
  [
    { fields: ['code'], where: { editor: { is_null: true } } },
    ': cannot have a field with a claim in on_update',
  ],
  [{ fields: ['state'], where: { not: { code: { contains: 's' } } } }, ': cannot test code with contains'],
  [{ fields: ['secret'], where: { parent_id: { is_null: true } } }, ': would reveal secret'],
])('the key %j is refused', (key, problem) => {
  expect(listProblems(key)).toEqual([expect.stringContaining(`spaces.plans.unique[0]${problem}`)]);
});

test('the condition cannot stand in for the sharding key', () => {
  expect(
    listProblems({ fields: ['code'], where: { id: { gt: 0 } } }, { sharding_key: ['id'] }),
  ).toContainEqual(expect.stringContaining('spaces.plans.unique[0]: must contain the sharding key'));
});

test.each([
  [{ state: { is_null: true } }, null, true],
  [{ state: { eq: 'on' } }, 'on', true],
  [{ state: { eq: 'on' } }, 'off', false],
  [{ state: { ne: 'off' } }, null, false],
  [{ not: { state: { in: ['off'] } } }, null, false],
  [{ not: { state: { in: ['off'] } } }, 'on', true],
  [{ or: [{ state: { ne: 'off' } }, isLive] }, null, true],
  [{ not: { state: { eq: 'on' }, deleted_at: { is_null: false } } }, null, true],
  [{ id: { gt: { field: 'deleted_at' } } }, null, false],
])('under %j, two seed rows with the state %j are duplicates: %j', (where, state, areDuplicates) => {
  const rows = [
    { id: 1, code: 'a', state },
    { id: 2, code: 'A', state },
  ];
  const expected = areDuplicates ? ['spaces.plans.rows[1][1]: rows[0] has this value already'] : [];
  expect(listProblems({ fields: ['code'], where }, { rows })).toEqual(expected);
});
