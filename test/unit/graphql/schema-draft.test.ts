import { buildSchema } from 'graphql';
import { expect, test } from 'vitest';
import { SchemaDraft } from '../../../src/records/api/schema-draft.js';

const base = buildSchema('type Query { id: ID }');

test('types and fields that are defined twice are found', () => {
  const draft = new SchemaDraft(base).add([{ typeDefs: 'enum Color { RED }', members: {} }]);
  const typeDefs = 'input Color { red: Int } extend type Query { id: ID, name: String }';
  expect(draft.findRedefinedNames(typeDefs)).toEqual(['Color', 'Query.id']);
});
