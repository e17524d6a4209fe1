import { expect, test } from 'vitest';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';
import { getRelationName } from '../../../src/records/model/space.js';
import { getFieldType } from '../../../src/records/values/field-types.js';
import { declare } from '../../support/spaces.js';
import { fieldWith } from './declared.js';

/* The problems of a declaration are in test/long/spaces/declarations.test.ts, because the nodes report the same. */

const id = { name: 'id', type: 'unsigned' };

const limited = (keys: object) => {
  const field = fieldWith(keys);
  return [field.min, field.max, getFieldType(field).scalar.name];
};

test('a field has the limits and the scalar of its type, unless it declares others', () => {
  expect(limited({ type: 'string' })).toEqual([1, 200, 'String']);
  expect(limited({ type: 'string', min: 0, max: 5000 })).toEqual([0, 5000, 'String']);
  expect(limited({ type: 'unsigned' })).toEqual([0, 2 ** 31 - 1, 'Int']);
  expect(limited({ type: 'integer' })).toEqual([-(2 ** 31), 2 ** 31 - 1, 'Int']);
  expect(limited({ type: 'integer', min: -(2 ** 31) - 1 })).toEqual([-(2 ** 31) - 1, 2 ** 31 - 1, 'BigInt']);
  // As YAML reads 18446744073709551615.
  expect(limited({ type: 'unsigned', max: 2 ** 64 })).toEqual([0, null, 'BigInt']);
  expect(limited({ type: 'double', max: 1.5 })).toEqual([null, 1.5, 'Float']);
  expect(limited({ type: 'decimal' })).toEqual([null, null, 'Decimal']);
});

test.each([
  { type: 'unsigned', default: '5' },
  { type: 'integer', max: 2 ** 60, default: 2 ** 53 },
  { type: 'uuid', default: '{6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234}' },
  { type: 'datetime', default: '2030-02-30T00:00:00Z' },
])('no default is %j', (keys) => {
  expect(() => fieldWith(keys)).toThrow(`must be of type ${keys.type}`);
});

test('what can be ordered by: the primary key, and what is indexed, unique or a reference', () => {
  const [things] = declare({
    things: {
      fields: [
        { name: 'thing_id', type: 'unsigned' },
        { name: 'plain', type: 'string' },
        { name: 'indexed', type: 'string', index: true },
        { name: 'only_one', type: 'string', unique: true },
        { name: 'parent_id', type: 'unsigned', references: 'things' },
      ],
    },
  });
  expect(things?.fields.filter(({ isIndexed }) => isIndexed).map(({ graphqlName }) => graphqlName)).toEqual([
    'id',
    'indexed',
    'onlyOne',
    'parentId',
  ]);
});

test('references make relations both ways; a second one to the same space has a longer name', () => {
  const [employees, rooms] = declare({
    rooms: { fields: [id, { name: 'title', type: 'string' }] },
    employees: {
      fields: [
        id,
        { name: 'room_id', type: 'unsigned', references: 'rooms' },
        { name: 'summer_room_id', type: 'unsigned', references: 'rooms', is_nullable: true },
        { name: 'mentor_id', type: 'unsigned', references: 'employees', is_nullable: true },
      ],
    },
  });
  expect(employees?.fields.slice(1).map(getRelationName)).toEqual(['room', 'summerRoom', 'mentor']);
  expect(rooms?.referrers.map(({ graphqlName }) => graphqlName)).toEqual([
    'employees',
    'employeesBySummerRoom',
  ]);
  expect(employees?.referrers.map(({ graphqlName }) => graphqlName)).toEqual(['employees']);
});

test('a name without a certain singular is served as in version 0.3.0, with a warning that asks for one', () => {
  const fields = [
    { name: 'id', type: 'unsigned' },
    { name: 'title', type: 'string' },
  ];
  const { spaces, problems, warnings } = parseDeclaration({
    cpus: { fields },
    news: { fields, singular: 'article' },
    status: { fields },
  });
  expect(spaces.map(({ names }) => names.one)).toEqual(['cpu', 'article', 'statu']);
  expect(problems).toEqual([]);
  expect(warnings).toEqual([
    'spaces.status: GraphQL calls one of its rows "statu"; set singular to a better name, such as "status", or to this one',
  ]);
});

test.each([
  ['sms', 'Sm', true],
  ['sent_sms', 'SentSm', true],
  ['dns', 'Dn', true],
  ['macos', 'Maco', true],
  ['analytics', 'Analytic', true],
  ['diabetes', 'Diabete', true],
  ['organisms', 'Organism', false],
  ['topics', 'Topic', false],
  ['pdfs', 'Pdf', false],
  ['gyms', 'Gym', false],
  ['photos', 'Photo', false],
  ['apis', 'Api', false],
])('the space %s keeps its type %s, also if it exists already; warning: %s', (name, type, isDoubtful) => {
  const fields = [
    { name: 'id', type: 'unsigned' },
    { name: 'title', type: 'string' },
  ];
  for (const existing of [false, true]) {
    const { spaces, warnings } = parseDeclaration({ [name]: { fields, existing } });
    expect(spaces[0]?.names.type).toBe(type);
    expect(warnings).toEqual(isDoubtful ? [expect.stringContaining(`such as "${name}"`)] : []);
  }
});
