import {
  buildClientSchema,
  buildSchema,
  GraphQLInputObjectType,
  GraphQLObjectType,
  introspectionFromSchema,
  printSchema,
} from 'graphql';
import { expect, test } from 'vitest';
import { buildWithLazyFields } from '../../../web/lazy-fields.js';

const prototypes = [GraphQLObjectType.prototype, GraphQLInputObjectType.prototype];
const original = buildSchema(`
  interface Node { id: ID! }
  input Filter { title: String, and: [Filter!] }
  type Book implements Node { id: ID! }
  type Query { books(filter: Filter = { title: "A" }): [Book!] }
`);

test('an editor builds the fields of a type only when it needs them, and gets the same schema', () => {
  const { __schema: introspection } = introspectionFromSchema(original);
  const builtNames = new Set<string>();
  const types = introspection.types.map(
    (type) =>
      new Proxy(type, {
        get(target, key): unknown {
          if (key === 'fields' && target.kind === 'OBJECT') builtNames.add(target.name);
          return Reflect.get(target, key);
        },
      }),
  );

  const schema = buildWithLazyFields(prototypes, () =>
    buildClientSchema({ __schema: { ...introspection, types } }),
  );
  schema.getQueryType()?.getFields();
  expect([...builtNames]).toEqual(['Query']);
  expect(printSchema(schema)).toBe(printSchema(original));
});

test('types have their fields again after a schema could not be built', () => {
  expect(() => buildWithLazyFields(prototypes, () => buildSchema('type'))).toThrow('Syntax Error');
  expect(original.getQueryType()?.getFields()).toHaveProperty('books');
});
