import { buildSchema } from 'graphql';
import { expect, test, vi } from 'vitest';
import { runAtOnce } from '../../../src/base/slices.js';
import type { SchemaFeature } from '../../../src/records/api/feature.js';
import { SchemaDraft } from '../../../src/records/api/schema-draft.js';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';

const { spaces } = parseDeclaration({ notes: { fields: [{ name: 'id', type: 'unsigned' }] } });
const base = buildSchema('type Query { id: ID }');

test('after a change of custom code, features run again only if one of their names is affected', () => {
  const feature = vi.fn<SchemaFeature>(({ names }) => ({
    typeDefs: `type ${names.allocate('NoteGroup')} { id: ID }`,
    members: {},
  }));
  const features = [feature];

  function listTypesBeside(customType: string): string[] {
    const draft = new SchemaDraft(base).add([{ typeDefs: `type ${customType} { id: ID }`, members: {} }]);
    runAtOnce(draft.addFeatures(spaces, features));
    const schema = runAtOnce(draft.build());
    return Object.keys(schema.getTypeMap()).filter((name) => name.startsWith('Note'));
  }

  expect(listTypesBeside('NoteA')).toEqual(['NoteA', 'NoteGroup']);
  expect(listTypesBeside('NoteB')).toEqual(['NoteB', 'NoteGroup']);
  expect(feature).toHaveBeenCalledTimes(1);

  expect(listTypesBeside('NoteGroup')).toEqual(['NoteGroup', 'NoteGroup_']);
  expect(listTypesBeside('NoteA')).toEqual(['NoteA', 'NoteGroup']);
});

test('types and fields that are defined twice are found', () => {
  const draft = new SchemaDraft(base).add([{ typeDefs: 'enum Color { RED }', members: {} }]);
  const typeDefs = 'input Color { red: Int } extend type Query { id: ID, name: String }';
  expect(draft.findRedefinedNames(typeDefs)).toEqual(['Color', 'Query.id']);
});
