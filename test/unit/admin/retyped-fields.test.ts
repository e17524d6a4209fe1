import { expect, test } from 'vitest';
import { matchSpaces } from '../../../src/admin/release/access/matches.js';
import { describeRetypedField, findRetypedFields } from '../../../src/admin/release/retyped-fields.js';
import { declare } from '../../support/spaces.js';

const id = { name: 'id', type: 'unsigned' };
const tags = { fields: [{ name: 'code', type: 'unsigned', generated: false }] };
const wide = { type: 'unsigned', max: 2 ** 40 };

function listChanges(before: object, after: object): readonly string[] {
  const matches = matchSpaces(declare({ tags, ...before }), declare({ tags, ...after }), []);
  return findRetypedFields(matches).map(describeRetypedField);
}
const withValue = (field: object, keys = {}) => ({
  accounts: { fields: [id, { name: 'value', ...field }], ...keys },
});
const toText = 'custom code gets a string in place of a number';

test.each([
  ['a max beyond 32 bits', { type: 'unsigned' }, wide, toText],
  ['a min beyond 32 bits', { type: 'integer' }, { type: 'integer', min: -(2 ** 40) }, toText],
  ['a max within 32 bits', wide, { type: 'unsigned' }, 'custom code gets a number in place of a string'],
  ['a decimal', { type: 'double' }, { type: 'decimal' }, toText],
  ['JSON', { type: 'string' }, { type: 'map' }, 'custom code gets a JSON value in place of a string'],
])('%s gives custom code another type', (_what, before, after, text) => {
  expect(listChanges(withValue(before), withValue(after))).toEqual([`accounts.value: ${text}`]);
});

test.each([
  ['a float', { type: 'unsigned' }, { type: 'double' }],
  ['a higher max within 32 bits', { type: 'unsigned', max: 5 }, { type: 'unsigned' }],
  ['a decimal in place of a wide integer', wide, { type: 'decimal' }],
  ['an enum', { type: 'string' }, { type: 'string', values: ['a'] }],
  ['a date', { type: 'string' }, { type: 'date' }],
])('%s keeps the type in custom code', (_what, before, after) => {
  expect(listChanges(withValue(before), withValue(after))).toEqual([]);
});

test('a field is followed through a rename', () => {
  const renamed = {
    wallets: { renamed_from: 'accounts', fields: [id, { name: 'total', renamed_from: 'value', ...wide }] },
  };
  expect(listChanges(withValue({ type: 'unsigned' }), renamed)).toEqual([`wallets.total: ${toText}`]);
});

test('a reference to ids that clients give is a string', () => {
  const field = { name: 'tag_id', type: 'unsigned' };
  expect(listChanges(withValue(field), withValue({ ...field, references: 'tags' }))).toEqual([
    `accounts.tag_id: ${toText}`,
  ]);
});

const withCards = (field: object) => ({
  ...withValue(field),
  cards: {
    fields: [id, { name: 'account_id', type: 'unsigned', references: 'accounts' }],
    derived: { credit: { from: 'account.value' } },
  },
});

test('a derived field changes with the field that it shows', () => {
  expect(listChanges(withCards({ type: 'unsigned' }), withCards(wide))).toEqual([
    `accounts.value: ${toText}`,
    `cards.credit: ${toText}`,
  ]);
});

test('an id that is no longer generated is a string', () => {
  const after = { accounts: { fields: [{ ...id, generated: false }] } };
  expect(listChanges({ accounts: { fields: [id] } }, after)).toEqual([`accounts.id: ${toText}`]);
});
