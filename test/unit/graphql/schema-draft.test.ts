import { assertObjectType, buildSchema, getNamedType } from 'graphql';
import { expect, test } from 'vitest';
import { runAtOnce } from '../../../src/base/slices.js';
import { SchemaDraft } from '../../../src/records/api/schema-draft.js';

const base = buildSchema('type Query { id: ID }');

test('types and fields that are defined twice are found', () => {
  const draft = new SchemaDraft(base).add([{ typeDefs: 'enum Color { RED }', members: {} }]);
  const typeDefs = 'input Color { red: Int } extend type Query { id: ID, name: String }';
  expect(draft.findRedefinedNames(typeDefs)).toEqual(['Color', 'Query.id']);
});

test('a type of the base gives way to a later type with its name, also in the fields that refer to it', () => {
  const draft = new SchemaDraft(buildSchema('type Query { pages: [PageInfo!] } type PageInfo { old: ID }'));
  const schema = runAtOnce(draft.add([{ typeDefs: 'type PageInfo { new: ID }' }]).build());

  const pagesType = schema.getQueryType()?.getFields()['pages']?.type;
  expect(String(pagesType)).toBe('[PageInfo!]');
  expect(Object.keys(assertObjectType(getNamedType(pagesType)).getFields())).toEqual(['new']);
});
