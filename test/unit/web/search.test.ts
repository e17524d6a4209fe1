import { expect, test } from 'vitest';
import { buildGatewaySchema } from '../../../src/graphql/build-schema.js';
import { describeSpaces } from '../../../src/records/api/description.js';
import { buildSearchTextFilter, listSearchStrategies } from '../../../web/console/state/search.js';
import { declare } from '../../support/spaces.js';

const id = { name: 'id', type: 'unsigned' };
const text = (name: string, more = {}) => ({ name, type: 'string', ...more });

function describeThings(things: object, missing = '') {
  const spaces = declare({ things });
  const [space] = describeSpaces(
    { spaces, schema: buildGatewaySchema(spaces) },
    { has: (each) => each !== missing },
  );
  if (space === undefined) throw new Error('things cannot be read');
  return space;
}

test.each([
  [
    ['city', 'first_name', 'last_name'],
    ['firstName', 'lastName'],
  ],
  [['code', 'title', 'name'], ['name']],
  [['street_name', 'phone_number', 'note', 'invoice_number'], ['invoiceNumber']],
  [['billing_address', 'billing_city', 'memo'], ['memo']],
  [['billing_street', 'postal_code'], []],
])('a space with %j is labeled by %j', (names, labelFields) => {
  expect(describeThings({ fields: [id, ...names.map((name) => text(name))] })).toMatchObject({ labelFields });
});

test('a declared label has the fields that the user may read, and must name fields', () => {
  const things = {
    label: ['secret', 'code'],
    fields: [id, text('code'), text('secret', { permission: 'secrets:read' })],
  };
  expect(describeThings(things)).toMatchObject({ labelFields: ['secret', 'code'], label: 'secret' });
  expect(describeThings(things, 'secrets:read')).toMatchObject({ labelFields: ['code'], label: 'code' });
  expect(() => describeThings({ ...things, label: ['name'] })).toThrow('must be a list of different fields');
});

function filterFor(words: string, things: object, missing = '') {
  const space = describeThings(things, missing);
  return buildSearchTextFilter(space, listSearchStrategies(space)[0], words);
}

test('a private text is no part of the search by words, and is searched only with its permission', () => {
  const things = { fields: [id, text('name'), text('secret', { permission: 'secrets:read' })] };
  const open = [{ search: 'ann' }, { name: { contains: 'ann' } }];
  expect(describeThings(things).search?.fields).toEqual(['name']);
  expect(filterFor('ann', things)).toEqual({ or: [...open, { secret: { contains: 'ann' } }] });
  expect(filterFor('ann', things, 'secrets:read')).toEqual({ or: open });
});

test('beside an index of words, a number is looked for only where an index serves it', () => {
  const numbers = [
    { name: 'year', type: 'unsigned', index: true },
    { name: 'likes', type: 'unsigned' },
  ];
  const things = { search: ['title'], fields: [id, text('title'), ...numbers] };
  expect(filterFor('train 21', things)).toEqual({
    and: [{ search: 'train' }, { or: [{ search: '21' }, { id: { eq: '21' } }, { year: { eq: 21 } }] }],
  });
});

const uuid = '6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234';

test.each([
  ['uuid', uuid, { id: { eq: uuid } }],
  ['uuid', '21', { or: [] }],
  ['unsigned', '9'.repeat(30), { or: [] }],
])('an id of type %s is compared with %s only if it can have that value', (type, words, filter) => {
  expect(filterFor(words, { fields: [{ name: 'id', type }] })).toEqual(filter);
});
